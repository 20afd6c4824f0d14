import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

const HOLDER = fileURLToPath(new URL("lock-holder.mjs", import.meta.url));
const OTHER_HOST = ["-u", "sh", "-c", 'echo other > /proc/sys/kernel/hostname && exec "$@"', "sh"];
const OTHER_PIDS = ["-pf", "--kill-child", "--mount-proc"];
const RESULT = /^(opened|MQB_\w+)$/;

const permitted = (flags: readonly string[]): boolean => spawnSync("unshare", [...flags, "true"]).status === 0;
const onHost = (path: string) => runProcess({ args: [HOLDER, path] });
const inContainer = (flags: readonly string[], path: string) =>
  runProcess({ command: "unshare", args: [...flags, process.execPath, HOLDER, path] });

it.runIf(permitted(OTHER_HOST))("opens the store of a killed process under another host name", async () => {
  await using dir = await TempDir.create();
  await using killed = onHost(dir.file("keys"));
  expect(await killed.line(RESULT)).toBe("opened");
  await killed.kill();
  await using restarted = inContainer(OTHER_HOST, dir.file("keys"));
  expect(await restarted.line(RESULT)).toBe("opened");
});

it.runIf(permitted(OTHER_PIDS))("does not take the store from a live process in another PID namespace", async () => {
  await using dir = await TempDir.create();
  await using holder = onHost(dir.file("keys"));
  expect(await holder.line(RESULT)).toBe("opened");
  await using second = inContainer(OTHER_PIDS, dir.file("keys"));
  expect(await second.line(RESULT)).toBe("MQB_DEDUP_LOCKED");
});

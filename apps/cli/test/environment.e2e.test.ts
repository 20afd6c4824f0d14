import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { startCli } from "./support/cli.ts";
import { folderPerTest } from "./support/folder.ts";

const BIN = fileURLToPath(new URL("../dist/mqb.cjs", import.meta.url));

const scratch = folderPerTest();

/** Runs a shell script, in which `$MQB` is the command. */
function shell(script: string, cwd: string): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const env = { ...process.env, MQB: `${process.execPath} ${BIN}` };
  return new Promise((resolve) => {
    execFile("/bin/sh", ["-c", script], { cwd, env }, (error, stdout, stderr) =>
      resolve({ code: error ? error.code : 0, stdout, stderr }),
    );
  });
}

describe("in a deleted working directory", () => {
  const inDeletedDirectory = (args: string) => {
    const folder = join(scratch.path, "gone");
    mkdirSync(folder);
    return shell(`rmdir "${folder}" && $MQB ${args}`, folder);
  };

  it.each(["--help", "completion bash"])("%s works", async (args) => {
    const { code, stdout, stderr } = await inDeletedDirectory(args);
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).not.toBe("");
  });

  it.each(["check"])("%s fails with a clear error", async (args) => {
    expect(await inDeletedDirectory(args)).toEqual({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/^error\[MQB_CLI_NO_FOLDER\]: the working directory no longer exists/) as string,
    });
  });
});

it.runIf(process.platform === "linux").each(["--help", "schema"])(
  "%s fails if its output cannot be written",
  async (args) => {
    const { code, stderr } = await shell(`$MQB ${args} > /dev/full`, scratch.path);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/^error\[MQB_HOST_CANNOT_WRITE\]: .*ENOSPC/)]);
  },
);

it("does not open the debugger at SIGUSR1", async () => {
  writeFileSync(join(scratch.path, "in.txt"), "a\n");
  const running = startCli(["copy", "in.txt?format=raw", "out.txt?format=raw", "-v", "--follow"], {
    cwd: scratch.path,
  });
  await running.stderr(/at_least_once/);
  running.child.kill("SIGUSR1");
  running.child.kill("SIGTERM");
  const { code, stderr } = await running.done;
  expect(code).toBe(0);
  expect(stderr).not.toMatch(/Debugger|inspector/i);
});

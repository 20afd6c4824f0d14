import { spawnSync } from "node:child_process";
import { readdir, stat } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { systemClock } from "@mqb/core/plugin";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { openFile } from "../src/file/store.ts";

const WRITER = fileURLToPath(new URL("counting-writer.mjs", import.meta.url));
const ROUNDS = process.env["MQB_TEST_NIGHTLY"] ? 16 : 4;
const writer = (path: string, name: string) => runProcess({ args: [WRITER, path, name] });

/** The last number that a writer reported as written. */
const lastReported = (stdout: string): number => Number(/(\d+)\n$/.exec(stdout)?.[1] ?? 0);

async function stored(path: string, name: string): Promise<{ number: number; fillers: Set<string> }> {
  const store = await openFile(path, systemClock);
  const keys = [name, ...Array.from({ length: 200 }, (_, i) => `${name} ${i}`)];
  const [number, ...fillers] = (await store.getMany(keys)).map((entry) => Buffer.from(entry?.value ?? "0").toString());
  await store.close();
  return { number: Number(number), fillers: new Set(fillers) };
}

it("keeps every completed write intact when its process is killed", async () => {
  await using dir = await TempDir.create();
  const path = dir.file("state.json");
  for (let round = 0; round < ROUNDS; round++) {
    await using child = writer(path, "one");
    await child.line(/^\d+$/);
    await child.killAtRandom(200);
    const { number, fillers } = await stored(path, "one");
    expect(number).toBeGreaterThanOrEqual(lastReported(child.stdout));
    expect(number).toBeLessThanOrEqual(lastReported(child.stdout) + 1);
    expect(fillers).toEqual(new Set([`${number} `.repeat(50)]));
  }
});

it("lets two processes share a file, and one continues when the other is killed", async () => {
  await using dir = await TempDir.create();
  const path = dir.file("state.json");
  await using survivor = writer(path, "survivor");
  await survivor.line(/^1$/);
  for (let round = 0; round < ROUNDS / 2; round++) {
    await using child = writer(path, "killed");
    await child.line(/^\d+$/);
    await child.killAtRandom(200);
    // The survivor takes over a lock that the killed process may have held.
    await survivor.line(new RegExp(`^${lastReported(survivor.stdout) + 2}$`));
    expect((await stored(path, "killed")).number).toBeGreaterThanOrEqual(lastReported(child.stdout));
  }
  await survivor.kill();
  expect((await stored(path, "survivor")).number).toBeGreaterThanOrEqual(lastReported(survivor.stdout));
});

it("survives a kill at each step of a migration, an append and a compaction", async () => {
  const script = fileURLToPath(new URL("crashing-writer.mjs", import.meta.url));
  for (let call = 1; ; call++) {
    await using dir = await TempDir.create();
    const path = await dir.write("state.json", '{"old": "kept", "a": "0", "b": "0"}');
    const { status, stdout, stderr } = spawnSync(process.execPath, [script, path, String(call)], { encoding: "utf8" });
    expect(stderr).toBe("");

    const store = await openFile(path, systemClock);
    await store.putMany([{ key: "after", value: Buffer.from("1") }]);
    const [old, a, b] = (await store.getMany(["old", "a", "b"])).map((entry) => Buffer.from(entry!.value).toString());
    expect(old).toBe("kept");
    expect(a === b).toBe(true);
    expect([0, 1]).toContain(Number(a![0]) - lastReported(stdout));
    expect(await readdir(dir.path)).toEqual(["state.json"]);
    if (status !== 0) continue;

    // The last run was not killed, and has compacted its three writes.
    expect((await stat(path)).size).toBeLessThan(500_000);
    expect(call).toBeGreaterThan(10);
    return;
  }
});

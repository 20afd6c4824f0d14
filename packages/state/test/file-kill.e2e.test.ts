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

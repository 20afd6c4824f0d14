import { writeFile } from "node:fs/promises";
import { FakeClock, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { ChangeWatcher } from "../src/source/change-watcher.ts";

it("polls an idle file less often, up to every five seconds, until it changes", async () => {
  await using dir = await TempDir.create();
  await writeFile(dir.file("log"), "");
  const clock = new FakeClock();
  const watcher = new ChangeWatcher(dir.file("log"), clock, () => {});
  onTestFinished(() => watcher.close());
  watcher.listen();
  const wait = async (): Promise<number> => {
    const start = clock.monotonic();
    await clock.runUntil(watcher.wait(new AbortController().signal));
    return Math.round(clock.monotonic() - start);
  };
  expect(await wait()).toBe(250);
  while (clock.monotonic() < 60_000) await wait();
  expect(await wait()).toBe(5000);
  watcher.signal();
  expect([await wait(), await wait()]).toEqual([0, 250]);
});

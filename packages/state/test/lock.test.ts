import { mkdir, utimes } from "node:fs/promises";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { TempDir } from "@mqb/testkit";
import { assert, expect, it } from "vitest";
import { acquireFileLock, tryFallbackLock } from "../src/lock.ts";

/** Above the largest pid on Linux, so it looks like a pid from another namespace. */
const INVISIBLE_PID = 2 ** 22 + 1;

async function acquire(path: string, waitMs = 0) {
  const lock = await acquireFileLock(path, waitMs);
  assert("release" in lock);
  return { ...lock, [Symbol.asyncDispose]: lock.release };
}

it("acquires a lock file left under another host name", async () => {
  await using dir = await TempDir.create();
  await dir.write("a.lock", "process 1 on a-container-that-was-killed");
  await using _ = await acquire(dir.file("a"));
  expect(await dir.read("a.lock")).toBe(`process ${process.pid} on ${hostname()}`);
});

it("does not take the lock from a live holder whose pid is not visible", async () => {
  await using dir = await TempDir.create();
  await using _ = await acquire(dir.file("a"));
  const holder = `process ${INVISIBLE_PID} on ${hostname()}`;
  await dir.write("a.lock", holder);
  expect(await acquireFileLock(dir.file("a"), 0)).toEqual({ holder });
});

it("admits one holder at a time, even if locks are released twice", async () => {
  await using dir = await TempDir.create();
  let count = 0;
  const increment = async () => {
    const lock = await acquire(dir.file("a"), 60_000);
    count = await sleep(2, count + 1);
    await lock.release();
    await sleep(2);
    await lock.release();
  };
  await Promise.all(Array.from({ length: 30 }, increment));
  expect(count).toBe(30);
});

it("makes native and fallback locks mutually exclusive", async () => {
  await using dir = await TempDir.create();
  const fallback = await tryFallbackLock(dir.file("a.lock"));
  assert("release" in fallback);
  expect(await acquireFileLock(dir.file("a"), 0)).toHaveProperty("holder");
  await fallback.release();
  await using _ = await acquire(dir.file("a"));
  await utimes(dir.file("a.lock"), 0, 0);
  expect(await tryFallbackLock(dir.file("a.lock"))).toHaveProperty("holder");
});

it("takes over an expired fallback lock", async () => {
  await using dir = await TempDir.create();
  await mkdir(dir.file("a.lock"));
  await utimes(dir.file("a.lock"), 0, 0);
  await using _ = await acquire(dir.file("a"));
  expect(await acquireFileLock(dir.file("a"), 0)).toHaveProperty("holder");
});

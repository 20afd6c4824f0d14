import { readdir, watch, writeFile } from "node:fs/promises";
import { FakeClock, isPending, TempDir, within } from "@mqb/testkit";
import { assert, expect, it } from "vitest";
import { openFile } from "../src/file/store.ts";
import { acquireFileLock } from "../src/lock.ts";

const open = (path: string) => openFile(path, new FakeClock());
const text = (key: string, value: string) => ({ key, value: Buffer.from(value) });

it("writes concurrent calls together", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("s.json"));
  await store.putMany([text("first", "1")]);
  let replaced = 0;
  const watcher = new AbortController();
  const watching = (async () => {
    for await (const { filename } of watch(dir.path, { signal: watcher.signal })) if (filename === "s.json") replaced++;
  })().catch(() => {});
  await Promise.all(Array.from({ length: 200 }, (_, n) => store.putMany([text(`key ${n}`, "v")])));
  watcher.abort();
  await watching;
  expect(Object.keys(JSON.parse(await dir.read("s.json")) as object)).toHaveLength(201);
  expect(replaced).toBeLessThan(20);
});

it("sees what another handle has written, and loses none of it", async () => {
  await using dir = await TempDir.create();
  const one = await open(dir.file("s.json"));
  const two = await open(dir.file("s.json"));
  await one.putMany([text("a", "1")]);
  expect((await two.getMany(["a"]))[0]?.key).toBe("a");
  await two.putMany([text("b", "2")]);
  await one.putMany([text("c", "3")]);
  expect(JSON.parse(await dir.read("s.json"))).toEqual({ a: "1", b: "2", c: "3" });
});

it("leaves no temporary files", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("s.json"));
  await Promise.all([store.putMany([text("a", "1")]), store.deleteMany(["b"]), store.putMany([text("c", "1")])]);
  await store.close();
  expect(await readdir(dir.path)).toEqual(["s.json"]);
});

it("removes only the temporary files of killed writers", async () => {
  await using dir = await TempDir.create();
  await dir.write("s.json.4711.0123456789abcdef.tmp", "{");
  await dir.write("s.json.backup", "keep");
  await dir.write("other.json.4711.0123456789abcdef.tmp", "keep");
  await (await open(dir.file("s.json"))).putMany([text("a", "1")]);
  expect((await readdir(dir.path)).sort()).toEqual(["other.json.4711.0123456789abcdef.tmp", "s.json", "s.json.backup"]);
});

it("waits for a lock that is released in time", async () => {
  await using dir = await TempDir.create();
  const store = await open(dir.file("s.json"));
  const lock = await acquireFileLock(dir.file("s.json"), 0);
  assert("release" in lock);
  const written = store.putMany([text("a", "1")]);
  expect(await isPending(written)).toBe(true);
  await lock.release();
  await within(written, "the write to continue");
});

it("fails a write with a connection error that names the lock holder", async () => {
  await using dir = await TempDir.create();
  const store = await openFile(dir.file("s.json"), new FakeClock(), 20);
  const lock = await acquireFileLock(dir.file("s.json"), 0);
  assert("release" in lock);
  const written = store.putMany([text("a", "1")]);
  await expect(written).rejects.toMatchObject({ code: "MQB_STATE_LOCKED", kind: "connection" });
  await expect(written).rejects.toThrow(`process ${process.pid}`);
  await lock.release();
});

it("reports a file that cannot be read or written as a connection error", async () => {
  await using dir = await TempDir.create();
  const failure = { code: "MQB_STATE_IO", kind: "connection" };
  await writeFile(dir.file("plain"), "");
  await expect(open(dir.file("plain", "s.json"))).rejects.toMatchObject(failure);
  const store = await open(dir.file("x", "s.json"));
  await writeFile(dir.file("x"), "");
  await expect(store.putMany([text("a", "1")])).rejects.toMatchObject(failure);
});

import { statSync } from "node:fs";
import {
  appendFile,
  copyFile,
  type FileHandle,
  open,
  readdir,
  readFile,
  rm,
  truncate,
  writeFile,
} from "node:fs/promises";
import type { StateStore } from "@mqb/core/plugin";
import { FakeClock, recordingLogger, TempDir } from "@mqb/testkit";
import { afterEach, assert, describe, expect, it, onTestFinished, vi } from "vitest";
import { RecordIndex } from "../src/file/record-index.ts";
import { openFile } from "../src/file/store.ts";
import { isStateLog, repairStateLog, seal } from "../src/index.ts";

const KIB = 1024;
const text = (key: string, value: string) => ({ key, value: Buffer.from(value) });
const many = (from: number, count: number, value = "[1.0,2.0]") =>
  Array.from({ length: count }, (_, n) => text(`totals:${from + n}`, value));
const sizeOf = (path: string): number => statSync(path).size;

async function valuesOf(store: StateStore, ...keys: string[]): Promise<(string | undefined)[]> {
  return (await store.getMany(keys)).map((entry) => entry && Buffer.from(entry.value).toString());
}

/** Returns a store whose file is already a log. */
async function largeStore(keys = 2000) {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const [path, clock, logger] = [dir.file("s.json"), new FakeClock(), recordingLogger()];
  const reopen = () => openFile(path, clock, undefined, logger);
  const store = await reopen();
  await store.putMany(many(0, keys));
  assert(isStateLog(await readFile(path, "latin1")));
  return { dir, path, clock, logger, store, reopen };
}

async function handlePrototype(): Promise<FileHandle> {
  await using file = await open(import.meta.filename);
  return Object.getPrototypeOf(file);
}

/** Counts the bytes that `work` reads and writes through file handles, apart from the lock. */
async function countBytes(work: () => Promise<unknown>): Promise<{ read: number; written: number }> {
  const prototype = await handlePrototype();
  const spies = [vi.spyOn(prototype, "read"), vi.spyOn(prototype, "write")];
  await work();
  const [read = 0, written = 0] = spies.map(({ mock }) =>
    (mock.calls as unknown[][]).reduce((sum, [, , length]) => sum + Number(length), 0),
  );
  vi.restoreAllMocks();
  return { read, written };
}

afterEach(() => void vi.restoreAllMocks());

describe("the cost of a write", () => {
  it("does not depend on the number of stored keys", async () => {
    const costs = [];
    for (const keys of [2000, 20_000]) {
      const { store } = await largeStore(keys);
      await store.getMany([]);
      costs.push(await countBytes(() => store.putMany(many(0, 10))));
    }
    expect(costs[1]).toEqual(costs[0]);
    expect(costs[0]!.written).toBeGreaterThan(0);
    expect(costs[0]!.written).toBeLessThan(KIB);
  });

  it("includes compactions, which keep the file small", async () => {
    const { path, store, reopen } = await largeStore();
    const rounds = 60;
    const { written } = await countBytes(async () => {
      for (let round = 0; round < rounds; round++) await store.putMany(many(0, 100, String(round).padEnd(KIB)));
    });
    expect(written).toBeLessThan(1.5 * rounds * 100 * KIB);
    expect(sizeOf(path)).toBeLessThan(1200 * KIB);
    expect(await valuesOf(await reopen(), "totals:0", "totals:1999")).toEqual(["59".padEnd(KIB), "[1.0,2.0]"]);
  });
});

describe("a document that becomes a log", () => {
  it("keeps its entries, their versions and its permissions", async () => {
    await using dir = await TempDir.create();
    const path = dir.file("s.json");
    await writeFile(path, JSON.stringify({ plain: "1", "\ud800": "lone", "\ufffd": "replacement" }), { mode: 0o640 });
    const store = await openFile(path, new FakeClock());
    await store.putMany([{ key: "bytes", value: Buffer.of(0xff, 0), expiresAt: 2 ** 50 }, text("", "")]);
    const keys = ["plain", "\ud800", "\ufffd", "bytes", ""];
    const comparable = async (from: StateStore) =>
      (await from.getMany(keys)).map((entry) => ({ ...entry, value: [...entry!.value] }));
    const [before, { mode }] = [await comparable(store), statSync(path)];

    await store.putMany(many(0, 2000));
    expect(isStateLog(await dir.read("s.json"))).toBe(true);
    expect(await comparable(await openFile(path, new FakeClock()))).toEqual(before);
    expect(statSync(path).mode).toBe(mode);
    expect(await readdir(dir.path)).toEqual(["s.json"]);
  });

  it("is unchanged by reading, however large it is", async () => {
    await using dir = await TempDir.create();
    const content = JSON.stringify(Object.fromEntries(many(0, 5000).map(({ key }) => [key, key])));
    const store = await openFile(await dir.write("s.json", content), new FakeClock());
    expect(await valuesOf(store, "totals:4999")).toEqual(["totals:4999"]);
    expect(await dir.read("s.json")).toBe(content);
  });

  it("is a document again once it is empty", async () => {
    const { dir, store } = await largeStore();
    await store.deleteMany(many(0, 2000).map(({ key }) => key));
    expect(await dir.read("s.json")).toBe("{}");
  });
});

describe("a log", () => {
  it("agrees with a map after random writes and deletions, even if hashes collide", async () => {
    // Few hashes at the end of the table make long probe sequences that wrap around.
    vi.spyOn(RecordIndex.prototype, "hash").mockImplementation((key) => 1000 + (key.at(-1)! % 7) * 5);
    await using dir = await TempDir.create();
    const reopen = () => openFile(dir.file("s.json"), new FakeClock());
    const store = await reopen();
    await store.putMany([text("large", "x".repeat(40 * KIB))]);

    const keys = Array.from({ length: 60 }, (_, n) => `key ${n}`);
    const model = new Map<string, string>();
    let seed = 1;
    const pick = () => Array.from({ length: 10 }, () => keys[(seed = (seed * 48271) % 2147483647) % keys.length]!);
    for (let round = 0; round < 20; round++) {
      const [written, deleted] = [pick(), pick().slice(5)];
      await Promise.all([store.putMany(written.map((key) => text(key, `${round}`))), store.deleteMany(deleted)]);
      for (const key of written) model.set(key, `${round}`);
      for (const key of deleted) model.delete(key);
      expect(await valuesOf(store, ...keys)).toEqual(keys.map((key) => model.get(key)));
    }
    expect(await valuesOf(await reopen(), ...keys)).toEqual(keys.map((key) => model.get(key)));
  });

  it("shows one handle the writes and the compactions of another, and keeps versions", async () => {
    const { path, store: one, reopen } = await largeStore();
    const two = await reopen();
    await one.putMany([text("a", "1")]);
    const [seen] = await two.getMany(["a"]);

    for (let round = 0; round < 4; round++) await one.putMany([text("large", "x".repeat(400 * KIB))]);
    expect(sizeOf(path)).toBeLessThan(1024 * KIB);
    const conditional = [{ ...text("a", "2"), expectedVersion: seen!.version }];
    expect(await two.putMany(conditional)).toMatchObject([{ type: "written" }]);
    expect(await one.putMany(conditional)).toMatchObject([{ type: "conflict" }]);
  });

  it("drops expired entries although no key is overwritten", async () => {
    const { path, store, clock } = await largeStore();
    for (let round = 0; round < 40; round++) {
      const writes = many(2000 + 100 * round, 100, "x".repeat(KIB));
      await store.putMany(writes.map((write) => ({ ...write, expiresAt: clock.now() + 10 })));
      await clock.advance(10);
    }
    expect(sizeOf(path)).toBeLessThan(1200 * KIB);
    expect(await valuesOf(store, "totals:0", "totals:5999")).toEqual(["[1.0,2.0]", undefined]);
  });

  it("starts empty after its file is deleted, even while it is open", async () => {
    const { dir, path, store } = await largeStore();
    await rm(path);
    await store.putMany([text("a", "1")]);
    expect(await valuesOf(store, "totals:0")).toEqual([undefined]);
    expect(await dir.read("s.json")).toBe('{\n  "a": "1"\n}');
  });

  it("continues from a backup that is copied over it", async () => {
    const { dir, path, store, reopen } = await largeStore();
    await copyFile(path, dir.file("backup"));
    await store.putMany([text("a", "1")]);
    await copyFile(dir.file("backup"), path);
    // The file gets the size that the first handle knows.
    await (await reopen()).putMany([text("b", "2")]);
    expect(await valuesOf(store, "a", "b", "totals:7")).toEqual([undefined, "2", "[1.0,2.0]"]);
  });

  it("loses all of a torn write, wherever it ends, and continues", async () => {
    const { path, store, reopen } = await largeStore();
    const start = sizeOf(path);
    // A value that looks like a frame must not make the torn write look like damage.
    await store.putMany([{ key: "a", value: seal(Buffer.alloc(24), 1) }, text("b", "2")], { atomic: true });
    const whole = await readFile(path);

    for (let end = start + 1; end < whole.length; end += 7) {
      await writeFile(path, whole.subarray(0, end));
      await store.putMany([text("c", String(end))]);
      expect(await valuesOf(store, "a", "b", "c")).toEqual([undefined, undefined, String(end)]);
    }
    await appendFile(path, Buffer.alloc(4096));
    await (await reopen()).putMany([text("d", "4")]);
    expect(await valuesOf(await reopen(), "d", "totals:0")).toEqual(["4", "[1.0,2.0]"]);
    expect(sizeOf(path)).toBeLessThan(start + 200);
  });

  it("fails and undoes a write that cannot be synced", async () => {
    const { store, reopen } = await largeStore();
    vi.spyOn(await handlePrototype(), "datasync").mockRejectedValueOnce(new Error("EIO: made to fail"));
    await expect(store.putMany([text("a", "1")])).rejects.toMatchObject({ code: "MQB_STATE_IO" });
    await store.putMany([text("b", "2")]);
    expect(await valuesOf(await reopen(), "a", "b")).toEqual([undefined, "2"]);
  });

  it("keeps a write and warns if the compaction after it fails", async () => {
    const { dir, store, reopen, logger } = await largeStore();
    await store.putMany([text("large", "x".repeat(1100 * KIB))]);
    vi.spyOn(await handlePrototype(), "sync").mockRejectedValue(new Error("ENOSPC: made to fail"));
    await store.putMany([text("large", "small")]);
    await store.putMany([text("a", "1")]);

    expect(logger.at("warn")).toEqual([expect.stringContaining("could not be compacted")]);
    expect(await valuesOf(await reopen(), "large", "a")).toEqual(["small", "1"]);
    expect(await readdir(dir.path)).toEqual(["s.json"]);
  });
});

describe("a damaged log", () => {
  it("is rejected unchanged, and a repair keeps the other writes", async () => {
    const { path, store, reopen } = await largeStore();
    for (const key of ["a", "lost", "b"]) await store.putMany([text(key, "1")]);
    const bytes = await readFile(path);
    bytes.write("LOST", bytes.lastIndexOf("lost"));
    await writeFile(path, bytes);

    await expect(reopen()).rejects.toMatchObject({ code: "MQB_STATE_CORRUPT" });
    const { kept, lost } = await repairStateLog(path);
    expect(bytes.equals(await readFile(kept))).toBe(true);
    expect(lost).toBe(bytes.length - sizeOf(path));
    for (const handle of [store, await reopen()])
      expect(await valuesOf(handle, "a", "lost", "b", "totals:0")).toEqual(["1", undefined, "1", "[1.0,2.0]"]);
  });

  it("is rejected if it lacks entries that it was created with", async () => {
    const { path, reopen } = await largeStore();
    await truncate(path, sizeOf(path) - 1);
    await expect(reopen()).rejects.toMatchObject({ code: "MQB_STATE_CORRUPT" });
  });

  it("is rejected, also by a repair, if its id has changed", async () => {
    const { path, reopen } = await largeStore();
    const content = await readFile(path, "latin1");
    await writeFile(
      path,
      content.replace(/(?<=:")./, (digit) => (digit === "0" ? "1" : "0")),
      "latin1",
    );
    await expect(reopen()).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });
    await expect(repairStateLog(path)).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });
  });
});

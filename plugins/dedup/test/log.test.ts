import { appendFileSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { mkdir, rename } from "node:fs/promises";
import { Message } from "@mqb/core/plugin";
import { FakeScope, isPending, TempDir, texts } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { errors, inspectFolder, isDamaged, repairFolder } from "../src/index.ts";
import { openFolder } from "../src/log/open.ts";
import { NEVER, type Opened, open } from "./setup.ts";

let dir: TempDir;
beforeEach(async () => {
  dir = await TempDir.create();
});
afterEach(() => dir.remove());

const folder = () => dir.file("keys");
const onDisk = (config = {}, overrides = {}): Promise<Opened> =>
  open({ store: `file://${folder()}`, ...config }, { scope: new FakeScope(), ...overrides });
const files = () => readdirSync(folder()).filter((name) => name.endsWith(".log"));
const first = () => `${folder()}/keys-0000000001.log`;

/** Sends payloads through a separate route and returns those that passed. */
async function deliver(payloads: readonly string[], config = {}, overrides = {}): Promise<string[]> {
  const { source, consumer, context } = await onDisk(config, overrides);
  source.push(payloads.map((payload) => new Message(payload)));
  const { batch, commit } = await consumer.receive(10_000, NEVER);
  await commit();
  await consumer.close();
  expect(context.clock.pending).toBe(0);
  return texts(batch);
}

describe("keys on disk", () => {
  it("survive a restart until their TTL expires", async () => {
    const { source, consumer, context } = await onDisk();
    source.push([new Message("a"), new Message("b")]);
    await (await consumer.receive(10, NEVER)).commit();
    await consumer.close();
    expect(await deliver(["b", "c", "a"])).toEqual(["c"]);
    const later = context.clock;
    await later.advance(60_000);
    expect(await deliver(["a", "b", "c"], {}, { clock: later })).toEqual(["a", "b", "c"]);
  });

  it.each([
    ["a path", () => folder()],
    ["sled:", () => `sled://${folder()}`],
    ["sled: with durable", () => `sled://${folder()}?durable=true`],
    ["file: with one slash", () => `file:${folder()}`],
  ])("may be named by %s", async (_, store) => {
    expect(await deliver(["a"], { store: store() })).toEqual(["a"]);
    expect(await deliver(["a"])).toEqual([]);
  });

  it("may be named by sled_path, relative to the configuration", async () => {
    const config = { store: undefined, sled_path: "keys" };
    expect(await deliver(["a"], config, { baseDir: dir.path })).toEqual(["a"]);
    expect(await deliver(["a"])).toEqual([]);
  });

  it("are stored before the ack, and only for accepted messages", async () => {
    const { source, consumer } = await onDisk();
    source.push([new Message("a"), new Message("b")]);
    const { commit } = await consumer.receive(10, NEVER);
    expect(files()).toEqual([]);
    source.holdCommits();
    const committing = commit([{ type: "ack" }, { type: "nack" }]);
    await source.deliveries[0]!.committed;
    expect(statSync(first()).size).toBe(64 + 16 + 24);
    expect(await isPending(committing)).toBe(true);
    source.releaseCommits();
    await committing;
    await consumer.close();
    expect(await deliver(["a", "b"])).toEqual(["b"]);
  });

  it("are appended to the same file", async () => {
    await deliver(["a"]);
    await deliver(["b"]);
    expect(files()).toEqual(["keys-0000000001.log"]);
    expect(await deliver(["a", "b"])).toEqual([]);
  });

  it("of several routes of one bridge are shared", async () => {
    const scope = new FakeScope();
    const one = await onDisk({}, { scope, route: "one" });
    const two = await onDisk({}, { scope, route: "two" });
    for (const { source } of [one, two]) source.push([new Message("a")]);
    await (await one.consumer.receive(10, NEVER)).commit();
    expect((await two.consumer.receive(10, NEVER)).batch.length).toBe(0);
    await one.consumer.close();
    two.source.push([new Message("b")]);
    expect(texts((await two.consumer.receive(10, NEVER)).batch)).toEqual(["b"]);
    await two.consumer.close();
  });

  it("cannot be used by two processes at once", async () => {
    const { consumer, context } = await onDisk();
    const noWait = { clock: context.clock, log: context.log, readOnly: false, lockWaitMs: 0 };
    await expect(openFolder(folder(), noWait)).rejects.toMatchObject({
      code: errors.LOCKED.code,
      kind: "config",
      message: expect.stringContaining(`process ${process.pid}`),
    });
    await consumer.close();
    expect(await deliver(["a"])).toEqual(["a"]);
  });

  it("that were stored while the source was closing are known, and the source is not acked", async () => {
    const { source, consumer } = await onDisk();
    source.push([new Message("a")]);
    const { commit } = await consumer.receive(10, NEVER);
    const rejection = expect(commit()).rejects.toMatchObject({ code: "MQB_CLOSED" });
    await consumer.close();
    await rejection;
    expect(source.commits).toHaveLength(0);
    expect(await deliver(["a"])).toEqual([]);
  });

  it("that cannot be stored fail the commit and are released", async () => {
    const { source, consumer } = await onDisk();
    source.push([new Message("a")]).push([new Message("a")]);
    const { commit } = await consumer.receive(10, NEVER);
    await rename(folder(), dir.file("gone"));
    await expect(commit()).rejects.toMatchObject({
      code: "MQB_UNAVAILABLE",
      message: expect.stringContaining("cannot be stored"),
      kind: "connection",
    });
    expect(source.commits).toHaveLength(0);
    expect(texts((await consumer.receive(10, NEVER)).batch)).toEqual(["a"]);
    await rename(dir.file("gone"), folder());
    await consumer.close();
  });

  it("in a dry run are read, and nothing is written", async () => {
    await deliver(["a"]);
    const before = readFileSync(first());
    const dryRun = () => ({ readOnly: true });
    expect(await deliver(["a", "b"], {}, dryRun())).toEqual(["b"]);
    expect(readFileSync(first()).equals(before)).toBe(true);
    expect(await deliver(["x"], { store: dir.file("never") }, dryRun())).toEqual(["x"]);
    expect(readdirSync(dir.path)).toEqual(["keys"]);
  });
});

describe("an unusable directory", () => {
  it("contains a sled database or unrelated files", async () => {
    await mkdir(folder());
    writeFileSync(`${folder()}/notes.txt`, "mine");
    await expect(onDisk()).rejects.toMatchObject({
      code: errors.FOREIGN.code,
      message: expect.stringContaining("notes.txt"),
    });
    writeFileSync(`${folder()}/conf`, "");
    await expect(onDisk()).rejects.toMatchObject({
      code: errors.FOREIGN.code,
      hint: expect.stringContaining("sled database of mq-bridge"),
    });
    expect(readdirSync(folder()).sort()).toEqual(["conf", "notes.txt"]);
  });

  it("is a file", async () => {
    writeFileSync(folder(), "");
    await expect(onDisk()).rejects.toMatchObject({
      code: "MQB_INVALID_CONFIG",
      message: expect.stringContaining("is a file"),
      kind: "config",
    });
  });

  it("contains files of two stores", async () => {
    await deliver(["a"]);
    await deliver(["a"], { store: dir.file("other") });
    await rename(dir.file("other/keys-0000000001.log"), `${folder()}/keys-0000000002.log`);
    await expect(onDisk()).rejects.toMatchObject({
      code: "MQB_INVALID_CONFIG",
      message: expect.stringContaining("files of different stores"),
    });
  });

  it("has a newer format version", async () => {
    await deliver(["a"]);
    const { crc32 } = await import("node:zlib");
    const bytes = readFileSync(first());
    bytes.writeUInt32LE(2, 8);
    bytes.writeUInt32LE(crc32(bytes.subarray(0, 60)), 60);
    writeFileSync(first(), bytes);
    await expect(onDisk()).rejects.toMatchObject({
      code: "MQB_STORE_NEWER",
      message: expect.stringContaining(first()),
    });
  });
});

describe("an incomplete write", () => {
  it("is skipped at any length, with one log line that names file and offset", async () => {
    await deliver(["a"]);
    await deliver(["b"]);
    const whole = readFileSync(first());
    for (let missing = 1; missing < 40; missing++) {
      writeFileSync(first(), whole.subarray(0, whole.length - missing));
      const { consumer, context } = await onDisk();
      await consumer.close();
      expect(context.log.at("warn")).toEqual([
        expect.stringMatching(/keys-0000000001\.log ends at byte 104 in a write of \d+ bytes/),
      ]);
    }
    expect(await deliver(["a", "b"])).toEqual(["b"]);
    expect(await deliver(["a", "b"])).toEqual([]);
    const reports = (await inspectFolder(folder(), 0))!;
    expect(reports.map(({ unfinished }) => unfinished?.from)).toEqual([104, undefined]);
    expect(reports.some(isDamaged)).toBe(false);
  });

  it("of a new file's header is skipped", async () => {
    await deliver(["a"]);
    for (const size of [0, 8, 63]) {
      writeFileSync(`${folder()}/keys-0000000002.log.tmp`, Buffer.alloc(size));
      expect((await inspectFolder(folder(), 0))!.some(isDamaged)).toBe(false);
      expect(await deliver(["a"])).toEqual([]);
      expect(files()).toEqual(["keys-0000000001.log"]);
    }
  });
});

describe("corruption", () => {
  /** Three writes, of which the second is corrupted. */
  async function corrupt(): Promise<Buffer> {
    for (const payload of ["a", "b", "c"]) await deliver([payload]);
    const bytes = readFileSync(first());
    bytes[64 + 40 + 20]! ^= 1;
    writeFileSync(first(), bytes);
    return bytes;
  }

  it("is reported, and the other keys are loaded", async () => {
    await corrupt();
    const { consumer, context } = await onDisk();
    await consumer.close();
    expect(context.log.at("warn")).toEqual([
      expect.stringMatching(/keys-0000000001\.log is damaged from byte 104 to 144.*mqb state repair/),
    ]);
    expect(await deliver(["a", "b", "c"])).toEqual(["b"]);
  });

  it("is found by a check, removed by a repair and backed up", async () => {
    const bytes = await corrupt();
    const [report] = (await inspectFolder(folder(), 0))!;
    expect([isDamaged(report!), report!.damaged, report!.keys]).toEqual([true, [{ from: 104, to: 144 }], 2]);
    const repaired = await repairFolder(folder());
    expect(repaired).toEqual([{ file: first(), kept: `${first()}.damaged`, lost: 40, bytes: bytes.length - 40 }]);
    expect(readFileSync(`${first()}.damaged`).equals(bytes)).toBe(true);
    expect((await inspectFolder(folder(), 0))!.some(isDamaged)).toBe(false);
    expect(await repairFolder(folder())).toEqual([]);
    expect(await deliver(["a", "b", "c"])).toEqual(["b"]);
  });

  it("of a file header is an error, and no file is repaired", async () => {
    await deliver(["a"]);
    await deliver(["b"]);
    truncateSync(first(), statSync(first()).size - 1);
    await deliver(["c"]);
    const second = `${folder()}/keys-0000000002.log`;
    const bytes = readFileSync(second);
    bytes.fill(0, 0, 64);
    writeFileSync(second, bytes);
    expect((await inspectFolder(folder(), 0))!.map((one) => one.headless)).toEqual([false, true]);
    const before = readFileSync(first());
    await expect(onDisk()).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });
    await expect(repairFolder(folder())).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });
    expect([readFileSync(first()), readFileSync(second)]).toEqual([before, bytes]);
  });

  it.each([0, 8, 63])("that leaves %i bytes of a file is an error until the file is moved away", async (size) => {
    await deliver(["a"]);
    truncateSync(first(), size);
    expect((await inspectFolder(folder(), 0))!.some(isDamaged)).toBe(true);
    await expect(onDisk()).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });

    await rename(first(), dir.file("moved"));
    expect(await deliver(["a"])).toEqual(["a"]);
  });

  it("is not repaired under a running route", async () => {
    const { consumer, source } = await onDisk();
    source.push([new Message("a")]);
    await (await consumer.receive(1, NEVER)).commit();
    await expect(repairFolder(folder(), 0)).rejects.toMatchObject({ code: errors.LOCKED.code });
    await consumer.close();
  });

  it("at any byte of any file is never read as keys", async () => {
    for (const payload of ["a", "b", "c"]) await deliver([payload]);
    const whole = readFileSync(first());
    for (let at = 0; at < whole.length; at += 7) {
      const bytes = Buffer.from(whole);
      bytes[at]! ^= 0x55;
      writeFileSync(first(), bytes);
      const [report] = (await inspectFolder(folder(), 0)) ?? [];
      expect(report!.keys + report!.damaged.length + (report!.unfinished ? 1 : 0), `byte ${at}`).toBe(3);
    }
  });
});

describe("expired keys", () => {
  it("are deleted with their file at the next start", async () => {
    const { context } = await onDisk().then(async (opened) => {
      await opened.consumer.close();
      return opened;
    });
    const { clock } = context;
    await deliver(["a"], { ttl_seconds: 1 }, { clock });
    appendFileSync(first(), "half a write");
    await deliver(["b"], { ttl_seconds: 60 }, { clock });
    expect(files()).toHaveLength(2);
    await clock.advance(10_000);
    expect(await deliver(["b"], {}, { clock })).toEqual([]);
    expect(files()).toEqual(["keys-0000000002.log"]);
  });

  it("are omitted during compaction", async () => {
    const old = Array.from({ length: 50_000 }, (_, n) => `old ${n}`);
    const { context, consumer, source } = await onDisk({ ttl_seconds: 1 });
    source.push(old.map((payload) => new Message(payload)));
    await (await consumer.receive(old.length, NEVER)).commit();
    await consumer.close();
    const { clock } = context;
    await deliver(["a", "b"], {}, { clock });
    await clock.advance(10_000);
    expect(await deliver(["a", "old 1"], {}, { clock })).toEqual(["old 1"]);
    expect(files()).toEqual(["keys-0000000002.log"]);
    expect(statSync(`${folder()}/keys-0000000002.log`).size).toBeLessThan(300);
  });
});

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { createBridge, createRegistry, type Route } from "@mqb/core";
import {
  batchOf,
  type Clock,
  type Consumer,
  describeError,
  errors,
  Message,
  type Publisher,
  Session,
  systemClock,
} from "@mqb/sdk";
import {
  CollectingPublisher,
  disposeSession,
  fakeContext,
  fakePlugin,
  messages,
  recordingLogger,
  ScriptedConsumer,
  TempDir,
  texts,
} from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";

const endpoint = plugin.endpoints!["dir_spool"]!;
const { signal } = new AbortController();
const deadPid = spawnSync("true").pid;

let dir: TempDir;
let log: ReturnType<typeof recordingLogger>;
let cleanups: (() => Promise<unknown>)[];

beforeEach(async () => {
  dir = await TempDir.create();
  log = recordingLogger();
  cleanups = [];
});

afterEach(async () => {
  for (const cleanup of cleanups) await cleanup();
  await dir.remove();
});

function context(overrides: object = {}) {
  return fakeContext<Clock>({ clock: systemClock, log, baseDir: dir.path, ...overrides });
}

async function producer(options: object = {}, overrides: object = {}): Promise<Publisher> {
  const publisher = await endpoint.output!.open(schema.parse({ path: ".", ...options }), context(overrides));
  cleanups.push(() => publisher.close());
  return publisher;
}

async function consumer(options: object = {}): Promise<Consumer> {
  const opened = await endpoint.input!.open(schema.parse({ path: ".", poll_interval_ms: 5, ...options }), context());
  cleanups.push(() => opened.close());
  return opened;
}

async function start(config: object, ends: { source?: Consumer; sink?: Publisher }): Promise<Route> {
  const fake = { ...(ends.source && { consumer: ends.source }), ...(ends.sink && { publisher: ends.sink }) };
  const registry = createRegistry([plugin, fakePlugin({ fake })]);
  const route = createBridge({ registry, log, baseDir: dir.path }).route("r", {
    startup_timeout_ms: 60_000,
    ...config,
  });
  cleanups.push(() => route.stop());
  await route.start();
  return route;
}

async function read(options: object, routeOptions: object = { exit_on_empty: true }) {
  const sink = new CollectingPublisher();
  const input = { dir_spool: { path: ".", poll_interval_ms: 5, ...options } };
  return { sink, route: await start({ ...routeOptions, input, output: { fake: {} } }, { sink }) };
}

function put(files: Record<string, string>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(dir.file(name)), { recursive: true });
    writeFileSync(dir.file(name), content);
  }
}

const list = () => readdirSync(dir.path).sort();

describe.each([
  ["PRODUCER", producer],
  ["CONSUMER", consumer],
] as const)("the %s lock", (file, open) => {
  it("holds the pid, excludes a second instance and is removed on close", async () => {
    const first = await open();
    expect(await dir.read(file)).toBe(String(process.pid));
    await expect(open()).rejects.toThrow(`${dir.file(file)} is held by process ${process.pid}`);
    await first.close();
    await expect.poll(list).toEqual([]);
  });

  it.each([
    [`${process.ppid}\n`, `is held by process ${process.ppid}`],
    ["garbage", "is held by an unknown process"],
  ])("respects the foreign pid file %j", async (content, expected) => {
    put({ [file]: content });
    await expect(open()).rejects.toThrow(expected);
    await (await open({ claim: "warn" })).close();
    await (await open({ claim: "off" })).close();
    expect(log.at("warn")).toEqual([expect.stringContaining(expected)]);
    expect(await dir.read(file)).toBe(content);
  });

  it.each([
    ["its process has exited", { [file]: String(deadPid) }],
    ["its pid was reused", { [file]: "1", [`${file}.lock`]: "process 1 on host" }],
    ["a power loss emptied it", { [file]: "", [`${file}.lock`]: "" }],
  ])("is taken over if %s", async (_name, files) => {
    put(files);
    await open();
    expect(await dir.read(file)).toBe(String(process.pid));
  });
});

describe("output", () => {
  it("resumes after the highest chunk of a crashed producer, and removes its temporary and done files", async () => {
    put({ "9.bin": "", "10_x.bin": "", "11.json": "{}", "12.bin.tmp": "torn", DONE: "", PRODUCER: String(deadPid) });
    const publisher = await producer({
      naming_pattern: "{seq:03d}_{other}",
      metadata_extension: "json",
      atomic: false,
    });
    await publisher.send(batchOf([new Message("a", new Map([["mqb.src.offset", "1"]]))]), signal);
    await publisher.close();
    await expect.poll(list).toEqual(["012_{other}.bin", "012_{other}.json", "10_x.bin", "11.json", "9.bin"]);
    expect(JSON.parse(await dir.read("012_{other}.json"))).toEqual({ message_id: expect.any(String), metadata: {} });
  });

  it("fails the rest of a batch after a failed write, and leaves none of its files", async () => {
    const publisher = await producer({ claim: "off" });
    mkdirSync(dir.file("000000001.bin.tmp"));
    expect(await publisher.send(batchOf(messages(3)), signal)).toMatchObject([
      { type: "accepted" },
      { type: "failed", error: { kind: "connection" } },
      { type: "failed", error: { kind: "connection" } },
    ]);
    expect(list()).toEqual(["000000000.bin", "000000000.json", "000000001.bin.tmp"]);
  });

  it.each([
    ["success", true, true],
    ["success", false, false],
    ["end", false, true],
    ["never", true, false],
  ])("with emit_done: %s and end of input %s, creates the done file: %s", async (emit_done, ends, expected) => {
    const source = new ScriptedConsumer().push(messages(1));
    if (ends) source.pushEnd();
    const output = { dir_spool: { path: ".", emit_done, fsync: "off" } };
    const route = await start({ exit_on_empty: ends, input: { fake: {} }, output }, { source });
    await (ends ? route.done : route.stop());
    await expect.poll(list).not.toContain("PRODUCER");
    expect(existsSync(dir.file("DONE"))).toBe(expected);
  });

  it.each([true, false])("creates the done file after a failure only if the message was retried: %s", async (retry) => {
    const publisher = await producer({ emit_done: "success", fsync: "off" }, { closing: () => ({ reason: "end" }) });
    mkdirSync(dir.file("000000000.bin.tmp"));
    const batch = batchOf(messages(1));
    expect(await publisher.send(batch, signal)).toMatchObject([{ type: "failed" }]);
    expect(await publisher.send(retry ? batch : batchOf(messages(1, { from: 1 })), signal)).toBeUndefined();
    await publisher.close();
    await expect.poll(list).not.toContain("PRODUCER");
    expect(existsSync(dir.file("DONE"))).toBe(retry);
  });

  it("with emit_done: end, defers the done file of a reconnecting route until that route ends", async () => {
    const session = new Session();
    await (await producer({ emit_done: "end" }, { session, closing: () => ({ reason: "reconnect" }) })).close();
    await expect.poll(list).toEqual([]);
    await disposeSession(session);
    expect(list()).toEqual(["DONE"]);
  });
});

describe("input", () => {
  it("reads foreign chunks in order, ignores other files, and prunes empty shards", async () => {
    put({
      "001/000.bin": "c",
      "000/999.bin": "b",
      "000/999.json": '{"message_id":18446744073709551617,"metadata":{"n":1.10,"mqb.src.spool_path":"forged"}}',
      "000/001.bin": "a",
      "000/001.json": '{"message_id":-1}',
      "002/000.bin.tmp": "torn",
    });
    const { sink, route } = await read({ shard_depth: 1 });
    expect(await route.done).toMatchObject({ outcome: "completed" });
    expect(texts(sink.messages)).toEqual(["a", "b", "c"]);
    expect(sink.messages[1]!.id).toBe("00000000-0000-0001-0000-000000000001");
    expect([...sink.messages[1]!.metadata]).toEqual([["n", "1.10"]]);
    expect(log.at("warn")).toEqual([expect.stringContaining("000/001 has an invalid message_id")]);
    await expect.poll(list).toEqual(["002"]);
  });

  it.each([
    ["a drain", {}, { exit_on_empty: true }],
    ["stop_on_done", { stop_on_done: true }, {}],
  ])("skips unreadable chunks, keeps them and fails %s", async (_name, options, routeOptions) => {
    put({ "0.bin": "a", "1.bin": "b", "1.json": '{"meta', "3.bin": "d", secret: "s", DONE: "" });
    symlinkSync(dir.file("secret"), dir.file("2.bin"));
    const { sink, route } = await read(options, routeOptions);
    const { outcome, error } = await route.done;
    expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining("2 chunks")]);
    expect(texts(sink.messages)).toEqual(["a", "d"]);
    await expect.poll(list).toEqual(["1.bin", "1.json", "2.bin", "DONE", "secret"]);
  });

  it("with stop_on_done, waits for the done file and for chunks in flight", async () => {
    const opened = await consumer({ stop_on_done: true });
    const receiving = opened.receive(10, signal);
    put({ "0.bin": "" });
    const first = await receiving;
    put({ DONE: "" });
    await expect(opened.receive(10, AbortSignal.timeout(100))).resolves.toMatchObject({ batch: { length: 0 } });
    await first.commit([{ type: "nack" }]);
    const second = await opened.receive(10, signal);
    expect(second.batch.length).toBe(1);
    await second.commit();
    await expect(opened.receive(10, signal)).rejects.toMatchObject({ kind: "end" });
  });

  it("limits the bytes of a batch", async () => {
    const large = "x".repeat(9 * 1024 * 1024);
    put({ "0.bin": large, "1.bin": large, "2.bin": large });
    expect((await (await consumer()).receive(10, signal)).batch.length).toBe(2);
  });

  it("skips a listed chunk that has vanished", async () => {
    put({ "0.bin": "a", "1.bin": "b", "2.bin": "c" });
    const opened = await consumer();
    await opened.receive(1, signal);
    rmSync(dir.file("1.bin"));
    expect(texts((await opened.receive(1, signal)).batch)).toEqual(["c"]);
  });

  it("warns about shards that it does not enter", async () => {
    put({ "000/000/001.bin": "a" });
    await (await read({})).route.done;
    expect(log.at("warn")).toEqual([expect.stringContaining("000 is not read with shard_depth 0 and shard_width 3")]);
  });

  it("with drain_on_read: false, takes no lock and warns about a draining consumer", async () => {
    await consumer();
    await consumer({ drain_on_read: false });
    expect(log.at("warn")).toEqual([expect.stringContaining("is being drained by process")]);
  });
});

it("doctor reports a held lock and does not create a spool", async () => {
  put({ PRODUCER: String(process.ppid) });
  const probe = (path: string) => endpoint.commands!.probe!(schema.parse({ path }), context({ side: "output" }));
  expect(await probe(".")).toContainEqual(expect.objectContaining({ check: "lock", ok: false }));
  expect((await probe("new/spool")).every(({ ok }) => ok)).toBe(true);
  expect(list()).toEqual(["PRODUCER"]);
});

it.each([
  ["///var/a%20b", "/var/a b"],
  ["queue", "queue"],
  ["//./queue", "./queue"],
])("maps the URI spool:%s to a path", (body, path) => {
  const scheme = plugin.schemes!["spool"]!;
  expect(scheme.config({ scheme: "spool", body, params: [] }, "input")).toEqual({ path });
});

it("a disk buffer accepts messages during an outage and delivers them after a restart", async () => {
  const spool = { dir_spool: { path: "buffer", shard_depth: 2 } };
  const routes = { collect: { output: spool }, deliver: { input: spool, reconnect_interval_ms: 1000 } };
  const sent = messages(50, { metadata: true });
  const source = new ScriptedConsumer();
  const down = new CollectingPublisher();
  down.failWhen(() => errors.CONNECT_FAILED({ target: "the server" }));
  const collect = await start({ ...routes.collect, input: { fake: {} } }, { source });
  const failing = await start({ ...routes.deliver, output: { fake: {} } }, { sink: down });
  source.push(sent.slice(0, 10));
  await expect.poll(() => failing.status().healthy).toBe(false);
  source.push(sent.slice(10));
  await expect.poll(() => collect.status().accounting.delivered).toBe(50);
  await failing.stop();

  const sink = new CollectingPublisher();
  await start({ ...routes.deliver, output: { fake: {} } }, { sink });
  await sink.collected(50);
  const parts = (message: Message) => [message.id, message.text(), message.metadata];
  expect(sink.messages.map(parts)).toEqual(sent.map(parts));
  await expect.poll(() => existsSync(dir.file("buffer", "000"))).toBe(false);
});

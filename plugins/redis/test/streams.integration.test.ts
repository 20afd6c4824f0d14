import { once } from "node:events";
import { connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import file from "@mqb/file";
import { batchOf, Message } from "@mqb/sdk";
import { eventually, FaultProxy, fakeContext, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { connect as connectRedis } from "../src/client.ts";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { parseUrl } from "../src/url.ts";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);
const { hostname: host, port } = new URL(REDIS_URL);
const WAIT_MS = 30_000;
const range = (count: number, from = 0) => Array.from({ length: count }, (_, n) => String(from + n));

/** A stream that holds the payloads, and the group `g` at its start. */
async function createStream(payloads: readonly string[] = []) {
  const stream = uniqueName();
  onTestFinished(async () => void (await admin.del(stream)));
  const add = (more: readonly string[]) => Promise.all(more.map((one) => admin.xadd(stream, "*", "payload", one)));
  await admin.xgroup("CREATE", stream, "g", "0", "MKSTREAM");
  return {
    stream,
    add,
    ids: await add(payloads),
    input: (options: object = {}) => ({ redis_streams: { url: REDIS_URL, stream, group: "g", ...options } }),
    deliverTo: (consumer: string, count: number) =>
      admin.xreadgroup("GROUP", "g", consumer, "COUNT", count, "STREAMS", stream, ">"),
    pending: async () => (await admin.xpending(stream, "g"))[0],
  };
}

/** Sends an inline command over a plain socket, without ioredis, and returns the raw reply. */
function inline(command: string): Promise<string> {
  const socket = connect(Number(port), host);
  socket.write(`${command}\r\nQUIT\r\n`);
  return text(socket);
}

it.each(["stream", "list"])("later messages of a %s pass one that always fails", async (kind) => {
  const { input, add } = await createStream();
  const list = uniqueName();
  onTestFinished(async () => void (await admin.del(list)));
  const append = (payloads: string[]) => (kind === "list" ? admin.rpush(list, ...payloads) : add(payloads));
  const { start, sink, texts } = testBridge();
  sink.failWhen((message) => (message.text() === "0" ? new Error("HTTP 500") : undefined));

  await append(range(400));
  const listInput = { redis_streams: { url: REDIS_URL, list, delete_acked: true } };
  await start({ input: kind === "list" ? listInput : input(), batch_size: 64 });
  await eventually(() => texts().length >= 399, "the backlog", WAIT_MS);
  await append(range(400, 400));
  await eventually(() => texts().length >= 799, "the later messages", WAIT_MS);
  expect(texts()).toEqual(range(799, 1));
});

describe("pending entries", () => {
  it("precede newer ones in their original order if the output replaces by key", async () => {
    const { stream, input, deliverTo, pending } = await createStream(range(4).map((v) => `{"id":1,"v":${v}}`));
    onTestFinished(async () => void (await admin.del(`${stream}:1`)));
    await deliverTo("dead", 2);
    await deliverTo("me", 2);

    await testBridge().drain({
      input: input({ consumer_name: "me", redelivery_timeout_ms: 1000 }),
      output: { redis_streams: { url: REDIS_URL, hash: `${stream}:\${payload:id}` } },
    });
    expect([await admin.hget(`${stream}:1`, "v"), await pending()]).toEqual(["3", 0]);
  });

  it("are abandoned once another consumer has claimed them", async () => {
    const { stream, ids, input } = await createStream(["0"]);
    const { start, sink, log } = testBridge();
    sink.stall();
    await start({ input: input({ redelivery_timeout_ms: 1500 }) });
    await eventually(() => sink.sends.length > 0, "the send", WAIT_MS);

    await admin.xclaim(stream, "g", "other", 0, ids[0]!);
    await eventually(() => JSON.stringify(log.entries).includes("another reader may have"), "the lost lease", WAIT_MS);
  });

  it("rereads all of its own before new entries, even if claiming is disabled", async () => {
    const { input, deliverTo, pending } = await createStream(range(310));
    await deliverTo("me", 300);
    const { drain, texts } = testBridge();
    await drain({ input: input({ consumer_name: "me", redelivery_timeout_ms: 0 }), batch_size: 64 });
    expect(texts()).toEqual(range(310));
    expect(await pending()).toBe(0);
  });

  it("a drain waits for those of a dead consumer and claims them", async () => {
    const { stream, input, deliverTo, pending } = await createStream(range(310));
    await deliverTo("dead", 300);
    const { drain, texts } = testBridge();
    await drain({ input: input({ redelivery_timeout_ms: 1500 }) });
    expect(texts().sort()).toEqual(range(310).sort());
    expect(await pending()).toBe(0);
    const consumers = (await admin.xinfo("CONSUMERS", stream, "g")) as string[][];
    expect(consumers.map(([, name]) => name)).toEqual(["dead"]);
  });

  it("renews those that a slow sink holds, so that other consumers cannot claim them", async () => {
    const { stream, input, ids } = await createStream(["slow"]);
    const context = fakeContext();
    const config = schema.parse(input({ consumer_name: "slow" }).redis_streams);
    const consumer = await plugin.endpoints!["redis_streams"]!.input!.open(config, context);
    onTestFinished(() => consumer.close());
    await consumer.receive(1, context.signal);
    await admin.xclaim(stream, "g", "slow", 0, ids[0]!, "IDLE", 3_600_000, "JUSTID");
    const abandoned = () => admin.xpending(stream, "g", "IDLE", 60_000, "-", "+", 1);
    expect(await abandoned()).toHaveLength(1);
    await context.clock.advance(20_000);
    await vi.waitFor(async () => expect(await abandoned()).toEqual([]), WAIT_MS);
  });

  it("reports one that was trimmed while a sink held it only if it is not delivered", async () => {
    const { stream, input, pending } = await createStream(["delivered", "undelivered"]);
    const context = fakeContext();
    const consumer = await plugin.endpoints!["redis_streams"]!.input!.open(
      schema.parse(input().redis_streams),
      context,
    );
    const first = await consumer.receive(1, context.signal);
    await consumer.receive(1, context.signal);
    await admin.xtrim(stream, "MAXLEN", 0);
    await context.clock.advance(20_000);
    await first.commit();
    expect(await pending()).toBe(0);
    await consumer.close();
    expect(context.accounting.get("dropped")).toBe(1);
  });

  it("a drain leaves those of a live consumer alone and ends", async () => {
    const { stream, input, deliverTo, ids, pending } = await createStream(["held", "free"]);
    await deliverTo("live", 1);
    const context = fakeContext({ drain: {} });
    const consumer = await plugin.endpoints!["redis_streams"]!.input!.open(
      schema.parse(input().redis_streams),
      context,
    );
    onTestFinished(() => consumer.close());
    const delivery = await consumer.receive(10, context.signal);
    expect([...delivery.batch].map((message) => message.text())).toEqual(["free"]);
    await delivery.commit();
    let end: unknown;
    consumer.receive(10, context.signal).catch((error: unknown) => (end = error));
    await context.log.logged("warn", /pending at other consumers/);
    while (!end) {
      await admin.xclaim(stream, "g", "live", 0, ids[0]!, "JUSTID");
      await context.clock.advance(10_000);
    }
    expect(end).toMatchObject({ kind: "end" });
    expect(await pending()).toBe(1);
  });

  it.each(["me", "dead"])("reports one that was trimmed while pending at %s, and delivers the rest", async (owner) => {
    const { stream, input, deliverTo, ids, pending } = await createStream(["trimmed", "a", "b"]);
    await deliverTo(owner, 3);
    await admin.xtrim(stream, "MAXLEN", 2);
    const { drain, texts, log } = testBridge();
    await drain({ input: input({ consumer_name: "me", redelivery_timeout_ms: 300 }) });
    expect(texts()).toEqual(["a", "b"]);
    expect(log.at("error")).toEqual([expect.stringContaining(`dropped message ${ids[0]}: `)]);
    expect(await pending()).toBe(0);
  });
});

it.each([
  { read: 1, kept: 2, options: {} },
  { read: 0, kept: 2, options: {} },
  { read: 1, kept: 0, options: {} },
  { read: 1, kept: 5, options: {} },
  { read: 3, kept: 2, options: { delete_acked: true } },
])("counts the unread entries that were trimmed, once: %j", async ({ read, kept, options }) => {
  const { stream, input, add } = await createStream(range(read));
  const { start, texts } = testBridge();
  const drain = async () =>
    (await (await start({ input: input(options), exit_on_empty: true })).done).accounting.dropped;
  expect(await drain()).toBe(0);

  await add(range(5, read));
  await admin.xtrim(stream, "MAXLEN", kept);
  expect([await drain(), await drain()]).toEqual([5 - kept, 0]);
  expect(texts()).toEqual([...range(read), ...range(kept, read + 5 - kept)]);
});

describe("starting position", () => {
  it.each([
    [{}, ["old", "new"]],
    [{ read_from_start: false }, ["new"]],
  ])("a new group with %j reads %j", async (options, expected) => {
    const { stream, add } = await createStream(["trimmed", "old"]);
    await admin.xtrim(stream, "MAXLEN", 1);
    const { start, sink, texts, log } = testBridge();
    await start({ input: { redis: { url: REDIS_URL, ...options } } }, stream);
    await add(["new"]);
    await sink.collected(expected.length);
    expect(texts()).toEqual(expected);
    expect([...log.at("warn"), ...log.at("error")]).toEqual([]);
  });

  it("warns that read_from_start does not rewind a group that skipped entries", async () => {
    const { stream } = await createStream(["old"]);
    await admin.xgroup("CREATE", stream, `mq-bridge-${stream}`, "$");
    const { start, log } = testBridge();
    await start({ input: { redis: { url: REDIS_URL, read_from_start: true } } }, stream);
    expect(log.at("warn")).toEqual([expect.stringContaining("read_from_start has no effect")]);
  });

  it.each([{}, { subscriber_mode: true }])(
    "a drain of a missing stream fails and creates nothing: %j",
    async (more) => {
      const stream = uniqueName();
      const input = { redis_streams: { url: REDIS_URL, stream, read_from_start: true, ...more } };
      await expect(testBridge().start({ input, exit_on_empty: true })).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
      expect(await admin.exists(stream)).toBe(0);
    },
  );

  it("a deleted group is created again at the oldest entry", async () => {
    const { stream, input } = await createStream();
    const { start, sink, texts, log } = testBridge();
    await start({ input: input() });
    const transaction = admin.multi().del(stream);
    for (const payload of range(5)) transaction.xadd(stream, "*", "payload", payload);
    await transaction.exec();
    await sink.collected(5);
    expect(texts()).toEqual(range(5));
    expect(log.at("warn").filter((message) => message.includes("was deleted"))).toHaveLength(1);
  });

  it("a subscriber reads new entries only, and skips none while it is disconnected", async () => {
    const { stream, add } = await createStream(["old"]);
    await using proxy = await FaultProxy.to({ host, port: Number(port) });
    const { start, sink, texts } = testBridge();
    const url = `redis://127.0.0.1:${proxy.address.port}`;
    const route = await start({ input: { redis_streams: { url, stream, subscriber_mode: true } } });
    proxy.stall();
    await add(["during"]);
    proxy.disconnect();
    proxy.resume();
    await add(["after"]);
    await sink.collected(2);
    await route.stop();
    expect(texts()).toEqual(["during", "after"]);
    expect(await admin.xinfo("GROUPS", stream)).toHaveLength(1);
  });

  it("parallel readers preserve the order", async () => {
    const { input } = await createStream(range(500));
    const { drain, texts } = testBridge();
    await drain({ input: input({ reader_connections: 4, internal_buffer_size: 7 }) });
    expect(texts()).toEqual(range(500));
  });
});

it("a command on a silent connection fails with the timeout as its cause", async () => {
  await using proxy = await FaultProxy.to({ host, port: Number(port) });
  const context = fakeContext();
  const client = await connectRedis(parseUrl(`redis://127.0.0.1:${proxy.address.port}`), {}, context);
  proxy.abandon();
  const failure = client.ping().catch((error: unknown) => error);
  await context.clock.advance(35_000);
  expect(await failure).toMatchObject({ code: "MQB_TIMEOUT" });
});

describe("other clients", () => {
  it("copies entries without a payload field to a JSONL file", async () => {
    const { stream, input } = await createStream();
    await inline(`XADD ${stream} 1-1 sensor 7 reading 20.50 raw "\\x00\\xff"`);
    await using dir = await TempDir.create();
    await testBridge(file).drain({ input: input(), output: { file: { path: dir.file("out.jsonl"), format: "raw" } } });
    expect(await dir.read("out.jsonl")).toBe('{"sensor":"7","reading":"20.50","raw":{"base64":"AP8="}}\n');
  });

  it("copies them to another stream as fields", async () => {
    const [from, to] = [await createStream(), await createStream()];
    await inline(`XADD ${from.stream} 1-1 sensor 7`);
    const output = { redis_streams: { url: REDIS_URL, stream: to.stream } };
    await testBridge().drain({ input: from.input({ source_metadata: true }), output });
    expect(await inline(`XRANGE ${to.stream} - +`)).toContain("*6\r\n$6\r\nsensor\r\n$1\r\n7\r\n$14\r\nmqb_message_id");
  });

  it("provides the entry id as source metadata, which an entry cannot forge", async () => {
    const { stream, input } = await createStream();
    await inline(`XADD ${stream} 5-7 payload b mqb.src.redis_stream_id forged`);
    const { drain, sink } = testBridge();
    await drain({ input: input({ source_metadata: true }) });
    expect([...sink.messages[0]!.metadata]).toEqual([["mqb.src.redis_stream_id", "5-7"]]);
  });
});

describe("sink", () => {
  async function send(config: object, messages: Message[]) {
    const publisher = await testBridge().bridge.openPublisher({ redis_streams: { url: REDIS_URL, ...config } });
    onTestFinished(() => publisher.close());
    return publisher.send(batchOf(messages), new AbortController().signal);
  }

  it("trims exactly or approximately", async () => {
    const [exact, approximate] = [await createStream(), await createStream()];
    const messages = range(1000).map((payload) => new Message(payload));
    await send({ stream: exact.stream, maxlen: 2, approx_trim: false }, messages);
    await send({ stream: approximate.stream, maxlen: 2 }, messages);
    expect(await admin.xlen(exact.stream)).toBe(2);
    expect(await admin.xlen(approximate.stream)).toSatisfy((length: number) => length > 2 && length <= 200);
  });

  it("resolves a template, and fails only the messages of an unusable stream", async () => {
    const [{ stream }, { stream: broken }] = [await createStream(), await createStream()];
    await admin.set(broken, "text");
    const to = (name: string) => new Message("x", new Map([["to", name]]));
    const outcomes = await send({ stream: "${metadata:to}" }, [to(broken), to(stream), new Message("x")]);
    expect(outcomes).toMatchObject([
      { error: { kind: "connection" } },
      { type: "accepted" },
      { error: { kind: "permanent" } },
    ]);
    expect(await admin.xlen(stream)).toBe(1);
  });
});

describe("connections", () => {
  const authUrl = process.env["MQB_TEST_REDIS_AUTH_URL"]!;
  const tlsUrl = process.env["MQB_TEST_REDIS_TLS_URL"]!;
  const tls = { ca_file: process.env["MQB_TEST_CA_FILE"]! };
  const withoutLogin = (url: string) => url.replace(/\/\/.*@/, "//");
  const open = (config: object) => testBridge().bridge.openConsumer({ redis: { subscriber_mode: true, ...config } });

  it.each([
    ["a password field", () => ({ url: withoutLogin(authUrl), password: new URL(authUrl).password })],
    ["a password in the URL, which takes precedence", () => ({ url: authUrl, password: "wrong" })],
    ["rediss://", () => ({ url: tlsUrl, tls })],
    ["tls.required", () => ({ url: tlsUrl.replace("rediss", "redis"), tls: { ...tls, required: true } })],
    ["accept_invalid_certs", () => ({ url: tlsUrl, tls: { accept_invalid_certs: true } })],
  ])("connects with %s", async (_name, config) => {
    const consumer = await open({ stream: "s", ...config() });
    expect(consumer.status?.().healthy).toBe(true);
    await consumer.close();
  });

  it.each([
    ["no password", () => ({ url: withoutLogin(authUrl) }), /AUTH_FAILED/],
    ["a wrong password", () => ({ url: withoutLogin(authUrl), password: "s3cret" }), /AUTH_FAILED/],
    ["an unknown authority", () => ({ url: tlsUrl }), /UNTRUSTED/],
    ["a database that does not exist", () => ({ url: `${REDIS_URL}/9999` }), /INVALID_URL/],
  ])("fails with %s", async (_name, config, code) => {
    const error = await open({ stream: "s", ...config() }).catch((cause: unknown) => cause);
    expect(error).toMatchObject({ code: expect.stringMatching(code) });
    expect(inspect(error, { depth: null })).not.toContain("s3cret");
  });

  it("connects through a Unix socket", async () => {
    await using dir = await TempDir.create();
    const relay = createServer((socket) => {
      const upstream = connect(Number(port), host);
      for (const side of [socket, upstream]) side.on("error", () => {});
      socket.pipe(upstream).pipe(socket);
    });
    await once(relay.listen(dir.file("r.sock")), "listening");
    onTestFinished(() => void relay.close());
    const { input } = await createStream(["a"]);
    const { drain, texts } = testBridge();
    await drain({ input: input({ url: `redis+unix://${dir.file("r.sock")}` }) });
    expect(texts()).toEqual(["a"]);
  });

  it("needs only stream commands, and doctor reports a missing permission", async () => {
    const { stream, input, pending } = await createStream(["a"]);
    const login = { username: stream, password: "s3cret" };
    await admin.call("acl", ["SETUSER", stream, "on", ">s3cret", `~${stream}`, "+@stream", "-xadd", "-xgroup"]);
    onTestFinished(async () => void (await admin.acl("DELUSER", stream)));
    const { start, texts } = testBridge();
    const route = await start({ input: input(login) });
    await eventually(() => texts().length === 1, "the entry", WAIT_MS);
    await route.stop();
    expect(await pending()).toBe(0);
    const config = schema.parse({ url: REDIS_URL, stream, ...login });
    const results = await plugin.endpoints!["redis_streams"]!.commands!.probe!(config, fakeContext({ side: "output" }));
    expect(results.at(-1)).toMatchObject({ check: "permissions", ok: false });
  });
});

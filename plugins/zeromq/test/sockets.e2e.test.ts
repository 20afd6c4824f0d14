import { once } from "node:events";
import { createServer } from "node:net";
import { ACK, Message, NACK, outgoingMetadata, reply } from "@mqb/sdk";
import { eventually, FaultProxy, messages } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { Pull, Push, Reply, Request, Router, Subscriber, XPublisher } from "zeromq";
import { bound, freshUrl, openSink, openSource, probe } from "./sockets.ts";

const WAIT_MS = 60_000;
const id = (n: number) => `00000000-0000-4000-8000-00000000000${n}`;
const latin1 = (frames: readonly Buffer[]) => frames.map((frame) => frame.toString("latin1"));
const contents = (received: readonly Message[]) =>
  received.map(({ payload, metadata }) => [
    Buffer.from(payload).toString("latin1"),
    Object.fromEntries(outgoingMetadata(metadata)),
  ]);

describe("frames recorded from mq-bridge", () => {
  it("raw output", async () => {
    const { peer, url } = await bound(new Pull());
    const payloads = ['{"n":1}', "two", "\x00\xff", ""];
    const { send } = await openSink({ url, format: "raw" });
    await send(payloads.map((payload) => new Message(Buffer.from(payload, "latin1"), new Map([["kind", "a"]]))));
    for (const payload of payloads) expect(latin1(await peer.receive())).toEqual([payload]);
  });

  it("json request", async () => {
    const { peer, url } = await bound(new Reply());
    const { send } = await openSink({ url, format: "json", socket_type: "req" });
    const sending = send([new Message("q", new Map([["k", "v"]]), id(1))]);
    expect(latin1(await peer.receive())).toEqual([`[{"message_id":"${id(1)}","payload":"q","metadata":{"k":"v"}}]`]);
    await peer.send(`[{"message_id":"${id(9)}","payload":"re","metadata":{"a":"b"}}]`);
    expect(await sending).toEqual([{ type: "replied", message: new Message("re", new Map([["a", "b"]]), id(9)) }]);
  });

  it("raw_framed input", async () => {
    const { peer, url } = await bound(new Push());
    const { take, log } = await openSource({ url });
    await peer.send(['{"k":"v","message_id":"x"}', "pay"]);
    await peer.send([""]);
    await peer.send(["single"]);
    await peer.send(["notjson", "p2"]);
    await peer.send(['{"n":1}', Buffer.from([0, 255])]);
    const received = await take(4);
    expect(contents(received)).toEqual([
      ["pay", { k: "v", message_id: "x" }],
      ["single", {}],
      ["p2", {}],
      ["\x00\xff", {}],
    ]);
    expect(received[2]!.metadata.get("mqb.src.zeromq_extra_frames")).toBe(btoa("notjson"));
    expect(log.at("warn")).toHaveLength(1);
  });
});

it("delivers JSON that only resembles a message unchanged", async () => {
  const { peer, url } = await bound(new Push());
  const { take } = await openSource({ url, format: "json" });
  const lookalike = '{"message_id":"1","payload":"a","amount":12345678901234567890}';
  await peer.send(lookalike);
  await peer.send(`{"message_id":"${id(1)}","payload":[98],"metadata":{"mqb.src.x":"1"}}`);
  const received = await take(2);
  expect(received[0]!.text()).toBe(lookalike);
  expect(received[1]).toEqual(new Message("b", new Map(), id(1)));
});

describe("push", () => {
  it("has sent the tail to a slow peer when flush resolves", async () => {
    const { peer, url } = await bound(new Pull({ receiveHighWaterMark: 1, receiveBufferSize: 16_384 }));
    const { send, publisher } = await openSink({ url, format: "raw", linger_ms: WAIT_MS });
    const total = 20_000;
    const sending = send(new Array<Message>(total).fill(new Message("x".repeat(1000)))).then(() => publisher.flush!());
    for (let n = 0; n < total; n++) await peer.receive();
    await sending;
  });

  it("stops at the high-water mark, and fails to flush if the peer does not read", async () => {
    const { url } = await bound(new Pull({ receiveHighWaterMark: 1, receiveBufferSize: 262_144 }));
    const { send, publisher } = await openSink({ url, format: "raw", internal_buffer_size: 8, linger_ms: 200 });
    const large = new Message(Buffer.alloc(16 * 1024 * 1024));
    await send([large]);
    const abort = new AbortController();
    const sending = send(new Array<Message>(20).fill(large), abort.signal);
    await eventually(() => publisher.status!().details!["send_pending"] === true, "backpressure", WAIT_MS);
    abort.abort();
    expect((await sending)?.at(-1)).toMatchObject({ type: "failed" });
    await eventually(() => publisher.status!().details!["send_pending"] === false, "the end of the send", WAIT_MS);
    await expect(publisher.flush!()).rejects.toThrow(/up to 8 ZeroMQ messages per peer .* may be lost/);
  });

  it("sends again after a flush", async () => {
    const { peer, url } = await bound(new Pull());
    const { send, publisher } = await openSink({ url, format: "raw" });
    for (const text of ["a", "b"]) {
      await send([new Message(text)]);
      await publisher.flush!();
      expect(latin1(await peer.receive())).toEqual([text]);
    }
  });
});

it.each(["push", "pub"])("accepts nothing in a drain if a %s socket has no peer", async (socket_type) => {
  const { send } = await openSink({ url: freshUrl(), socket_type, linger_ms: 50 }, true);
  expect(await send(messages(1))).toMatchObject([{ type: "failed", error: { code: "MQB_TIMEOUT" } }]);
});

describe("pub and sub", () => {
  it("publishes under a templated topic, and drops neither the first messages nor any above the high-water mark", async () => {
    const { peer, url } = await bound(new Subscriber({ receiveHighWaterMark: 1 }));
    peer.subscribe("a");
    const config = { url, socket_type: "pub", topic: "${metadata:to}", internal_buffer_size: 16 };
    const { send } = await openSink(config, true);
    const sending = send(Array.from({ length: 1000 }, (_, n) => new Message(`${n}`, new Map([["to", "ab"[n % 2]!]]))));
    for (let n = 0; n < 1000; n += 2) expect(latin1(await peer.receive())).toEqual(["a", '{"to":"a"}', `${n}`]);
    expect(await sending).toBeUndefined();
  });

  it("subscribes to a prefix and reports the topic", async () => {
    const { peer, url } = await bound(new XPublisher());
    const { take } = await openSource({ url, socket_type: "sub", topic: "a", format: "raw" });
    await peer.receive();
    await peer.send(["b", "other"]);
    await peer.send(["a1", "one", "two"]);
    const received = await take(2);
    expect(received.map((message) => [message.text(), message.metadata.get("mqb.src.zeromq_topic")])).toEqual([
      ["one", "a1"],
      ["two", "a1"],
    ]);
  });
});

describe("req and rep", () => {
  it("responds only when every message of a request is acked", async () => {
    const { peer, url } = await bound(new Request());
    const { receive } = await openSource({ url, socket_type: "rep", format: "raw" });
    await peer.send(["a", "b"]);
    await (await receive()).commit([NACK, reply(new Message("B", undefined, id(2)))]);
    await (await receive()).commit([reply(new Message("A", undefined, id(1)))]);
    expect(JSON.parse(String(await peer.receive()))).toEqual([
      { message_id: id(1), payload: "A" },
      { message_id: id(2), payload: "B" },
    ]);
    await peer.send("c");
    await (await receive()).commit([ACK]);
    expect(latin1(await peer.receive())).toEqual(["[]"]);
  });

  it("sends again after an unanswered request, and does not blame the message for an invalid reply", async () => {
    const { peer, url } = await bound(new Router());
    const { send } = await openSink({ url, socket_type: "req", format: "raw", request_timeout_ms: WAIT_MS });
    const abort = new AbortController();
    const first = send(messages(1), abort.signal);
    const disconnected = new Promise((resolve) => peer.events.on("disconnect", resolve));
    await peer.receive();
    abort.abort();
    await Promise.all([first, disconnected]);
    const second = send(messages(1));
    const [identity] = await peer.receive();
    await peer.send([identity!, "", "consumer_failed"]);
    expect(await second).toMatchObject([{ type: "failed", error: { code: "MQB_UNAVAILABLE" } }]);
  });

  it("times out without a reply", async () => {
    const { url } = await bound(new Router());
    const { send } = await openSink({ url, socket_type: "req", request_timeout_ms: 200 });
    expect(await send(messages(1))).toMatchObject([{ type: "failed", error: { code: "MQB_REQUEST_TIMEOUT" } }]);
  });
});

it("reports a port that is in use", async () => {
  const { url } = await bound(new Pull());
  await expect(openSource({ url, bind: true })).rejects.toMatchObject({
    hint: expect.stringContaining("another port"),
  });
});

it("probes whether a peer listens", async () => {
  const { url } = await bound(new Pull());
  expect((await probe({ url })).at(-1)).toMatchObject({ check: "peer", ok: true });
  expect((await probe({ url: freshUrl() })).at(-1)).toMatchObject({ ok: false });
});

describe("a bound address is free when close() resolves", () => {
  it.each(["input", "output"])("%s", async (side) => {
    const config = { url: freshUrl(), bind: true };
    const { hostname: host, port } = new URL(config.url);
    for (let round = 0; round < 20; round++) {
      const endpoint = side === "input" ? (await openSource(config)).consumer : (await openSink(config)).publisher;
      await endpoint.close();
      await using server = createServer().listen({ host, port });
      await once(server, "listening");
    }
  });
});

it.each([
  [false, ["mqb.id"]],
  [true, ["mqb.id", "mqb.change.operation"]],
])("a bound input accepts mqb.* metadata only with trust_metadata (%s)", async (trust_metadata, expected) => {
  const url = freshUrl();
  const { take } = await openSource({ url, bind: true, trust_metadata });
  const peer = new Push({ linger: 0 });
  peer.connect(url);
  await peer.send(['{"mqb.id":"1","mqb.change.operation":"truncate"}', "x"]);
  const [message] = await take(1);
  peer.close();
  expect([...message!.metadata.keys()]).toEqual(expected);
});

it("reconnects a silent connection with heartbeat_timeout_ms", async () => {
  const { peer, url } = await bound(new Push());
  await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: Number(new URL(url).port) });
  const { take } = await openSource({
    url: `tcp://127.0.0.1:${proxy.address.port}`,
    format: "raw",
    heartbeat_timeout_ms: 600,
  });
  await peer.send("before");
  await take(1);
  const { accepted } = proxy;
  proxy.abandon();
  await eventually(() => proxy.accepted > accepted, "a new connection", WAIT_MS);
  await peer.send("after");
  expect((await take(1))[0]!.text()).toBe("after");
});

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { ACK, batchOf, idFromText, Message, NACK, reply } from "@mqb/core";
import { decodeFileDescriptor, type FileDescriptorProto } from "@mqb/protobuf";
import { eventually, FakeClock, FakeScope, messages, recordingLogger, testCertificates } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { Channel } from "../src/client.ts";
import { schema } from "../src/config.ts";
import type { GrpcConfig } from "../src/index.ts";
import { ACKED, bridgePath, wire } from "../src/protocol.ts";
import { requestFiles } from "../src/reflection.ts";
import {
  consume,
  contextOf,
  endpoint,
  listen,
  NEVER,
  openInput,
  openOutput,
  send,
  serve,
  take,
  unusedAddress,
} from "./support.ts";

const vector = (name: string) => readFileSync(new URL(`vectors/${name}`, import.meta.url));
const lines = (name: string) => vector(name).toString().trimEnd().split("\n");
const hex = (line: string, prefix: string) => Buffer.from(new RegExp(`${prefix}([0-9a-f]+)`).exec(line)![1]!, "hex");
const uuid = (n: number) => idFromText(`00000000-0000-4000-8000-00000000000${n}`);

async function rawClient(url: string): Promise<Channel> {
  const channel = await Channel.create(schema.parse({ url }), { ...contextOf("output"), target: url, fail() {} });
  onTestFinished(() => channel.close());
  return channel;
}

async function subscribeRaw(client: Channel, topic: string, consumerId: string) {
  const call = client.serverStream(bridgePath("Subscribe"), wire.subscribe.encode({ topic, consumerId }), {});
  const received: Buffer[] = [];
  call.on("data", (bytes: Buffer) => received.push(bytes)).on("error", () => {});
  onTestFinished(() => call.cancel());
  await once(call, "metadata");
  return { call, received };
}

describe("calls recorded from mq-bridge", () => {
  it("Publish has the same responses", async () => {
    const { consumer, url } = await listen();
    const received = consume(consumer);
    const client = await rawClient(url);
    for (const line of lines("publish.txt")) {
      expect(await client.unary(bridgePath("Publish"), hex(line, "req="), {})).toEqual(hex(line, "resp="));
    }
    expect(received.map((one) => [one.text(), ...one.metadata])).toEqual([
      ["hello", ["k", "v"]],
      [uuid(2), ["k", "v"]],
    ]);
    expect(received[0]!.id).toBe(uuid(1));
  });

  it("reflection describes the same messages and methods", async () => {
    const [file] = await requestFiles(await rawClient((await listen()).url), "mqbridge.Bridge", {}, "");
    const shape = ({ name, service, messageType }: FileDescriptorProto) => ({
      name,
      methods: service[0]!.method.map((one) => [one.name, one.inputType, one.outputType, one.serverStreaming]),
      messages: messageType.map(({ field, enumType, oneofDecl }) => ({ field, enumType, oneofDecl })),
    });
    expect(shape(file!)).toEqual(shape(decodeFileDescriptor(vector("bridge.descriptor.bin"))));
  });

  it("an output sends the same bytes", async () => {
    const requests: Buffer[] = [];
    const url = await serve({
      [bridgePath("PublishBatch")]: {
        bidi: (call) => call.on("data", (one) => requests.push(one)).on("end", () => call.end()),
      },
    });
    const payloads = ['{"n":1}', "two", Buffer.from([0, 255]), ""];
    const sent = payloads.map((one, i) => new Message(one, new Map(i === 0 ? [["kind", "a"]] : []), uuid(i + 1)));
    const outcomes = await send(await openOutput({ url, topic: "orders" }), sent);
    expect(requests).toEqual(lines("publish-batch.txt").map((line) => hex(line, "PublishBatch ")));
    expect(outcomes).toEqual(Array(4).fill(expect.stringMatching(/^retryable.*without an ack/)));
  });

  it("Subscribe and Acknowledge behave the same", async () => {
    const { consumer, url } = await listen();
    consume(consumer);
    const client = await rawClient(url);
    const [, publish1, got1, publish2, got2, ack, unknown, second, missing, replay] = lines("subscribe.txt");
    const call = async (method: "Publish" | "Acknowledge", line: string) =>
      expect(await client.unary(bridgePath(method), hex(line, "req="), {})).toEqual(hex(line, "resp="));
    const first = await subscribeRaw(client, "default", "c1");
    await call("Publish", publish1!);
    await call("Publish", publish2!);
    await expect.poll(() => first.received).toEqual([hex(got1!, "got "), hex(got2!, "got ")]);
    await call("Acknowledge", ack!);
    await call("Acknowledge", unknown!);
    await expect(subscribeRaw(client, "default", "c1")).rejects.toThrow(second!.replace(/.*EXISTS /, ""));
    await expect(subscribeRaw(client, "unknown", "c2")).rejects.toThrow(missing!.replace(/.*FOUND /, ""));
    first.call.cancel();
    const again = await resubscribe(client, "c1");
    await expect.poll(() => again).toEqual([hex(replay!, "replays: ")]);
  });
});

/** Retries until the server has noticed the end of the previous stream. */
async function resubscribe(client: Channel, id: string): Promise<Buffer[]> {
  for (;;) {
    try {
      return (await subscribeRaw(client, "default", id)).received;
    } catch (error) {
      if (!String(error).includes("ALREADY_EXISTS")) throw error;
    }
  }
}

describe("publishing", () => {
  it("returns the ack, nack or reply of each message, also if ids repeat", async () => {
    const { consumer, url } = await listen();
    consume(consumer, (one) => ({ ack: ACK, nack: NACK })[one.text()] ?? reply(new Message("pong")));
    const sent = [
      new Message("ack"),
      new Message("ping"),
      ...["nack", "ack"].map((one) => new Message(one, undefined, uuid(1))),
    ];
    const nacked = expect.stringMatching(/^retryable.*Downstream processing failed/);
    expect(await send(await openOutput({ url }), sent)).toEqual(["accepted", "pong", nacked, nacked]);
  });

  it("routes templated topics to the routes that share an address", async () => {
    const { host, port } = unusedAddress();
    const url = `${host}:${port}`;
    const shared = { scope: new FakeScope() } as never;
    const a = consume((await listen({ url, topic: "a" }, shared)).consumer);
    const b = consume((await listen({ url, topic: "b" }, shared)).consumer);
    await expect(listen({ url, topic: "a" }, shared)).rejects.toThrow('serves the topic "a"');
    await expect(listen({ url, topic: "c", max_decoding_message_size: 9 }, shared)).rejects.toThrow("EADDRINUSE");
    const sent = ["a", "b", "c"].map(
      (to) =>
        new Message(
          to,
          new Map([
            ["to", to],
            ["__proto__", "x"],
          ]),
        ),
    );
    const outcomes = await send(await openOutput({ url, topic: "${metadata:to}" }), sent);
    expect(outcomes).toEqual(["accepted", "accepted", expect.stringMatching(/^connection.*No route for topic 'c'/)]);
    expect([a, b].map((list) => list.map((one) => [one.text(), one.metadata.get("__proto__")]))).toEqual([
      [["a", "x"]],
      [["b", "x"]],
    ]);
  });

  it("serves the route name and the default topic if no topic is configured", async () => {
    const { consumer, url } = await listen({}, { route: "orders" });
    consume(consumer);
    const subscribers = [await openInput({ url }, { route: "orders" }), await openInput({ url }, { route: "other" })];
    for (const topic of ["orders", undefined])
      expect(await send(await openOutput({ url, topic }), messages(1))).toEqual(["accepted"]);
    for (const subscriber of subscribers) expect(await take(subscriber, 2)).toHaveLength(2);
  });

  it("fails only the message that exceeds the server's limit", async () => {
    const sent = [1024, 6 << 20, 3 << 20, 3 << 20].map((size) => new Message(Buffer.alloc(size)));
    const outcomesWith = async (config: Partial<GrpcConfig>) => {
      const { consumer, url } = await listen(config);
      consume(consumer);
      return send(await openOutput({ url }), sent);
    };
    const tooLarge = expect.stringMatching(/^permanent.*max_decoding_message_size/);
    expect(await outcomesWith({})).toEqual(["accepted", tooLarge, "accepted", "accepted"]);
    expect(await outcomesWith({ max_decoding_message_size: 16 << 20 })).toEqual(Array(4).fill("accepted"));
  });

  it("treats a 404 from a server that is not gRPC as an environment fault", async () => {
    const server = createServer((_, response) => response.writeHead(404).end("404 page not found"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const url = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect(await send(await openOutput({ url }), messages(1))).toEqual([
      expect.stringMatching(/^connection.*404.*not gRPC/),
    ]);
    expect(await endpoint.commands!.probe!(schema.parse({ url }), contextOf("output"))).toMatchObject([{ ok: false }]);
  });

  it("times out at the server and at the client", async () => {
    const timed = await openOutput({ url: (await listen({ request_timeout_ms: 1 })).url });
    expect(await send(timed, messages(1))).toEqual([expect.stringMatching(/^retryable.*Timed out/)]);
    const impatient = await openOutput({ url: (await listen()).url, overall_timeout_ms: 50 });
    expect(await send(impatient, messages(1))).toEqual([expect.stringMatching(/^connection.*did not respond in time/)]);
  });

  it("stops reading while the route's queue is full", async () => {
    const { consumer, url } = await listen();
    const sending = send(await openOutput({ url }), messages(6000));
    await eventually(() => consumer.status!().pending === 4096, "a full queue", 30_000);
    const client = await rawClient(url);
    await expect(client.unary(bridgePath("Publish"), Buffer.alloc(0), {})).rejects.toThrow("RESOURCE_EXHAUSTED");
    await take(consumer, 6000);
    expect(new Set(await sending)).toEqual(new Set(["accepted"]));
  });
});

describe("subscribers", () => {
  it("receive more than the retention limit without loss, because publishers wait", async () => {
    const { consumer, url } = await listen({}, { clock: new FakeClock() });
    consume(consumer);
    const subscriber = await openInput({ url, consumer_id: "c" });
    const sent = messages(1500);
    const sending = send(await openOutput({ url }), sent);
    expect((await take(subscriber, 1500)).map(({ id }) => id)).toEqual(sent.map(({ id }) => id));
    expect(new Set(await sending)).toEqual(new Set(["accepted"]));
  });

  it("are disconnected if they stop acking, and then lose the oldest messages with a warning", async () => {
    const [clock, log] = [new FakeClock(), recordingLogger()];
    const { consumer, url } = await listen({}, { clock, log });
    consume(consumer);
    const client = await rawClient(url);
    const { received } = await subscribeRaw(client, "default", "c");
    const sent = messages(1030);
    const sending = (await openOutput({ url })).send(batchOf(sent), NEVER);
    await eventually(() => received.length === 1024, "a full window", 30_000);
    await clock.advance(10_000);
    expect(await sending).toBeUndefined();
    expect(log.text()).toMatch(/made no progress.*discarding the oldest/s);
    const replayed = await resubscribe(client, "c");
    await eventually(() => replayed.length === 1024, "the replay", 30_000);
    expect(replayed.map((bytes) => wire.message.decode(bytes).id)).toEqual(sent.slice(6).map(({ id }) => id));
    const ack = wire.ack.encode({
      id: sent[6]!.id,
      status: ACKED,
      metadata: [{ key: "mq_bridge.consumer_id", value: "c" }],
    });
    expect(wire.ackResponse.decode(await client.unary(bridgePath("Acknowledge"), ack, {})).success).toBe(true);
  });

  it("fail with a connection error when the server stops, so that the route subscribes again", async () => {
    const { consumer, url } = await listen();
    const subscriber = await openInput({ url });
    await consumer.close();
    await expect(subscriber.receive(1, NEVER)).rejects.toMatchObject({ kind: "connection" });
  });
});

describe("TLS", () => {
  const { ca, otherCa, server, otherName, expired, client, encryptedKey, keyPassword } = testCertificates();
  const identity = ({ cert, key }: typeof server) => ({ required: true, cert_file: cert, key_file: key });
  const mutual = { ...identity(server), ca_file: ca };
  const encrypted = { ca_file: ca, cert_file: client.cert, key_file: encryptedKey, cert_password: keyPassword };
  it.each([
    ["a private CA", identity(server), { ca_file: ca }, /^accepted/],
    ["a client certificate with an encrypted key", mutual, encrypted, /^accepted/],
    ["a missing client certificate", mutual, { ca_file: ca }, /^connection/],
    ["the wrong CA", identity(server), { ca_file: otherCa }, /^connection.*certificate/],
    ["the wrong host name", identity(otherName), { ca_file: ca }, /^connection.*certificate/],
    ["an expired certificate", identity(expired), { ca_file: ca }, /^connection.*expired/],
  ])("with %s", async (_, serverTls, tls, expected) => {
    const { consumer, url } = await listen({ tls: serverTls });
    consume(consumer);
    expect(await send(await openOutput({ url: `https://${url}`, tls }), messages(1))).toEqual([
      expect.stringMatching(expected),
    ]);
  });
});

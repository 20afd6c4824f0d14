import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { AMQPClient } from "@cloudamqp/amqp-client";
import { type Body, command, createBridge, jsonMessage, Message, openReceiver, ReplyError } from "@mqb/bridge";
import { kindOf } from "@mqb/core";
import dedup from "@mqb/dedup";
import lookup from "@mqb/lookup";
import { eventually, freePort, isPending, recordingLogger, TempDir } from "@mqb/testkit";
import { Kafka, type KafkaMessage, logLevel, Partitioners } from "kafkajs";
import { connect, headers, ServiceError } from "nats";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import { PLUGINS } from "./routes.ts";

const NATS_URL = process.env["MQB_TEST_NATS_URL"] ?? "";
const AMQP_URL = process.env["MQB_TEST_RABBITMQ_URL"] ?? "";
const KAFKA_URL = process.env["MQB_TEST_KAFKA_URL"] ?? "";

const INTERNAL = { code: "MQB_REPLY_INTERNAL", message: "the request failed in the service", retryable: true };
const CHOSEN = { code: "OUT_OF_STOCK", message: "größe\r\nX: sold out", retryable: false };

const unique = (): string => `t${randomUUID().replaceAll("-", "")}`;

const links = {
  nats: (subject = unique()) => ({
    input: { nats: { url: NATS_URL, subject, stream: subject, no_jetstream: true } },
    client: { nats: { url: NATS_URL, subject, request_reply: true } },
  }),
  rabbitmq: (queue = unique()) => ({
    input: { amqp: { url: AMQP_URL, queue } },
    client: { amqp: { url: AMQP_URL, queue, request_reply: true } },
  }),
  memory: (topic = unique()) => ({
    input: { memory: { topic, enable_nack: true } },
    client: { memory: { topic, request_reply: true } },
  }),
  async http() {
    const url = `127.0.0.1:${await freePort()}`;
    return { input: { http: { url } }, client: { http: { url: `http://${url}` } } };
  },
  async grpc(options = {}) {
    const url = `127.0.0.1:${await freePort()}`;
    return {
      input: { grpc: { url, server_mode: true, ...options } },
      client: { grpc: { url: `http://${url}`, ...options } },
    };
  },
  async "dynamic grpc"(): Promise<{ input: object; client: object }> {
    const source = 'syntax = "proto3"; message M { string action = 1; } service S { rpc Call(M) returns (M); }';
    return links.grpc({ proto_path: await tempFile("s.proto", source), service_name: "S", method_name: "Call" });
  },
  async zeromq() {
    const url = `tcp://127.0.0.1:${await freePort()}`;
    return {
      input: { zeromq: { url, socket_type: "rep", bind: true } },
      client: { zeromq: { url, socket_type: "req" } },
    };
  },
};

async function tempFile(name: string, content: string): Promise<string> {
  const directory = await TempDir.create();
  onTestFinished(() => directory[Symbol.asyncDispose]());
  const path = `${directory.path}/${name}`;
  writeFileSync(path, content);
  return path;
}

function setup() {
  const log = recordingLogger();
  const bridge = createBridge({ plugins: [...PLUGINS, dedup, lookup], log, baseDir: temporaryBaseDir() });
  onTestFinished(async () => void (await bridge.stop({ graceMs: 0 })));

  const calls: string[] = [];
  let release = (): void => {};
  const latch = new Promise<void>((resolve) => (release = resolve));
  const handler = command(z.object({ action: z.string() }), async ({ action }) => {
    calls.push(action);
    if (action === "throw" || (action === "flaky" && calls.length === 1)) throw new Error("private text");
    if (action === "permanent") throw Object.assign(new Error("private text"), { retryable: false });
    if (action === "choose") throw new ReplyError(CHOSEN.code, CHOSEN.message);
    if (action === "property") throw Object.assign(new Error(CHOSEN.message), { replyCode: CHOSEN.code });
    if (action === "wait") await latch;
    return { action };
  });

  async function start(config: object) {
    const defaults = { handler, output: { response: {} }, startup_timeout_ms: 60_000 };
    const route = bridge.route(unique(), { ...defaults, ...config } as never);
    await route.start();
    return route;
  }

  const open = (client: object) => ({
    request: (body: Body) => bridge.request(client as never, body),
    send: (body: Body) => bridge.send(client as never, body),
  });

  return { bridge, log, calls, release, handler, start, open };
}

describe.each(Object.entries(links))("a handler over %s", (_, link) => {
  async function serve(timeoutMs: number) {
    const test = setup();
    const { input, client } = await link();
    const route = await test.start({ input, handler: { run: test.handler, timeout_ms: timeoutMs }, concurrency: 4 });
    return { ...test, route, sender: test.open(client) };
  }

  it("gives its caller an error if it fails or hangs", async () => {
    const { sender, calls, route, log } = await serve(50);

    await expect(sender.request({ action: "throw" })).rejects.toMatchObject(INTERNAL);
    await expect(sender.request({ action: "wait" })).rejects.toMatchObject({
      code: "MQB_REPLY_TIMEOUT",
      retryable: true,
    });
    await expect(sender.request({ action: "choose" })).rejects.toMatchObject(CHOSEN);
    await expect(sender.send({ action: "property" })).rejects.toMatchObject({ cause: CHOSEN });
    await expect(sender.request({ action: "permanent" })).rejects.toMatchObject({ code: "MQB_REPLY_REJECTED" });
    await expect(sender.request({})).rejects.toMatchObject({ code: "MQB_REPLY_INVALID_REQUEST", retryable: false });

    expect(calls).toEqual(["throw", "wait", "choose", "property", "permanent"]);
    expect(route.status()).toMatchObject({ healthy: true, accounting: { received: 6, rejected: 6 } });
    expect(log.entries.map(({ fields }) => fields?.["stack"]).join()).toMatch(/private text\n\s+at /);
  });

  it("answers other requests while a slow one runs", async () => {
    const { sender, release } = await serve(600_000);

    const slow = sender.request({ action: "wait" });
    const simultaneous = [sender.request({ action: "fast" }), sender.request({ action: "throw" })];
    expect(await Promise.allSettled(simultaneous)).toMatchObject([{ status: "fulfilled" }, { reason: INTERNAL }]);
    expect((await sender.request({ action: "later" })).json()).toEqual({ action: "later" });

    expect(await isPending(slow)).toBe(true);
    release();
    expect((await slow).json()).toEqual({ action: "wait" });
  });
});

it("a slow request does not use up the prefetch of a queue that might have been a stream", async () => {
  const { start, open, release } = setup();
  const { input, client } = links.rabbitmq();
  const amqp = { ...input.amqp, stream_offset: "first", prefetch_count: 4 };
  await start({ input: { amqp }, commit_concurrency_limit: 4, concurrency: 2 });
  const sender = open(client);

  const slow = sender.request({ action: "wait" });
  for (let count = 0; count < 12; count++) await sender.request({ action: "fast" });
  release();
  expect((await slow).json()).toEqual({ action: "wait" });
});

it.each(["nats", "rabbitmq"] as const)("a reply that is too large for %s becomes an error reply", async (name) => {
  const { start, open } = setup();
  const { input, client } = links[name]();
  await start({ input, handler: () => new Message(Buffer.alloc(17 * 1024 * 1024)) });
  await expect(open(client).request("large")).rejects.toMatchObject({ code: INTERNAL.code });
});

describe("independent clients", () => {
  it("nats.js sees a service error, cannot forge one, and has its own understood", async () => {
    const { start, open } = setup();
    const [own, foreign] = [unique(), unique()];
    await start({ input: links.nats(own).input });
    const connection = await connect({ servers: NATS_URL });
    onTestFinished(() => connection.close());

    const failure = await connection.request(own, '{"action":"choose"}', { timeout: 60_000 });
    expect(ServiceError.toServiceError(failure)).toMatchObject({ code: 422, message: "größe X: sold out" });
    expect(failure.json()).toEqual({ error: CHOSEN.message, code: CHOSEN.code, retryable: false });

    const metadata = {
      "mqb.error": "X",
      "MQB.Error": "X",
      "Nats-Service-Error": "x",
      "Nats-Service-Error-Code": "500",
    };
    const forged = headers();
    for (const [name, value] of Object.entries(metadata)) forged.set(name, value);
    const echo = await connection.request(own, '{"action":"ok"}', { timeout: 60_000, headers: forged });
    expect(echo.headers?.keys().join()).not.toMatch(/error/i);
    await open(links.nats(own).client).request(jsonMessage({ action: "ok" }, { metadata }));

    const service = await connection.services.add({ name: foreign, version: "1.0.0" });
    service.addEndpoint(foreign, (_, request) => void request.respondError(Number(request.string()), "no"));
    await connection.flush();
    const sender = open(links.nats(foreign).client);
    await expect(sender.request("400")).rejects.toMatchObject({ code: "400", message: "no", retryable: false });
    await expect(sender.request("503")).rejects.toMatchObject({ code: "503", retryable: true });
  });

  it("an AMQP client gets the header, and its message without a reply address is retried", async () => {
    const { start, calls } = setup();
    const queue = unique();
    await start({ input: links.rabbitmq(queue).input });
    const connection = await new AMQPClient(AMQP_URL).connect();
    onTestFinished(() => connection.close());
    const channel = await connection.channel();
    const { name: replyTo } = await channel.queueDeclare("");
    const replies: unknown[] = [];
    await channel.basicConsume(replyTo, {}, ({ properties }) => void replies.push(properties));

    await channel.basicPublish("", queue, '{"action":"flaky"}', { headers: { reply_to: replyTo } });
    await eventually(() => calls.length === 2, "the retry");
    await channel.basicPublish("", queue, '{"action":"throw"}', { replyTo, correlationId: "7" });
    await eventually(() => replies.length > 0, "the reply");
    expect(replies).toMatchObject([{ correlationId: "7", headers: { "mqb.error": INTERNAL.code } }]);
  });

  it("kafkajs gets the header", async () => {
    const [topic, replyTopic] = [unique(), unique()];
    const kafka = new Kafka({ brokers: [KAFKA_URL], logLevel: logLevel.NOTHING });
    const admin = kafka.admin();
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    const consumer = kafka.consumer({ groupId: replyTopic, maxWaitTimeInMs: 100 });
    for (const client of [admin, producer, consumer]) {
      await client.connect();
      onTestFinished(() => client.disconnect());
    }
    await admin.createTopics({ topics: [{ topic }, { topic: replyTopic }], waitForLeaders: false });
    await producer.send({ topic, messages: [{ value: '{"action":"throw"}', headers: { reply_to: replyTopic } }] });
    await setup().start({ input: { kafka: { url: KAFKA_URL, topic, group_id: topic } } });

    const replies: KafkaMessage[] = [];
    await consumer.subscribe({ topic: replyTopic, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void replies.push(message) });
    await eventually(() => replies.length > 0, "the reply");
    expect(replies[0]?.headers).toEqual({ "mqb.error": Buffer.from(INTERNAL.code) });
  });

  it.each([
    ["response", "drop", [400, 400, 422, 500, 202]],
    ["response", "fail", [400, 400, 422, 500, 422]],
    ["null", "drop", [400, 400, 422, 500, 202]],
  ])("fetch gets the statuses of the output %s with on_error: %s", async (output, on_error, expected) => {
    const { input, client } = await links.http();
    await setup().start({ input, output: { [output]: {} }, on_error });

    const statuses: number[] = [];
    for (const body of ["{", "{}", '{"action":"choose"}', '{"action":"throw"}', '{"action":"permanent"}']) {
      const response = await fetch(client.http.url, { method: "POST", body });
      statuses.push(response.status);
      expect(await response.text()).not.toContain("private");
    }
    expect(statuses).toEqual(expected);
  });
});

describe("a failed request", () => {
  it("neither stops its route nor makes it unhealthy", async () => {
    const { start, open } = setup();
    const { input, client } = links.memory();
    const route = await start({ input, on_error: "fail" });
    const sender = open(client);

    for (let i = 0; i < 12; i++) await expect(sender.request("{")).rejects.toBeInstanceOf(ReplyError);
    expect(route.status()).toMatchObject({ state: "running", healthy: true });
  });

  it("is answered and kept by dead_letter", async () => {
    const { start, open, bridge, calls } = setup();
    const { input, client } = links.memory();
    const endpoint = { memory: { topic: "letters" } };
    await start({ input, dead_letter: endpoint });

    await expect(open(client).request({ action: "throw" })).rejects.toMatchObject(INTERNAL);
    await using letters = await openReceiver(bridge, endpoint);
    expect((await letters.receive())?.messages.map((letter) => letter.json())).toEqual([{ action: "throw" }]);
    expect(calls).toEqual(["throw"]);
  });

  it("is not a duplicate when it is sent again", async () => {
    const { start, open, calls } = setup();
    const { input, client } = links.memory();
    const deduplication = { store: "memory://keys", ttl_seconds: 600, replay_response: true };
    await start({ input: { ...input, middlewares: [{ deduplication }] } });
    const sender = open(client);
    const request = jsonMessage({ action: "flaky" });

    await expect(sender.request(request)).rejects.toMatchObject(INTERNAL);
    for (let i = 0; i < 2; i++) expect((await sender.request(request)).json()).toEqual({ action: "flaky" });
    expect(calls).toHaveLength(2);
  });

  it.each(["handler", "lookup", "request", "output"])(
    "fails a gateway's %s, without the service's text",
    async (step) => {
      const { start, open, calls } = setup();
      const [service, { input, client }] = [links.memory(), links.nats()];
      await start({ input: service.input });
      const downstream = open(service.client);

      if (step === "handler") await start({ input, handler: ({ payload }: Message) => downstream.request(payload) });
      if (step === "lookup")
        await start({
          input: { ...input, middlewares: [{ lookup: { from: service.client, into: "x" } }] },
          handler: undefined,
        });
      if (step === "request")
        await start({
          input,
          output: { request: { to: service.client, forward_to: { response: {} } } },
          handler: undefined,
        });
      if (step === "output") await start({ input, output: service.client, handler: undefined });

      const sender = open(client);
      await expect(sender.request({ action: "throw" })).rejects.toMatchObject(INTERNAL);
      await expect(sender.request({ action: "choose" })).rejects.toMatchObject({
        code: "MQB_REPLY_REJECTED",
        message: "the request was rejected",
      });
      expect(calls).toEqual(["throw", "choose"]);
    },
  );

  it("is retried by a route whose output only happens to reply", async () => {
    const { start, open } = setup();
    const [service, relay] = [await links.http(), links.memory()];
    await start({ input: service.input });
    await start({ input: relay.input, output: service.client, handler: undefined });

    expect((await open(relay.client).request({ action: "flaky" })).json()).toEqual({ action: "flaky" });
  });

  it("is answered when a programming error stops a route that cannot keep it", async () => {
    const { start, open } = setup();
    const { input, client } = links.nats();
    await start({ input, handler: () => new Map() });

    const error = await open(client)
      .request("")
      .catch((thrown: unknown) => thrown);
    expect(error).toMatchObject(INTERNAL);
    expect(kindOf(error, "permanent")).toBe("retryable");
  });
});

it("a message that only looks like a request is retried", async () => {
  const { start, open, calls } = setup();
  await start({ input: links.memory("events").input });

  const sender = open({ memory: { topic: "events" } });
  await sender.send(new Message('{"action":"flaky"}', { correlation_id: "1", reply_to: "elsewhere" }));
  await eventually(() => calls.length === 2, "the retry");
});

it("the recipe prints a reply and two errors", async () => {
  vi.stubEnv("NATS_URL", NATS_URL);
  using printed = vi.spyOn(console, "log").mockReturnValue();

  await import("./fixtures/request-reply.ts");
  expect(printed.mock.calls.flat()).toEqual([
    '{"reserved":2}',
    "OUT_OF_STOCK: only 3 items are left",
    "MQB_REPLY_INVALID_REQUEST: the request is invalid",
  ]);
});

import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { batchOf, Message, type Side, systemClock } from "@mqb/core/plugin";
import { FaultProxy, fakeContext } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { addressOf, caFile, login, main, numbers, publish, unique, wssUrl, wsUrl } from "./broker.ts";
import { testBridge } from "./routes.ts";

const endpoint = plugin.endpoints!["mqtt"]!;
const context = (side: Side) => fakeContext({ side, path: side, route: unique(), clock: systemClock });
const texts = (messages: readonly Message[]) => messages.map((message) => message.text());
/** No server listens on this port. */
const DOWN = "127.0.0.1:1";
const UP = `127.0.0.1:${addressOf(main).port}`;

async function send(config: object, payloads: readonly string[] = ["x"]) {
  const output = context("output");
  const sink = await endpoint.output!.open(schema.parse(config), output);
  const outcomes = await sink.send(batchOf(payloads.map((payload) => new Message(payload))), output.signal);
  await sink.close();
  return outcomes;
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe("WebSocket", () => {
  it.each([
    ["ws://", { url: wsUrl }],
    ["ws:// and MQTT 3.1.1", { url: wsUrl, protocol: "v3" }],
    ["wss:// with a query", { url: `${wssUrl}?token=a`, tls: { ca_file: caFile } }],
    ["a second host", { url: wsUrl.replace("//", `//${DOWN},`) }],
  ])("sends and receives over %s", async (_name, settings) => {
    const mqtt = { ...login, ...settings, topic: unique() };
    const { sink, start } = testBridge();
    await start(unique(), { input: { mqtt } });

    const payloads = [...numbers(300), "x".repeat(200_000)];
    expect(await send(mqtt, payloads)).toBeUndefined();
    await sink.collected(payloads.length);
    expect(texts(sink.messages)).toEqual(payloads);
  });

  it("rejects a certificate of an unknown authority", async () => {
    await expect(send({ ...login, url: wssUrl })).rejects.toMatchObject({ kind: "config" });
  });

  it.each([
    [403, "MQB_AUTH_FAILED"],
    [404, "MQB_CONNECT_FAILED"],
  ])("sends the path and query, and reports the status %i without them", async (status, code) => {
    const paths: unknown[] = [];
    const server = createHttpServer((request, response) => {
      paths.push(request.url);
      response.writeHead(status).end();
    });
    const error = await send({ url: `ws://${await listen(server)}/a/b?sig=s3%2Fcret` }).catch((cause: Error) => cause);
    expect(paths).toEqual(["/a/b?sig=s3%2Fcret"]);
    expect(error).toMatchObject({ code, message: expect.not.stringContaining("cret") });
  });
});

describe("several hosts", () => {
  it("skips a host that does not respond", async () => {
    const silent = await listen(createServer((socket) => socket.on("error", () => {}).resume()));
    expect(await send({ ...login, url: `mqtt://${silent},${UP}` })).toBeUndefined();
  });

  it("reports a wrong password rather than a host that is down", async () => {
    const config = { ...login, password: "wrong", url: `mqtt://${DOWN},${UP}` };
    await expect(send(config)).rejects.toMatchObject({ code: "MQB_AUTH_FAILED" });
  });

  it("resumes its session on the next host", async () => {
    const topic = unique();
    const proxy = await FaultProxy.to(addressOf(main));
    const { sink, log, start } = testBridge();
    await start(unique(), {
      input: { mqtt: { ...login, url: `mqtt://127.0.0.1:${proxy.address.port},${UP}`, topic } },
    });

    await proxy[Symbol.asyncDispose]();
    await publish(topic, numbers(20));
    await sink.collected(20);
    expect(texts(sink.messages)).toEqual(numbers(20));
    expect(log.text()).toContain(`using ${UP}`);
  });
});

describe("minimal permissions", () => {
  const reader = { ...main, username: "reader" };
  const writer = { ...main, username: "writer" };

  it.each([
    ["a subscription", "", "v5"],
    ["a subscription", "", "v3"],
    ["a shared subscription", "$share/g/", "v5"],
  ])("suffice for %s (%s%s) and an output", async (_name, prefix, protocol) => {
    const [from, to] = [`restricted/${unique()}`, `restricted/${unique()}`];
    const { sink, log, start } = testBridge();
    await start(unique(), { input: { mqtt: { ...reader, protocol, topic: to } } });
    const route = await start(unique(), {
      input: { mqtt: { ...reader, protocol, topic: prefix + from, ...(prefix && { keep_subscription: false }) } },
      output: { mqtt: { ...writer, protocol, topic: to } },
    });

    expect(await send({ ...writer, protocol, topic: from }, numbers(10))).toBeUndefined();
    await sink.collected(10);
    await route.stop();
    expect(texts(sink.messages)).toEqual(numbers(10));
    expect(log.text()).not.toContain("cannot");
  });

  it("suffice for a drain and for doctor", async () => {
    const mqtt = { ...reader, topic: `restricted/${unique()}`, client_id: unique() };
    await endpoint.pin!(schema.parse(mqtt), context("input"));
    await publish(mqtt.topic, numbers(10));
    const { sink, start } = testBridge();
    await (await start("r", { input: { mqtt }, exit_on_empty: true, drain_end: "backlog" })).done;
    expect(texts(sink.messages)).toEqual(numbers(10));

    expect(await endpoint.commands!.probe!(schema.parse(mqtt), context("input"))).toMatchObject([{ ok: true }]);
    expect(await endpoint.commands!.probe!(schema.parse(writer), context("output"))).toMatchObject([{ ok: true }]);
  });

  it.each([1, 2])("fails a denied publication with QoS %i", async (qos) => {
    const outcomes = await send({ ...reader, qos, topic: `restricted/${unique()}` });
    expect(outcomes).toMatchObject([{ error: { code: "MQB_PERMISSION_DENIED" } }]);
  });
});

it.each([1, 2] as const)("repeats no message that was acked just before a close, with QoS %i", async (qos) => {
  const topic = unique();
  const config = schema.parse({ ...main, topic, qos, client_id: unique(), max_inflight: 200 });
  const input = context("input");
  await (await endpoint.input!.open(config, input)).close();
  const payloads = numbers(900);
  await publish(topic, payloads, qos);

  const received: string[] = [];
  while (received.length < payloads.length) {
    const source = await endpoint.input!.open(config, input);
    const delivery = await source.receive(100, input.signal);
    received.push(...texts([...delivery.batch]));
    await delivery.commit();
    await source.close();
  }
  expect(received).toEqual(payloads);
});

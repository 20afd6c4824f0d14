import { batchOf, Message, systemClock } from "@mqb/core/plugin";
import { eventually, FaultProxy, fakeContext, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import {
  addressOf,
  caFile,
  freshTopic,
  login,
  main,
  mosquitto,
  numbers,
  peer,
  publish,
  tlsUrl,
  unique,
} from "./broker.ts";
import { testBridge } from "./routes.ts";

const endpoint = plugin.endpoints!["mqtt"]!;
const context = (side: "input" | "output") => fakeContext({ side, path: side, route: unique(), clock: systemClock });
const texts = (messages: readonly Message[]) => messages.map((message) => message.text());

async function send(config: object, ...messages: Message[]) {
  const output = context("output");
  const sink = await endpoint.output!.open(schema.parse(config), output);
  const outcomes = await sink.send(batchOf(messages), output.signal);
  await sink.close();
  return { outcomes, log: output.log.text() };
}

it("copies the topic, retain flag and MQTT 5 properties between Mosquitto's own clients", async () => {
  const [from, to] = [unique(), unique()];
  const property = (...args: string[]) => ["-D", "publish", ...args];
  const properties = [
    property("content-type", "text/plain"),
    property("payload-format-indicator", "1"),
    property("message-expiry-interval", "600"),
    property("response-topic", "replies/1"),
    property("correlation-data", "c1"),
    property("user-property", "r", "1"),
    property("user-property", "r", "2"),
    property("user-property", "reply_to", "elsewhere"),
  ];
  await mosquitto("pub", "-t", `${from}/a/b`, "-m", "grüße", "-q", "1", "-r", ...properties.flat());
  const route = await testBridge().start(unique(), {
    input: { mqtt: { ...main, topic: `${from}/#` } },
    output: { mqtt: { ...main, topic: `${to}/\${metadata:mqb.src.mqtt_topic}`, retain: "preserve" } },
  });
  await eventually(() => route.status().accounting.delivered === 1, "the copy");
  const line = await mosquitto("sub", "-t", `${to}/#`, "-C", "1", "-F", "%t|%p|%r|%C|%F|%R|%D|%E|%P");
  const [expiry, user, ...fields] = [...line.trim().split("|").slice(-2), ...line.split("|").slice(0, -2)];
  expect(fields).toEqual([`${to}/${from}/a/b`, "grüße", "1", "text/plain", "1", "replies/1", "c1"]);
  expect(Number(expiry)).toBeGreaterThan(0);
  expect(user).toMatch(
    /^r:1 r:2 reply_to:elsewhere correlation_id:c1 mq_bridge.message_id:[0-9a-f]{32} mqb.mqtt.hops:\S+$/,
  );
});

it("replies with the request's binary correlation data, and continues after an invalid response topic", async () => {
  const [topic, responseTopic] = [unique(), unique()];
  const { log, start } = testBridge();
  await start(topic, { input: { mqtt: main }, output: { response: {} } });
  const client = await peer(main);
  onTestFinished(() => client.endAsync());
  await client.subscribeAsync(responseTopic, { qos: 1 });
  const replied = new Promise((resolve) => client.on("message", (...args) => resolve(args[2].properties)));
  const correlationData = Buffer.from([0, 255, 254]);
  await client.publishAsync(topic, "a", { qos: 1, properties: { userProperties: { reply_to: "a/#" } } });
  await client.publishAsync(topic, "b", { qos: 1, properties: { responseTopic, correlationData } });
  expect(await replied).toMatchObject({ correlationData });
  expect(log.text()).toContain("cannot send the reply");
});

it("carries metadata with characters that MQTT forbids", async () => {
  const topic = unique();
  const { sink, start } = testBridge();
  await start(unique(), { input: { mqtt: { ...main, topic } } });
  const metadata = { trace: "Error\n\tat é\u0000\u0085\uffff", "a\nb": "c", "mqb.packed_metadata": "[]", plain: "x" };
  const { outcomes } = await send({ ...main, topic }, new Message("a", new Map(Object.entries(metadata))));
  expect(outcomes).toBeUndefined();
  await sink.collected(1);
  expect(Object.fromEntries(sink.messages[0]!.metadata)).toMatchObject(metadata);
});

it("exports the actual topic with source_metadata", async () => {
  const topic = unique();
  const { sink, start } = testBridge();
  await start(unique(), { input: { mqtt: { ...main, topic: `${topic}/+`, source_metadata: true } } });
  await publish(`${topic}/x`, ["a"]);
  await sink.collected(1);
  expect(sink.messages[0]!.metadata.get("mqb.mqtt.topic")).toBe(`${topic}/x`);
});

it("divides messages among the members of a shared subscription", async () => {
  const topic = unique();
  const members = [testBridge(), testBridge()];
  for (const { start } of members)
    await start("r", {
      input: { mqtt: { ...main, topic: `$share/g/${topic}`, client_id: unique(), keep_subscription: false } },
    });
  await publish(topic, numbers(20));
  const all = () => members.flatMap(({ sink }) => texts(sink.messages));
  await eventually(() => all().length >= 20, "all messages");
  expect(all().sort()).toEqual(numbers(20).sort());
  for (const { sink } of members) expect(sink.messages).not.toHaveLength(0);
});

it.each([
  ["v5", 1],
  ["v5", 2],
  ["v3", 1],
  ["v3", 2],
] as const)("%s, QoS %i: a new process receives what a dead one had not written", async (protocol, qos) => {
  const target = await freshTopic(main, { protocol, qos });
  await publish(target.topic, numbers(250), qos);
  await using proxy = await FaultProxy.to(addressOf(main));
  const dead = await endpoint.input!.open(schema.parse(target.via!(proxy.address).input), context("input"));
  const { signal } = new AbortController();
  for (let count = 0; count < 50; ) count += (await dead.receive(50, signal)).batch.length;
  proxy.disconnect();
  await dead.close();

  const { sink, start } = testBridge();
  await start("r", { input: { mqtt: { ...target.input, max_inflight: 10 } } });
  await sink.collected(250);
  expect(texts(sink.messages)).toEqual(numbers(250));
});

it("queues messages after pin, and warns about the subscription of an earlier configuration", async () => {
  const [topic, client_id] = [unique(), unique()];
  await endpoint.pin!(schema.parse({ ...main, topic, client_id }), context("input"));
  await publish(topic, ["queued"]);
  const { sink, log, start } = testBridge();
  await start("r", { input: { mqtt: { ...main, topic: unique(), client_id } } });
  await sink.collected(1);
  expect(log.text()).toContain("has an earlier subscription");
});

it("warns when the broker has no subscriber for a message", async () => {
  const { outcomes, log } = await send({ ...main, topic: unique() }, new Message("a"), new Message("b"));
  expect(outcomes).toBeUndefined();
  expect(log.match(/has no subscribers/g)).toHaveLength(1);
});

it.each([
  [{}, "connection"],
  [{ retain: true, payload: "" }, undefined],
  [{ require_subscriber: false }, undefined],
  [{ topic: `${unique()}/\${payload:id}` }, "permanent"],
])("a drain to a topic without subscribers and with %j fails with the kind %s", async (options, kind) => {
  const output = fakeContext({ side: "output", route: unique(), clock: systemClock, drain: {} });
  const sink = await endpoint.output!.open(schema.parse({ ...main, topic: unique(), ...options }), output);
  onTestFinished(() => sink.close());
  const outcomes = await sink.send(batchOf([new Message('{"id":1}')]), output.signal);
  expect(outcomes).toEqual(kind && [expect.objectContaining({ error: expect.objectContaining({ kind }) })]);
});

it("a drain counts a session that the broker has lost since the previous run", async () => {
  await using dir = await TempDir.create();
  const name = unique().replace(/\W/g, "-");
  const mqtt = { ...main, topic: unique(), client_id: `mqb-route-${name}` };
  const drain = async () => (await testBridge(dir.path).start(name, { input: { mqtt }, exit_on_empty: true })).done;
  expect([(await drain()).drops, (await drain()).drops]).toEqual([[], []]);

  await mosquitto("pub", "-i", mqtt.client_id, "-t", unique(), "-m", "a clean session replaces the route's");
  expect([(await drain()).drops, (await drain()).drops]).toMatchObject([[{ code: "MQB_MESSAGES_LOST" }], []]);
});

it("MQTT 3.1.1 does not alter payloads that resemble the envelope", async () => {
  const target = await freshTopic(main, { protocol: "v3" });
  const id = "0190aaaa-0000-7000-8000-000000000001";
  const [foreign, nested] = [`{"message_id":"${id}","payload":"x","n":1}`, `{"message_id":"${id}","payload":"x"}`];
  await publish(target.topic, [foreign]);
  await send(target.output, new Message(nested));
  const { sink, start } = testBridge();
  await start("r", { input: { mqtt: target.input } });
  await sink.collected(2);
  expect(texts(sink.messages)).toEqual([foreign, nested]);
});

describe("security", () => {
  const message = new Message("x");

  it.each([
    ["mqtts://", { url: tlsUrl, tls: { ca_file: caFile } }],
    ["tls.required", { url: tlsUrl.replace("mqtts", "tcp"), tls: { required: true, ca_file: caFile } }],
    ["accept_invalid_certs", { url: tlsUrl, tls: { accept_invalid_certs: true } }],
  ])("connects with %s", async (_name, config) => {
    expect((await send({ ...login, ...config }, message)).outcomes).toBeUndefined();
  });

  it("rejects a certificate of an unknown authority", async () => {
    await expect(send({ ...login, url: tlsUrl }, message)).rejects.toMatchObject({ kind: "config" });
  });

  it("accepts credentials in the URL", async () => {
    const url = main.url.replace("//", `//${login.username}:${login.password}@`);
    expect((await send({ url }, message)).outcomes).toBeUndefined();
  });

  it.each(["v5", "v3"])("%s: doctor reports a wrong password", async (protocol) => {
    const results = await endpoint.commands!.probe!(
      schema.parse({ ...main, protocol, password: "wrong" }),
      context("output"),
    );
    expect(results).toMatchObject([{ check: "credentials", ok: false }]);
  });
});

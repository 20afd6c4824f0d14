import { randomUUID } from "node:crypto";
import { batchOf, codeOf, kindOf, Message, NACK, type Side, systemClock } from "@mqb/core/plugin";
import { eventually, fakeContext, messages } from "@mqb/testkit";
import type { Packet } from "mqtt-packet";
import { describe, expect, it, onTestFinished } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { filterPattern, filterProblem } from "../src/topic.ts";
import { fakeBroker } from "./fake-broker.ts";
import { testBridge } from "./routes.ts";
import vectors from "./vectors.json" with { type: "json" };

const endpoint = plugin.endpoints!["mqtt"]!;
const { signal } = new AbortController();
const contextOf = (side: Side, route: string) => fakeContext({ side, path: side, route, clock: systemClock });
const publish = { cmd: "publish", topic: "r", payload: "x", dup: false, retain: false } as const;

async function openSink(config: object, route = "r") {
  const sink = await endpoint.output!.open(schema.parse(config), contextOf("output", route));
  onTestFinished(() => sink.close());
  return sink;
}

async function openSource(config: object, route = "r") {
  const source = await endpoint.input!.open(schema.parse(config), contextOf("input", route));
  onTestFinished(() => source.close());
  return source;
}

describe("sink", () => {
  it.each([
    [0x87, "t", "MQB_PERMISSION_DENIED", "connection"],
    [0x80, "t", "MQB_UNAVAILABLE", "connection"],
    [0x90, "t", "MQB_UNAVAILABLE", "connection"],
    [0x90, "t/${metadata:n}", "MQB_REJECTED", "permanent"],
    [0x97, "t", "MQB_THROTTLED", "retryable"],
    [0x99, "t", "MQB_REJECTED", "permanent"],
  ])("classifies PUBACK reason code %i for topic %s as %s", async (reasonCode, topic, code, kind) => {
    const { url } = await fakeBroker(({ cmd, messageId }) =>
      cmd === "publish" ? { cmd: "puback", messageId: messageId!, reasonCode } : undefined,
    );
    const outcomes = await (await openSink({ url, topic })).send(batchOf(messages(1, { metadata: true })), signal);
    const { error } = outcomes![0] as { error: unknown };
    expect([codeOf(error), kindOf(error, "config")]).toEqual([code, kind]);
  });

  it("does not exceed the broker's receive maximum", async () => {
    const connack: Packet = { cmd: "connack", sessionPresent: false, reasonCode: 0, properties: { receiveMaximum: 2 } };
    const broker = await fakeBroker(({ cmd }) => (cmd === "connect" ? connack : undefined));
    const sink = await openSink({ url: broker.url, qos: 2 });
    const sending = sink.send(batchOf(messages(5)), signal);
    await eventually(() => broker.received("publish").length >= 2, "two messages");
    broker.send({ cmd: "pubrec", messageId: broker.received("publish")[0]!.messageId!, reasonCode: 0 });
    await eventually(() => broker.received("pubrel").length === 1, "PUBREL");
    expect(broker.received("publish")).toHaveLength(2);
    broker.sockets[0]!.destroy();
    expect((await sending)!.map(({ type }) => type)).toEqual(Array(5).fill("failed"));
  });

  it.each(["a/#", "$SYS/broker", "", "a\u0000"])("rejects a message that selects the topic %j", async (to) => {
    const sink = await openSink({ url: (await fakeBroker()).url, topic: "${metadata:to}" });
    const outcomes = await sink.send(batchOf([new Message("x", new Map([["to", to]]))]), signal);
    expect(outcomes).toMatchObject([{ error: { code: "MQB_REJECTED" } }]);
  });
});

describe("source", () => {
  it("acknowledges in order of receipt, also after a nack", async () => {
    const broker = await fakeBroker();
    const source = await openSource({ url: broker.url });
    for (const messageId of [1, 2]) broker.send({ ...publish, qos: 1, messageId });
    const [first, second] = [await source.receive(1, signal), await source.receive(1, signal)];
    await first.commit([NACK]);
    await second.commit();
    await (await source.receive(1, signal)).commit();
    await eventually(() => broker.received("puback").length === 2, "both acks");
    expect(broker.received("puback").map(({ messageId }) => messageId)).toEqual([1, 2]);
  });

  it.each([
    { delayed_ack: true, delayMs: 0 },
    { delayed_ack: false, delayMs: 1000 },
  ])("completes its QoS 2 exchanges before it disconnects: %j", async ({ delayed_ack, delayMs }) => {
    const sent: string[] = [];
    const broker = await fakeBroker(({ cmd, messageId }) => {
      sent.push(cmd);
      if (cmd === "pubrec")
        setTimeout(() => broker.send({ cmd: "pubrel", messageId: messageId!, reasonCode: 0 }), delayMs);
      return undefined;
    });
    const source = await openSource({ url: broker.url, qos: 2, delayed_ack });
    broker.send({ ...publish, qos: 2, messageId: 1 });

    await (await source.receive(1, signal)).commit();
    await source.close();
    expect(sent.slice(-3)).toEqual(["pubrec", "pubcomp", "disconnect"]);
  });

  it("acknowledges on receipt with delayed_ack", async () => {
    const broker = await fakeBroker();
    await openSource({ url: broker.url, delayed_ack: true });
    broker.send({ ...publish, qos: 1, messageId: 1 });
    await eventually(() => broker.received("puback").length === 1, "the ack");
  });

  it.each([
    [0x87, "MQB_PERMISSION_DENIED"],
    [0x00, "MQB_INVALID_CONFIG"],
  ])("fails to open after SUBACK code %i", async (granted, code) => {
    const { url } = await fakeBroker(({ cmd, messageId }) =>
      cmd === "subscribe" ? { cmd: "suback", messageId: messageId!, granted: [granted] } : undefined,
    );
    await expect(openSource({ url })).rejects.toMatchObject({ code });
  });

  it("stops reading QoS 0 messages when its buffer is full, and stays connected meanwhile", async () => {
    const broker = await fakeBroker();
    const source = await openSource({ url: broker.url, qos: 0, queue_capacity: 10, keep_alive_seconds: 1 });
    for (let n = 0; n < 500; n++) broker.send({ ...publish, qos: 0 });
    // The response to the first ping is behind the unread messages.
    await eventually(() => broker.received("pingreq").length >= 2, "a second ping", 30_000);
    let total = (await source.receive(1000, signal)).batch.length;
    expect(total).toBe(10);
    while (total < 500) total += (await source.receive(1000, signal)).batch.length;
  });
});

describe("sessions", () => {
  const clientIds = (broker: Awaited<ReturnType<typeof fakeBroker>>) =>
    broker.received("connect").map(({ clientId }) => clientId);

  it("gives the endpoints of one route different default client ids", async () => {
    const broker = await fakeBroker();
    const mqtt = { url: broker.url };
    const output = { mqtt, middlewares: [{ dlq: { endpoint: { fanout: [{ mqtt }, { mqtt }] } } }] };
    await testBridge().start("my_route", { input: { mqtt }, output });
    expect(new Set(clientIds(broker)).size).toBe(4);
    expect(clientIds(broker)).toEqual(
      expect.arrayContaining(["mq-bridge-my-route", expect.stringMatching(/^mq-bridge-my-route-out-[0-9a-f]{12}$/)]),
    );
  });

  it("gives each replica's output its own id, and leaves no session behind", async () => {
    const broker = await fakeBroker();
    await openSink({ url: broker.url });
    await openSink({ url: broker.url });
    expect(new Set(clientIds(broker)).size).toBe(2);
    expect(broker.received("connect")).toMatchObject(
      Array(2).fill({ clean: true, properties: { sessionExpiryInterval: 0 } }),
    );
  });

  it.runIf(process.platform === "linux")(
    "gives the replicas of a short route their own sessions, which expire",
    async () => {
      const broker = await fakeBroker();
      const config = endpoint.commands!.resume!({ url: broker.url, topic: `$share/g/${randomUUID()}` }, "mqb-route-r");
      await openSource(config);
      await openSource(config);
      // Each also connects with the route's own id, to unsubscribe the session of a drain.
      const ids = clientIds(broker);
      expect([ids[1], ids[3]]).toEqual(["mqb-route-r", "mqb-route-r"]);
      expect(ids[0]).not.toBe(ids[2]);
      const [first, , second] = broker.received("connect");
      expect([first, second]).toMatchObject(
        Array(2).fill({ clean: false, properties: { sessionExpiryInterval: 3600 } }),
      );
    },
  );

  it("gives an input a session that does not expire", async () => {
    const broker = await fakeBroker();
    await openSource({ url: broker.url, topic: "t" });
    expect(broker.received("connect")).toMatchObject([{ properties: { sessionExpiryInterval: 0xffff_ffff } }]);
  });

  it("warns if the broker does not let a replica leave", async () => {
    const broker = await fakeBroker(({ cmd, messageId }) =>
      cmd === "unsubscribe" ? { cmd: "unsuback", messageId: messageId!, granted: [0x87] } : undefined,
    );
    const { log, start } = testBridge();
    const route = await start("r", {
      input: { mqtt: { url: broker.url, topic: "$share/g/t", client_id: "a", keep_subscription: false } },
    });
    await route.stop();
    expect(log.text()).toMatch(/cannot leave .* start a replica with the client id "a"/);
  });

  it("gives mqb copy one session per filter and none for an output", async () => {
    const broker = await fakeBroker();
    for (const topic of ["a", "a", "b"]) await openSource({ url: broker.url, topic }, "copy");
    for (const topic of ["a", "a"]) await openSink({ url: broker.url, topic }, "copy");
    expect(clientIds(broker)[0]).toBe(clientIds(broker)[1]);
    expect(new Set(clientIds(broker)).size).toBe(4);
    expect(broker.received("connect").map(({ clean }) => clean)).toEqual([false, false, false, true, true]);
  });

  it("probes without taking over the route's session", async () => {
    const broker = await fakeBroker();
    await endpoint.commands!.probe!(schema.parse({ url: broker.url, client_id: "live" }), contextOf("input", "r"));
    expect(clientIds(broker)).toEqual([expect.stringMatching(/^mq-bridge-[0-9a-f-]{36}$/)]);
  });

  it.each(vectors.filter(({ name }) => /^(485|489|490|493|535)/.test(name)))("connects as in $name", async (vector) => {
    const broker = await fakeBroker();
    const { input, output } = vector.route as Record<Side, { mqtt?: object }>;
    await (input.mqtt ? openSource : openSink)({ ...(input.mqtt ?? output.mqtt), url: broker.url });
    const expected = vector.connect!;
    const properties = new Map(("properties" in expected ? expected.properties : []) as [string, number][]);
    const [actual] = broker.received("connect");
    expect(actual).toMatchObject({
      protocolVersion: expected.level,
      clean: expected.clean_start,
      keepalive: expected.keep_alive,
      ...(!expected.clean_start && { clientId: expected.client_id }),
    });
    expect(actual!.properties?.receiveMaximum).toBe(properties.get("receive_max"));
    expect(actual!.properties?.sessionExpiryInterval ?? 0).toBe(properties.get("session_expiry") ?? 0);
  });
});

describe("topic filters", () => {
  it.each([
    ["#", "a/b", true],
    ["a/#", "a", true],
    ["a/#", "ab", false],
    ["a/+/c", "a/b/c", true],
    ["a/+", "a/b/c", false],
    ["a.b", "axb", false],
    ["$share/g/a/+", "a/b", true],
  ])("%s matches %s: %s", (filter, topic, matches) => {
    expect(filterProblem(filter)).toBeUndefined();
    expect(filterPattern(filter).test(topic)).toBe(matches);
  });

  it.each(["", "a#", "a/#/b", "a+/b", "$share/g", "$share/+/a", "$share/g/"])("rejects %j", (filter) => {
    expect(filterProblem(filter)).toBeDefined();
  });
});

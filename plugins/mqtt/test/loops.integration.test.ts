import type { Route } from "@mqb/core";
import { eventually } from "@mqb/testkit";
import type { IClientPublishOptions, IPublishPacket } from "mqtt";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { peer, startBroker, unique } from "./broker.ts";
import { testBridge } from "./routes.ts";

const brokers = await Promise.all([startBroker(), startBroker(), startBroker()]);
afterAll(() => {
  for (const broker of brokers) broker.stop();
});
const [A, B, C] = brokers.map(({ url }) => url) as [string, string, string];

/** A plain client that records everything below `root`. */
async function watch(url: string, root: string) {
  const client = await peer({ url });
  onTestFinished(() => client.endAsync(true));
  const packets: IPublishPacket[] = [];
  client.on("message", (_topic, _payload, packet) => packets.push(packet));
  await client.subscribeAsync(`${root}/#`, { qos: 1 });
  return {
    packets,
    texts: () => packets.map(({ payload }) => `${payload}`).sort(),
    publish: (text: string, options: IClientPublishOptions = {}, level = "x") =>
      client.publishAsync(`${root}/${level}`, text, { qos: 1, ...options }),
  };
}

function mirror(from: string, to: string, root: string, input: object = {}, output: object = input) {
  return {
    input: { mqtt: { url: from, topic: `${root}/#`, ...input } },
    output: { mqtt: { url: to, topic: "#", retain: "preserve", ...output } },
  };
}

/** Resolves when the routes have filtered `count` echoes, after which they publish nothing more. */
function echoes(routes: readonly Route[], count: number): Promise<unknown> {
  const total = () => routes.reduce((sum, route) => sum + route.status().accounting.filtered, 0);
  return eventually(() => total() === count, `${count} filtered echoes`);
}

const [v5, v3] = [{ protocol: "v5" }, { protocol: "v3" }];

describe.each([
  { name: "MQTT 5 in one process", input: v5, output: v5, isShared: true },
  { name: "MQTT 5 in separate bridges", input: v5, output: v5, isShared: false },
  { name: "MQTT 5 with format raw", input: v5, output: { format: "raw" }, isShared: false },
  { name: "MQTT 3.1.1 in one process", input: v3, output: v3, isShared: true },
  { name: "from MQTT 3.1.1 to 5 in one process", input: v3, output: v5, isShared: true },
  { name: "from MQTT 5 to 3.1.1 in one process", input: v5, output: v3, isShared: true },
])("$name", ({ input, output, isShared }) => {
  it.each([
    ["a two-way bridge", [A, B]],
    ["a ring of three", [A, B, C]],
  ])("%s delivers each message once, including identical ones", async (_name, ring) => {
    const root = unique();
    const shared = testBridge();
    const routes = await Promise.all(
      ring.map((from, i) => {
        const to = ring[(i + 1) % ring.length]!.replace("127.0.0.1", "localhost");
        return (isShared ? shared : testBridge()).start(unique(), mirror(from, to, root, input, output));
      }),
    );
    const clients = await Promise.all(ring.map((url) => watch(url, root)));
    await Promise.all(clients.flatMap((client, i) => ["on", "on", `from ${i}`].map((text) => client.publish(text))));
    const expected = ring.flatMap((_, i) => ["on", "on", `from ${i}`]).sort();
    await echoes(routes, expected.length);
    for (const client of clients) {
      await eventually(() => client.packets.length >= expected.length, "all messages");
      expect(client.texts()).toEqual(expected);
    }
  });

  it("passes a chain that returns to the first broker on another topic", async () => {
    const [root, other] = [unique(), unique()];
    const { start } = testBridge();
    await start(unique(), mirror(A, B, root, input, output));
    await start(unique(), mirror(B, C, root, input, output));
    await start(unique(), mirror(C, A, root, input, { ...output, topic: `${other}/first/#` }));
    await start(unique(), mirror(A, A, `${other}/first`, input, { ...output, topic: `${other}/second/#` }));
    const end = await watch(A, `${other}/second`);
    const sender = await watch(A, root);
    for (const text of ["on", "on"]) await sender.publish(text);
    await eventually(() => end.packets.length === 2, "both messages");
    expect(end.packets.map(({ topic }) => topic)).toEqual([`${other}/second/x`, `${other}/second/x`]);
  });
});

it("forwards a message with a trail that its sender copied or invented", async () => {
  const root = unique();
  const routes = [
    await testBridge().start(unique(), mirror(A, B, root)),
    await testBridge().start(unique(), mirror(B, A, root)),
  ];
  const [a, b] = [await watch(A, root), await watch(B, root)];
  await a.publish("original");
  await eventually(() => b.packets.length === 1, "the copy");
  const userProperties = b.packets[0]!.properties!.userProperties!;
  const trail = String(userProperties["mqb.mqtt.hops"]);
  await b.publish("other payload", { properties: { userProperties } });
  await b.publish("original", { properties: { userProperties } }, "other-topic");
  await b.publish("original", { properties: { userProperties: { "mqb.src.mqtt_hops": trail } } });
  await b.publish("invented", { properties: { userProperties: { "mqb.mqtt.hops": `1${",x".repeat(1000)}` } } });
  await echoes(routes, 5);
  await eventually(() => a.packets.length === 5, "all messages");
  expect(a.texts()).toEqual(["invented", "original", "original", "original", "other payload"]);
});

it("stops after one echo and names the remedy if the routes identify a broker differently", async () => {
  const root = unique();
  const id = (broker_id: string) => ({ broker_id });
  const first = testBridge();
  const routes = [
    await first.start(unique(), mirror(A, B, root, id("a1"), id("b1"))),
    await testBridge().start(unique(), mirror(B, A, root, id("b2"), id("a2"))),
  ];
  await (await watch(A, root)).publish("on");
  await echoes(routes, 1);
  // The broker can deliver the echo before it acknowledges it to its publisher.
  await expect.poll(() => routes.map((route) => route.status().accounting.delivered)).toEqual([1, 1]);
  expect(first.log.text()).toContain("set the same broker_id");
});

it("restores retained messages to the broker that they came from", async () => {
  const root = unique();
  const drain = { exit_on_empty: true, drain_end: "backlog" };
  const a = await watch(A, root);
  await a.publish("state", { retain: true });
  await (await testBridge().start(unique(), { ...mirror(A, B, root), ...drain })).done;
  await a.publish("", { retain: true });
  await (await testBridge().start(unique(), { ...mirror(B, A, root), ...drain })).done;
  const restored = await watch(A, root);
  await eventually(() => restored.texts().includes("state"), "the retained message");
});

it("lets a message return with prevent_loops: false", async () => {
  const root = unique();
  await testBridge().start(unique(), mirror(A, B, root));
  await testBridge().start(unique(), mirror(B, A, root, {}, { prevent_loops: false }));
  const a = await watch(A, root);
  await a.publish("on");
  await eventually(() => a.packets.length > 2, "the echoes");
});

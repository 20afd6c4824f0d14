import type { Route, StopOptions } from "@mqb/core";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { main, numbers, peer, publish, unique } from "./broker.ts";
import { testBridge } from "./routes.ts";

/** The grace period only detects a hang. */
const GRACEFUL: StopOptions = { graceMs: 60_000 };

async function replica(topic: string, settings: object = {}, options: object = {}) {
  // Default client ids contain the name, and must not collide with those of other tests.
  const name = topic.replace(/\W/g, "-");
  const { sink, log, start } = testBridge();
  const choice = "exit_on_empty" in options ? {} : { keep_subscription: false };
  const mqtt = { ...main, topic: `$share/g/${topic}`, ...choice, ...settings };
  const route = await start(name, { input: { mqtt }, ...options });
  return { route, sink, log, texts: () => sink.messages.map((message) => message.text()) };
}

function clientIdOf(route: Route): unknown {
  return route.status().input?.details?.["client_id"];
}

describe.each([
  ["MQTT 5", { protocol: "v5" }],
  ["MQTT 5 with QoS 2", { protocol: "v5", qos: 2 }],
  ["MQTT 3.1.1", { protocol: "v3" }],
  ["a clean session", { clean_session: true }],
])("%s", (_name, settings) => {
  it("a replica that stops delivers its whole queue, and the other one gets all later messages", async () => {
    const topic = unique();
    const staying = await replica(topic, { ...settings, client_id: unique() });
    const leaving = await replica(topic, { ...settings, client_id: unique(), max_inflight: 10 });

    // The share of the paused replica exceeds its window, so most of it is queued at the broker.
    leaving.route.pause();
    await publish(topic, numbers(400), 2);
    leaving.route.resume();
    await leaving.route.stop(GRACEFUL);
    expect(leaving.texts()).toHaveLength(200);

    await publish(topic, numbers(100, 400), 2);
    await staying.sink.collected(300);
    expect([...leaving.texts(), ...staying.texts()].sort()).toEqual(numbers(500).sort());
    expect(leaving.log.text()).not.toContain("at least");
  });
});

it("loses nothing if a replica stops under live traffic", async () => {
  const topic = unique();
  const staying = await replica(topic, { client_id: unique() });
  const leaving = await replica(topic, { client_id: unique() });

  const client = await peer(main);
  let count = 0;
  const publishing = (async () => {
    while (leaving.route.status().state !== "stopped") await client.publishAsync(topic, `${count++}`, { qos: 1 });
    await client.endAsync();
  })();
  await leaving.sink.collected(50);
  await leaving.route.stop(GRACEFUL);
  await publishing;

  await staying.sink.collected(count - leaving.texts().length);
  expect([...leaving.texts(), ...staying.texts()].sort()).toEqual(numbers(count).sort());
});

it("leaves and reports its remaining messages if it cannot deliver them", async () => {
  const [topic, client_id] = [unique(), unique()];
  const staying = await replica(topic, { client_id: unique() });
  const leaving = await replica(topic, { client_id, max_inflight: 5 });
  leaving.route.pause();
  await publish(topic, numbers(40));
  await leaving.route.stop(GRACEFUL);
  expect(leaving.log.text()).toMatch(new RegExp(`start a replica with the client id "${client_id}"`));

  await publish(topic, numbers(20, 40));
  await staying.sink.collected(40);
  const returned = await replica(topic, { client_id });
  await returned.sink.collected(20 - leaving.texts().length);
  expect([...leaving.texts(), ...staying.texts(), ...returned.texts()].sort()).toEqual(numbers(60).sort());
});

describe("the only replica", () => {
  const stop = (route: Route) => route.stop(GRACEFUL);
  const reload = (route: Route) => route.stop({ ...GRACEFUL, nextInput: route.plan.input });

  it.each([
    ["keep_subscription", { keep_subscription: true }, {}, stop],
    ["a reload", {}, {}, reload],
    ["a drain", {}, { exit_on_empty: true }, (route: Route) => route.done],
  ])("keeps its subscription with %s", async (_name, settings, options, end) => {
    const [topic, client_id] = [unique(), unique()];
    await end((await replica(topic, { ...settings, client_id }, options)).route);
    await publish(topic, numbers(20));

    const returned = await replica(topic, { client_id });
    await returned.sink.collected(20);
    expect(returned.texts()).toEqual(numbers(20));
  });

  it("leaves at a reload that changes its client id", async () => {
    const topic = unique();
    const { route } = await replica(topic, { client_id: unique() });
    const config = { ...(route.plan.input.config as object), client_id: unique() };
    await route.stop({ ...GRACEFUL, nextInput: { type: "mqtt", config } });

    const successor = await replica(topic, { client_id: config.client_id });
    await publish(topic, numbers(20));
    await successor.sink.collected(20);
  });

  it("must choose whether it stays subscribed", async () => {
    await expect(replica(unique(), { keep_subscription: undefined })).rejects.toThrow("needs keep_subscription");
    const { route } = await replica(unique());
    expect(route.plan.guarantee.reason).toContain("the share of a killed replica");
  });
});

it.each(["v5", "v3"])("a replica gets the share of an earlier drain, and reports its queue (%s)", async (protocol) => {
  const topic = unique();
  await (await replica(topic, { protocol }, { exit_on_empty: true })).route.done;
  await publish(topic, numbers(5));

  const running = await replica(topic, { protocol });
  await publish(topic, numbers(20, 5));
  await running.sink.collected(20);
  expect(running.log.text()).toMatch(/at least 5 messages .* drain this route once with keep_subscription: false/);

  const drain = await replica(topic, { protocol, keep_subscription: false }, { exit_on_empty: true });
  await drain.route.done;
  expect(drain.texts()).toEqual(numbers(5));
});

it.runIf(process.platform === "linux")(
  "replicas of one machine get their own ids, and a new one resumes the free session",
  async () => {
    const topic = unique();
    const first = await replica(topic, { keep_subscription: true });
    const second = await replica(topic, { keep_subscription: true });
    const id = clientIdOf(second.route);
    expect(id).not.toBe(clientIdOf(first.route));

    await second.route.stop(GRACEFUL);
    await publish(topic, numbers(20));
    const returned = await replica(topic, { keep_subscription: true });
    expect(clientIdOf(returned.route)).toBe(id);
    await eventually(() => first.texts().length + returned.texts().length === 20, "all messages");
    expect(first.route.status().reconnects).toBe(0);
  },
);

import { createBridge, createRegistry } from "@mqb/core";
import { errors } from "@mqb/sdk";
import { CollectingPublisher, FakeClock, fakePlugin, messageBatch, ScriptedConsumer, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { busy, rejected } from "../failures.ts";

const SKIPPED = errors.NOT_ATTEMPTED({ target: "the sink" });
const ALL = ["message 0", "message 1", "message 2"];
const SINK = { sink: {} };
const OTHER = { other: {} };
const RETRY_AND_DLQ = [{ retry: { max_attempts: 5 } }, { dlq: { endpoint: OTHER } }];

function setUp(output: object, keepsOrder?: string) {
  const clock = new FakeClock();
  const sink = new CollectingPublisher();
  const other = new CollectingPublisher();
  const fakes = fakePlugin({
    source: { consumer: new ScriptedConsumer().push(messageBatch(3)).pushEnd(), input: { orderedCommit: true } },
    sink: { publisher: sink, output: { keepsOrder } },
    other: { publisher: other, output: { replies: false } },
  });
  const bridge = createBridge({ registry: createRegistry([standard, fakes]), clock });
  const config: object = { input: { source: {} }, output };
  // The fake clock would not wait for the write of a dead letter to a real disk.
  const route = bridge.route("r", config, { letterFile: false });
  return { clock, sink, other, route, run: () => clock.runUntil(route.start().then(() => route.done)) };
}

it.each<[string, object, string[]]>([
  ["retry and dlq", { ...SINK, middlewares: RETRY_AND_DLQ }, []],
  ["timeout", { ...SINK, middlewares: [{ timeout: { timeout_ms: 10 } }] }, []],
  ["buffer", { ...SINK, middlewares: [{ buffer: { max_messages: 9, max_delay_ms: 1 } }] }, []],
  ["limiter", { ...SINK, middlewares: [{ limiter: { messages_per_second: 8 } }] }, []],
  ["fanout", { fanout: [SINK, OTHER] }, ALL],
  ["switch", { switch: { metadata_key: "k", cases: { a: OTHER }, default: SINK } }, []],
  ["request", { request: { to: SINK, forward_to: OTHER } }, []],
  ["a request that discards failures", { request: { to: SINK, forward_to: null } }, []],
])("%s leaves skipped messages to the route", async (_, output, ofOther) => {
  const { sink, other, run } = setUp(output);
  sink.failAt([1, 2], SKIPPED);

  expect(await run()).toMatchObject({ outcome: "completed", accounting: { delivered: 3, nacked: 0 } });
  expect([texts(sink.messages), texts(other.messages), sink.closes]).toEqual([ALL, ofOther, 1]);
});

it("a fanout does not drop a message before each leg has attempted it", async () => {
  const { sink, other, run } = setUp({ fanout: [SINK, OTHER] });
  sink.failAt([1, 2], SKIPPED);
  other.failWhen(() => rejected);

  await run();
  expect(texts(sink.messages)).toEqual(ALL);
});

it("retry uses its attempts on the failed message, while the route is unhealthy and the later ones wait", async () => {
  const { clock, sink, other, route } = setUp({ ...SINK, middlewares: RETRY_AND_DLQ }, "is serial");
  sink.failWhen((_, index, batch) => {
    if (batch.at(0).text() !== "message 0") return undefined;
    return index === 0 ? busy : SKIPPED;
  });
  await route.start();
  await clock.runUntil(sink.sent(4));
  expect(route.status()).toMatchObject({ healthy: false, error: expect.stringContaining("the sink is busy") });

  await clock.runUntil(route.done);
  expect(sink.sends.map(({ length }) => length)).toEqual([3, 1, 1, 1, 1, 2]);
  expect([texts(other.messages), route.status().retries]).toEqual([["message 0"], 4]);
});

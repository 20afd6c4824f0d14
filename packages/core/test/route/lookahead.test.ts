import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import type { OpenContext } from "../../src/contract/context.ts";
import { failed } from "../../src/contract/disposition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
import type { MessageBatch } from "../../src/message/batch.ts";
import { FakeConsumer, type Step } from "../fakes/consumer.ts";
import { type HarnessOptions, harness, runToEnd } from "../fakes/harness.ts";
import { FakePublisher } from "../fakes/publisher.ts";
import { until } from "../fakes/until.ts";

const INVALID = new MqbError("MQB_FAKE_INVALID", "permanent", "invalid");
const BATCHES = [["a"], ["b"], ["c"], ["d"], ["e"]];

/** A drain whose sink peeks at four messages in its first send, and rejects the message `bad`. */
function setUp(steps: readonly Step[], options: HarnessOptions<FakeConsumer, FakePublisher> = {}) {
  const peeked: string[] = [];
  let peekInput: OpenContext["tables"]["peekInput"];
  const publisher = new FakePublisher(async (batch, call) => {
    const batches = call === 1 ? await peekInput?.(4, Infinity) : [];
    for (const part of batches ?? []) peeked.push(...Array.from(part, (message) => message.text()));
    return batch.at(0).text() === "bad" ? [failed(INVALID)] : undefined;
  });

  const started = harness({
    consumer: new FakeConsumer(steps, { ends: true }),
    publisher: (context) => {
      ({ peekInput } = context.tables);
      return publisher;
    },
    ...options,
    input: { bounded: true, orderedCommit: true, ...options.input },
    output: { ordered: false },
    route: { exit_on_empty: true, concurrency: 1, on_error: "fail", ...options.route },
  });
  return { ...started, publisher, peeked };
}

it("reads ahead without changing the batches or their concurrency", async () => {
  const h = setUp(BATCHES);
  expect(await runToEnd(h)).toMatchObject({ outcome: "completed" });
  expect(h.peeked).toEqual(["a", "b", "c", "d"]);
  expect(h.publisher).toMatchObject({ sent: BATCHES, mostRunning: 1 });
  expect(h.consumer.acked).toEqual(BATCHES.flat());
});

it("does not flush after each batch when it has read ahead to the end", async () => {
  const h = setUp(BATCHES.slice(0, 3));
  await runToEnd(h);
  expect(h.peeked).toEqual(["a", "b", "c"]);
  expect(h.publisher.flushed).toBe(1);
});

it("writes nothing after a failed message", async () => {
  const h = setUp([["a"], ["bad"], ["c"], ["d"]]);
  expect(await runToEnd(h)).toMatchObject({ outcome: "failed" });
  expect(h.publisher.texts).toEqual(["a", "bad"]);
  expect(h.consumer.acked).toEqual(["a"]);
});

it("writes everything before a malformed record", async () => {
  const h = setUp([["a"], ["b"], INVALID]);
  expect(await runToEnd(h)).toMatchObject({ outcome: "failed" });
  expect(h.consumer.acked).toEqual(["a", "b"]);
});

it.each([
  ["the route's limit", { run: { limit: 2 } }, ["a", "b"]],
  ["max_in_flight_bytes", { route: { max_in_flight_bytes: 2 } }, ["a", "b"]],
  ["a queue", { input: { orderedCommit: false } }, []],
  ["a source that cannot redeliver", { input: { redelivery: "none" } }, []],
] as const)("respects %s", async (_, options, expected) => {
  const h = setUp(BATCHES, options);
  expect(await runToEnd(h)).toMatchObject({ outcome: "completed" });
  expect(h.peeked).toEqual(expected);
});

it("continues with what has arrived if the source is slow", async () => {
  const h = setUp([], { consumer: new FakeConsumer([["a"], ["b"]]) });
  await h.route.start();
  await until(() => h.consumer.requested.length === 3);
  expect(h.consumer.acked).toEqual([]);

  await h.clock.advance(1000);
  await until(() => h.consumer.acked.length === 2);
  expect(h.peeked).toEqual(["a", "b"]);
});

/** A running route whose sink has the threshold 2, and finishes its first send when `release` is called. */
async function prefetching(steps: readonly Step[], options: HarnessOptions<FakeConsumer, FakePublisher> = {}) {
  const { promise, resolve: release } = Promise.withResolvers<undefined>();
  const publisher = new FakePublisher(async (batch) => {
    await promise;
    return batch.at(0).text() === "bad" ? [failed(INVALID), failed(INVALID)] : undefined;
  });
  const prepared: string[] = [];
  Object.assign(publisher, { unsafePrepareSend: (batch: MessageBatch) => prepared.push(batch.at(0).text()) });

  const h = harness({
    consumer: new FakeConsumer(steps),
    publisher: () => publisher,
    hints: { prefetchThreshold: 2 },
    ...options,
    input: { orderedCommit: true, ...options.input },
    route: { on_error: "fail", ...options.route },
  });
  await h.route.start();
  await until(() => publisher.sent.length === 1);
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  return { ...h, publisher, prepared, release: () => release(undefined) };
}

const PAIRS = [
  ["a", "b"],
  ["c", "d"],
  ["e", "f"],
];

it("prefetches and prepares one batch during a write, and sends one at a time", async () => {
  const h = await prefetching(PAIRS);
  expect([h.consumer.requested.length, h.prepared]).toEqual([2, ["c"]]);

  h.release();
  await until(() => h.consumer.acked.length === 6);
  expect(h.publisher).toMatchObject({ sent: PAIRS, mostRunning: 1 });
});

it("does not send a prefetched batch after a failed one", async () => {
  const h = await prefetching([["bad", "bad"], ...PAIRS]);
  h.release();
  expect(await h.route.done).toMatchObject({ outcome: "failed" });
  expect([h.prepared, h.publisher.texts, h.consumer.acked]).toEqual([["a"], ["bad", "bad"], []]);
});

it.each([
  ["below the threshold", BATCHES, {}],
  ["from a queue", PAIRS, { input: { orderedCommit: false } }],
  ["for a sink without the hint", PAIRS, { hints: {} }],
  ["past max_in_flight_bytes", PAIRS, { route: { max_in_flight_bytes: 2 } }],
] as const)("does not prefetch %s", async (_, steps, options) => {
  const h = await prefetching(steps, options);
  expect(h.consumer.requested).toHaveLength(1);
  h.release();
});

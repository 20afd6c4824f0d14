import { expect, it } from "vitest";
import type { OpenContext } from "../../src/contract/context.ts";
import { failed } from "../../src/contract/disposition.ts";
import { MqbError } from "../../src/errors/mqb-error.ts";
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

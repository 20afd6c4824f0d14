import { failed, MqbError } from "@mqb/core/plugin";
import { FakeClock, messageBatch, turns, within } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { retryPublisher } from "../../src/retry.ts";
import { retrySchema } from "../../src/retry-config.ts";
import { busy } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { setUp } from "./setup.ts";

/** The backoff delays for a message that always fails. */
async function delays(config: object, error: unknown = busy): Promise<number[]> {
  const { sink, clock, publisher } = setUp(config);
  sink.failAt([0], error);
  const sent = publisher.send(messageBatch(1), NEVER);
  const seen: number[] = [];
  for (let attempt = 2; attempt <= ((config as { max_attempts?: number }).max_attempts ?? 3); attempt++) {
    await clock.waiting();
    seen.push(clock.nextIn!);
    await clock.advance(clock.nextIn!);
  }
  await within(sent, "the send ends");
  return seen;
}

it("grows with each attempt up to the maximum", async () => {
  expect(await delays({})).toEqual([100, 200]);
  expect(await delays({ max_attempts: 6, initial_interval_ms: 10, max_interval_ms: 100, multiplier: 3 })).toEqual([
    10, 30, 90, 100, 100,
  ]);
  expect(await delays({ initial_interval_ms: 700, max_interval_ms: 50 })).toEqual([50, 50]);
});

it("honors a requested retry delay, including one in the cause chain", async () => {
  const delayError = new MqbError("MQB_TEST_LATER", "retryable", "later", { retryAfterMs: 9_000 });
  expect(await delays({}, delayError)).toEqual([9_000, 9_000]);
  expect(await delays({}, new Error("wrapped", { cause: delayError }))).toEqual([9_000, 9_000]);
  const soon = new MqbError("MQB_TEST_SOON", "retryable", "soon", { retryAfterMs: 1 });
  expect(await delays({}, soon)).toEqual([100, 200]);
});

it("is skipped if the requested delay exceeds the maximum: retryable messages fail at once", async () => {
  const { sink, clock, publisher } = setUp({ max_retry_after_ms: 10_000 });
  const delayError = new MqbError("MQB_TEST_LATER", "retryable", "later", { retryAfterMs: 10_001 });
  sink.failAt([1], delayError);
  const outcomes = await within(publisher.send(messageBatch(3), NEVER), "the send ends");
  expect(outcomes!.map(({ type }) => type)).toEqual(["accepted", "failed", "accepted"]);
  const { error } = outcomes![1] as { error: MqbError };
  expect(error).toMatchObject({
    code: "MQB_STANDARD_RETRY_DELAY_TOO_LONG",
    kind: "retryable",
    exhausted: true,
    cause: delayError,
  });
  expect(error.message).toBe("the server requested a retry delay of 10001 ms, which exceeds the limit of 10000 ms");
  expect([sink.sends.length, clock.pending]).toEqual([1, 0]);
  const atLimit = new MqbError("MQB_TEST_LATER", "retryable", "later", { retryAfterMs: 10_000 });
  expect(await delays({ max_retry_after_ms: 10_000 }, atLimit)).toEqual([10_000, 10_000]);
});

it("still applies to the rest of a batch when one requested delay is too long", async () => {
  const retryAfter = (retryAfterMs: number) =>
    failed(new MqbError("MQB_TEST_LATER", "retryable", "later", { retryAfterMs }));
  const replies = [[retryAfter(3_600_000), retryAfter(500)]];
  const inner = { send: async () => replies.shift(), close: async () => {} };
  const clock = new FakeClock();
  const publisher = retryPublisher(inner, retrySchema.parse({ max_retry_after_ms: 10_000 }), { clock });
  const sent = publisher.send(messageBatch(2), NEVER);
  await turns();
  await clock.advance(500);
  expect(await within(sent, "the send ends")).toMatchObject([
    { error: { code: "MQB_STANDARD_RETRY_DELAY_TOO_LONG" } },
    { type: "accepted" },
  ]);
});

it("is shortened by a random fraction up to the jitter", async () => {
  const random = vi.spyOn(Math, "random");
  random.mockReturnValue(0);
  expect(await delays({ jitter: 0.5 })).toEqual([100, 200]);
  random.mockReturnValue(0.5);
  expect(await delays({ jitter: 0.5 })).toEqual([75, 150]);
});

it("ends on abort; failed messages stay retryable", async () => {
  const { sink, clock, publisher } = setUp();
  sink.failAt([1], busy);
  const stop = new AbortController();
  const sent = publisher.send(messageBatch(2), stop.signal);
  await clock.waiting();
  stop.abort();
  const outcomes = await within(sent, "the send ends");
  expect(outcomes![1]).toEqual(failed(busy));
  expect(clock.pending).toBe(0);
  expect(sink.sends).toHaveLength(1);
});

it("ends when the publisher closes", async () => {
  const { sink, clock, publisher } = setUp();
  sink.failAt([0], busy);
  const sent = publisher.send(messageBatch(1), NEVER);
  await clock.waiting();
  await publisher.close();
  expect(await within(sent, "the send ends")).toEqual([failed(busy)]);
  expect(sink.closes).toBe(1);
  expect(clock.pending).toBe(0);
});

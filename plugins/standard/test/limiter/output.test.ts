import { Session } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, isPending, messageBatch, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { NEVER } from "../setup.ts";

async function setUp(messages_per_second: number, session = new Session()) {
  const context = fakeContext({ side: "output", session });
  const sink = new CollectingPublisher();
  const publisher = await standard.middlewares!["limiter"]!.output!(sink, { messages_per_second }, context);
  return { clock: context.clock, sink, publisher };
}

it("paces by messages, not by batches", async () => {
  const { clock, sink, publisher } = await setUp(100);
  const first = publisher.send(messageBatch(50), NEVER);
  await clock.advance(249);
  expect([sink.messages.length, await isPending(first)]).toEqual([25, true]);
  await clock.advance(1);
  await within(first, "the second half goes out after the time of the first");
  const second = publisher.send(messageBatch(10), NEVER);
  await clock.advance(249);
  expect(sink.messages.length).toBe(50);
  await clock.advance(1);
  await within(second, "and the next batch after that of the second");
  expect(clock.pending).toBe(0);
});

it("admits concurrent sends in arrival order", async () => {
  const { clock, sink, publisher } = await setUp(10);
  const sends = [0, 1, 2, 3].map((n) => publisher.send(messageBatch(1, { from: n }), NEVER));
  await clock.advance(200);
  expect(sink.messages.map((message) => message.text())).toEqual(["message 0", "message 1", "message 2"]);
  await clock.advance(100);
  await within(Promise.all(sends), "all go out");
});

it("allows no burst after idling, beyond the timer slack", async () => {
  const { clock, sink, publisher } = await setUp(10);
  await clock.advance(60_000);
  const sends = [0, 1, 2, 3].map((n) => publisher.send(messageBatch(1, { from: n }), NEVER));
  await clock.advance(0);
  expect(sink.sends.length).toBe(1);
  await clock.advance(250);
  await within(Promise.all(sends), "all go out");
});

it.each([1e-9, 0.001])("stops at once at a rate of %d in a second", async (rate) => {
  const { clock, sink, publisher } = await setUp(rate);
  await publisher.send(messageBatch(1), NEVER);
  const stop = new AbortController();
  const failure = expect(publisher.send(messageBatch(1), stop.signal)).rejects.toMatchObject({
    code: "MQB_ABORTED",
    kind: "retryable",
  });
  await clock.advance(500_000);
  expect(sink.sends.length).toBe(1);
  stop.abort();
  await failure;
  expect(clock.pending).toBe(0);
});

it("reassigns the slot of an aborted send", async () => {
  const { clock, sink, publisher } = await setUp(10);
  await publisher.send(messageBatch(2), NEVER);
  for (let n = 0; n < 20; n++) {
    const stop = new AbortController();
    const sends = Promise.allSettled([0, 1, 2].map(() => publisher.send(messageBatch(3), stop.signal)));
    await clock.advance(200);
    stop.abort();
    await sends;
  }
  // Four seconds at 10 messages per second, in batches of three that each wait at most 200 ms.
  expect(sink.messages.length).toBeGreaterThanOrEqual(30);
  expect(sink.messages.length).toBeLessThanOrEqual(43);
  expect(clock.pending).toBe(0);
});

it("a close ends a wait, and sends nothing", async () => {
  const { clock, sink, publisher } = await setUp(1);
  await publisher.send(messageBatch(1), NEVER);
  const failure = expect(publisher.send(messageBatch(1), NEVER)).rejects.toMatchObject({ kind: "retryable" });
  await clock.waiting();
  await publisher.close();
  await failure;
  expect(sink.violations).toEqual([]);
  expect(clock.pending).toBe(0);
});

it("preserves the rate across a reconnect", async () => {
  const session = new Session();
  const first = await setUp(1, session);
  await first.publisher.send(messageBatch(1), NEVER);
  const context = fakeContext({ side: "output", session, clock: first.clock });
  const sink = new CollectingPublisher();
  const again = await standard.middlewares!["limiter"]!.output!(sink, { messages_per_second: 1 }, context);
  const sending = again.send(messageBatch(1), NEVER);
  await first.clock.advance(999);
  expect(sink.sends.length).toBe(0);
  await first.clock.advance(1);
  await within(sending, "it goes out");
});

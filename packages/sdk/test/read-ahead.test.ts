import { type Consumer, type Delivery, MqbError } from "@mqb/core/plugin";
import { FakeClock, messageBatch, ScriptedConsumer, texts, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import { ReadAhead } from "../src/stage/read-ahead.ts";

const NEVER = new AbortController().signal;
const connectionLost = new MqbError("TEST_LOST", "connection", "the connection was lost");

function setUp(durable: boolean, source: Consumer = new ScriptedConsumer()) {
  const clock = new FakeClock();
  return {
    clock,
    source: source as ScriptedConsumer,
    readAhead: new ReadAhead(source, clock, { redelivery: durable ? "durable" : "none" }),
  };
}

/** A source that returns a message just as its read is aborted. */
const late: Consumer = {
  receive: (_, signal) =>
    new Promise<Delivery>((resolve) => {
      const deliver = (): void => resolve({ batch: messageBatch(1), commit: async () => {} });
      signal.addEventListener("abort", deliver, { once: true });
    }),
  close: async () => {},
};

type End = "it times out" | "the signal aborts";
const ENDS: End[] = ["it times out", "the signal aborts"];

/** A read that is already aborted. */
async function wait({ clock, readAhead }: ReturnType<typeof setUp>, end: End): Promise<Delivery | undefined> {
  const stop = new AbortController();
  const waiting = readAhead.receiveWithin(10, 5, stop.signal);
  if (end === "the signal aborts") stop.abort();
  else await clock.advance(10);
  return within(waiting, "the wait ends");
}

it.each(ENDS)("keeps a read pending when %s, if the source redelivers", async (end) => {
  const fixture = setUp(true);
  expect(await wait(fixture, end)).toBeUndefined();
  expect(fixture.source.lastSignal!.aborted).toBe(false);
  fixture.source.push(messageBatch(2));
  expect(texts((await fixture.readAhead.receive(5, NEVER)).batch)).toEqual(["message 0", "message 1"]);
  expect([fixture.source.requested, fixture.source.violations]).toEqual([[5], []]);
});

it.each(ENDS)("aborts a read and returns its result when %s, if the source does not redeliver", async (end) => {
  const delivery = await wait(setUp(false, late), end);
  expect(texts(delivery!.batch)).toEqual(["message 0"]);
});

it("does not treat an aborted read as the end of input", async () => {
  const fixture = setUp(false);
  const delivery = await wait(fixture, "it times out");
  expect([delivery!.batch.length, fixture.source.lastSignal!.aborted]).toEqual([0, true]);
  await delivery!.commit();
  expect(fixture.source.commits.length).toBe(1);
});

it("marks a result that the abort signal caused, which ends a drain", async () => {
  expect((await wait(setUp(false), "the signal aborts"))!.batch.length).toBe(0);
});

it.each([true, false])("preserves a deferred error (pending reads: %s)", async (acknowledges) => {
  const { readAhead } = setUp(acknowledges);
  readAhead.failNext(connectionLost);
  expect(await readAhead.receiveWithin(10, 5, AbortSignal.abort())).toBeUndefined();
  await expect(readAhead.receive(5, NEVER)).rejects.toBe(connectionLost);
});

import { ACK, type Delivery, type InputCapabilities, isEndOfInput, nack } from "@mqb/core/plugin";
import { fakeContext, isPending, messageBatch, ScriptedConsumer, texts, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { connectionLost } from "../failures.ts";
import { NEVER } from "../setup.ts";

async function setUp(config: object = {}, draining = false, below: Partial<InputCapabilities> = {}) {
  const context = fakeContext({ drain: draining ? {} : undefined, below });
  const source = new ScriptedConsumer();
  const settings = { max_messages: 10, max_delay_ms: 20, ...config };
  const consumer = await standard.middlewares!["buffer"]!.input!(source, settings, context);
  return { clock: context.clock, source, consumer };
}

const arrival = (received: Promise<Delivery>) => within(received, "the batch arrives");

it("fills a batch, requesting only the missing count", async () => {
  const { clock, source, consumer } = await setUp();
  source
    .push(messageBatch(4))
    .push(messageBatch(3, { from: 4 }))
    .push(messageBatch(9, { from: 7 }));
  const first = await arrival(consumer.receive(512, NEVER));
  expect(texts(first.batch)).toEqual(Array.from({ length: 10 }, (_, n) => `message ${n}`));
  expect(source.requested).toEqual([10, 6, 3]);
  expect(clock.pending).toBe(0);
});

it("flushes after the delay and puts later messages in the next batch", async () => {
  const { clock, source, consumer } = await setUp();
  source.push(messageBatch(1));
  const first = consumer.receive(512, NEVER);
  await source.received(2);
  await clock.advance(10);
  source.push(messageBatch(1, { from: 1 }));
  await source.received(3);
  await clock.advance(9);
  expect(await isPending(first)).toBe(true);
  await clock.advance(1);
  expect(texts((await arrival(first)).batch)).toEqual(["message 0", "message 1"]);
  source.push(messageBatch(1, { from: 2 }));
  const second = consumer.receive(512, NEVER);
  await clock.advance(20);
  expect(texts((await arrival(second)).batch)).toEqual(["message 2"]);
  expect(source.violations).toEqual([]);
});

it("commits merged deliveries in order, each with its own dispositions", async () => {
  const { clock, source, consumer } = await setUp({ max_messages: 4 });
  source
    .push(messageBatch(1))
    .pushEmpty()
    .push(messageBatch(3, { from: 1 }));
  const delivery = await clock.runUntil(consumer.receive(512, NEVER));
  await delivery.commit([ACK, ACK, nack(connectionLost), ACK]);
  expect(source.commits.map((one) => one.dispositions?.map(({ type }) => type))).toEqual([
    ["ack"],
    undefined,
    ["ack", "nack", "ack"],
  ]);
  expect(source.violations).toEqual([]);
});

it("polls an idle source again", async () => {
  const { clock, source, consumer } = await setUp();
  source
    .push(messageBatch(1))
    .pushEmpty()
    .push(messageBatch(1, { from: 1 }));
  const received = consumer.receive(512, NEVER);
  await clock.advance(20);
  const delivery = await arrival(received);
  expect(delivery.batch.length).toBe(2);
  await delivery.commit();
  expect(source.commits.length).toBe(3);
});

it("flushes immediately at the end of a drain", async () => {
  const { clock, source, consumer } = await setUp({ max_delay_ms: 60_000 }, true);
  source.push(messageBatch(2)).pushEnd().pushEnd();
  expect((await arrival(consumer.receive(512, NEVER))).batch.length).toBe(2);
  await expect(arrival(consumer.receive(512, NEVER))).rejects.toSatisfy(isEndOfInput);
  expect(clock.pending).toBe(0);
});

it("delivers collected messages before an error", async () => {
  const { source, consumer } = await setUp();
  source.push(messageBatch(2)).pushError(connectionLost);
  expect((await arrival(consumer.receive(512, NEVER))).batch.length).toBe(2);
  await expect(consumer.receive(512, NEVER)).rejects.toBe(connectionLost);
});

it("returns the collected messages on abort", async () => {
  const { clock, source, consumer } = await setUp();
  source.push(messageBatch(2));
  const stop = new AbortController();
  const received = consumer.receive(512, stop.signal);
  await source.received(2);
  stop.abort();
  expect((await arrival(received)).batch.length).toBe(2);
  expect(clock.pending).toBe(0);
});

it("leaves no read pending if the source does not redeliver", async () => {
  const { clock, source, consumer } = await setUp({}, false, { redelivery: "none" });
  source.push(messageBatch(2));
  const received = consumer.receive(512, NEVER);
  await source.received(2);
  await clock.advance(20);
  expect((await arrival(received)).batch.length).toBe(2);
  expect(source.lastSignal!.aborted).toBe(true);
  source.push(messageBatch(1));
  const next = consumer.receive(512, NEVER);
  await clock.advance(20);
  expect((await arrival(next)).batch.length).toBe(1);
});

it("does not wait with a delay of 0", async () => {
  const { clock, source, consumer } = await setUp({ max_delay_ms: 0 });
  source.push(messageBatch(1)).push(messageBatch(1));
  expect((await arrival(consumer.receive(512, NEVER))).batch.length).toBe(1);
  expect(clock.armed).toBe(0);
});

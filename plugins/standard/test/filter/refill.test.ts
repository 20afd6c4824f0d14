import { ACK, batchOf, Message, NACK } from "@mqb/core/plugin";
import { isPending, messageBatch, texts, turns, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import { connectionLost } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { filteredSource } from "./setup.ts";

/** Ten messages of which every second one is dropped. */
const half = (from: number) =>
  batchOf(Array.from({ length: 10 }, (_, i) => new Message(i % 2 === 0 ? `${from + i}` : `drop ${from + i}`)));

it("refills a full batch, requesting only the missing count", async () => {
  const { source, consumer } = await filteredSource();
  source.push(half(0)).push(half(10));
  const delivery = await consumer.receive(10, NEVER);
  expect(source.requested).toEqual([10, 5]);
  expect(texts(delivery.batch)).toEqual(["0", "2", "4", "6", "8", "10", "12", "14"]);
});

it("does not fill the last gaps of a batch message by message", async () => {
  const { source, consumer } = await filteredSource();
  for (let from = 0; from < 10_000; from += 10) source.push(half(from));
  for (let i = 0; i < 10; i++) await consumer.receive(10, NEVER);
  expect(Math.min(...source.requested)).toBeGreaterThan(2);
});

it("commits merged deliveries in order, each with its own dispositions", async () => {
  const { source, consumer } = await filteredSource();
  source.push(half(0)).push(batchOf([new Message("x"), new Message("drop"), new Message("y")]));
  const delivery = await consumer.receive(10, NEVER);
  expect(texts(delivery.batch)).toEqual(["0", "2", "4", "6", "8", "x", "y"]);
  await delivery.commit([ACK, NACK, ACK, ACK, ACK, ACK, NACK]);
  expect(source.commits.map(({ batch }) => batch.length)).toEqual([10, 3]);
  expect(source.commits.map(({ dispositions }) => dispositions?.map(({ type }) => type))).toEqual([
    ["ack", "ack", "nack", "ack", "ack", "ack", "ack", "ack", "ack", "ack"],
    ["ack", "ack", "nack"],
  ]);
});

it("does not read ahead if the source does not redeliver", async () => {
  const { source, context, consumer } = await filteredSource("drop", { redelivery: "none" });
  source.push(half(0)).push(half(10));
  expect(texts((await consumer.receive(10, NEVER)).batch)).toEqual(["0", "2", "4", "6", "8"]);
  expect(source.requested).toEqual([10]);
  expect(context.clock.pending).toBe(0);
  expect((await consumer.receive(10, NEVER)).batch.length).toBe(5);
});

it("passes a short batch on at once", async () => {
  const { source, consumer } = await filteredSource();
  source.push(half(0));
  expect((await consumer.receive(11, NEVER)).batch.length).toBe(5);
  expect(source.requested).toEqual([11]);
});

it("does not wait for an idle source, and loses no later messages", async () => {
  const { source, context, consumer } = await filteredSource();
  source.push(half(0));
  const first = consumer.receive(10, NEVER);
  await context.clock.waiting();
  await context.clock.advance(10);
  expect((await within(first, "the half-full batch is passed on")).batch.length).toBe(5);
  expect(context.clock.pending).toBe(0);

  source.push(messageBatch(2));
  await turns();
  const second = await within(consumer.receive(10, NEVER), "the pending read is returned");
  expect(texts(second.batch)).toEqual(["message 0", "message 1"]);
  expect(source.violations).toEqual([]);
  expect(source.requested).toEqual([10, 5]);
});

it("aborts the pending read with the signal of the next call", async () => {
  const { source, context, consumer } = await filteredSource();
  source.push(half(0));
  const first = consumer.receive(10, NEVER);
  await context.clock.waiting();
  await context.clock.advance(10);
  await first;
  const stop = new AbortController();
  const second = consumer.receive(10, stop.signal);
  expect(await isPending(second)).toBe(true);
  stop.abort();
  expect((await within(second, "the read ends")).batch.length).toBe(0);
  expect(source.violations).toEqual([]);
});

it("aborts the pending read when it closes", async () => {
  const { source, context, consumer } = await filteredSource();
  source.push(half(0));
  const first = consumer.receive(10, NEVER);
  await context.clock.waiting();
  await context.clock.advance(10);
  await first;
  await consumer.close();
  expect(source.lastSignal?.aborted).toBe(true);
});

it("stops reading ahead when its signal aborts", async () => {
  const { source, context, consumer } = await filteredSource();
  source.push(half(0));
  const stop = new AbortController();
  const first = consumer.receive(10, stop.signal);
  await context.clock.waiting();
  stop.abort();
  expect((await within(first, "the partial batch is returned")).batch.length).toBe(5);
});

it("delivers collected messages before a read-ahead error", async () => {
  const { source, consumer } = await filteredSource();
  source.push(half(0)).pushError(connectionLost);
  expect((await consumer.receive(10, NEVER)).batch.length).toBe(5);
  await expect(consumer.receive(10, NEVER)).rejects.toBe(connectionLost);
});

it("ends and commits the batch at the end of input", async () => {
  const { source, consumer } = await filteredSource();
  source.push(half(0)).pushEmpty().pushEmpty();
  const delivery = await consumer.receive(10, NEVER);
  expect(delivery.batch.length).toBe(5);
  await delivery.commit();
  expect(source.commits).toHaveLength(2);
  expect((await consumer.receive(10, NEVER)).batch.length).toBe(0);
});

it("stops filling when it has read too many bytes", async () => {
  for (const [bytes, asked] of [
    [3 * 1024 * 1024, [4]],
    [1024, [4, 3]],
  ] as const) {
    const { source, consumer } = await filteredSource();
    const dropped = new Message(Buffer.alloc(bytes, "drop"));
    source.push(batchOf([new Message("a"), dropped, dropped, dropped])).push(messageBatch(3));
    await consumer.receive(4, NEVER);
    expect(source.requested).toEqual(asked);
  }
});

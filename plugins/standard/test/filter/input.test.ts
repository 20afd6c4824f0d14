import { ACK, batchOf, Message, NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { lineBatch, messages, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER } from "../setup.ts";
import { filteredSource } from "./setup.ts";

const batchFrom = (...payloads: string[]) => batchOf(payloads.map((text) => new Message(text)));

it("returns a fully matching delivery unchanged", async () => {
  const { source, consumer } = await filteredSource();
  const batch = lineBatch(10);
  source.push(batch);
  const delivery = await consumer.receive(100, NEVER);
  expect(delivery.batch).toBe(batch);
  await delivery.commit();
  expect(source.commits[0]!.dispositions).toBeUndefined();
});

it("removes non-matching messages and acks them with the batch", async () => {
  const { source, context, consumer } = await filteredSource();
  source.push(batchFrom("drop 0", "a", "drop 1", "b"));
  context.accounting.receive(4);
  const delivery = await consumer.receive(100, NEVER);
  expect(texts(delivery.batch)).toEqual(["a", "b"]);
  await delivery.commit([NACK, ACK]);
  expect(source.commits[0]!.dispositions).toEqual([ACK, NACK, ACK, ACK]);
  expect(context.accounting.snapshot()).toMatchObject({ received: 4, filtered: 2, inFlight: 2 });
});

it("marks a batch that it has emptied, so that it is committed and is not the end", async () => {
  const { source, consumer } = await filteredSource();
  source.push(batchFrom("drop 0", "drop 1")).pushEmpty();
  const emptied = await consumer.receive(100, NEVER);
  expect(emptied).toMatchObject({ batch: { length: 0 } });
  expect(source.commits).toHaveLength(0);
  await emptied.commit();
  expect(source.commits[0]!.batch.length).toBe(2);
  const empty = await consumer.receive(100, NEVER);
  expect(empty.batch.length).toBe(0);
  expect(empty.batch.length).toBe(0);
});

it("propagates the emptied flag of an inner middleware", async () => {
  const { source, consumer } = await filteredSource();
  source.pushEmpty();
  expect((await consumer.receive(100, NEVER)).batch.length).toBe(0);
});

it("shares the slab of the matching messages", async () => {
  const { source, consumer } = await filteredSource("message 3");
  const batch = lineBatch(10);
  source.push(batch);
  const kept = (await consumer.receive(100, NEVER)).batch;
  expect(kept.length).toBe(9);
  expect(kept.unsafeSlab?.bytes).toBe(batch.unsafeSlab?.bytes);
});

it("closes the source", async () => {
  const { source, consumer } = await filteredSource();
  await consumer.close();
  expect(source.closes).toBe(1);
});

it("names the missing expression language when it is opened", async () => {
  const { fakeContext } = await import("@mqb/testkit");
  const { source } = await filteredSource();
  const standard = (await import("../../src/index.ts")).default;
  const settings = { expression: "a", on_error: "fail" };
  await expect(async () =>
    standard.middlewares!["filter"]!.input!(source, settings, fakeContext()),
  ).rejects.toMatchObject({
    kind: "config",
  });
});

it("creates no message objects", async () => {
  const { source, consumer } = await filteredSource("7");
  const batch = lineBatch(100);
  batch.at = () => {
    throw new Error("a message object was created");
  };
  source.push(batch);
  expect((await consumer.receive(1_000, NEVER)).batch.length).toBe(81);
});

it("keeps the positions of messages apart from those of other batches", async () => {
  const { source, consumer } = await filteredSource();
  source.push(batchOf(messages(3))).push(batchFrom("drop", "x"));
  await (await consumer.receive(10, NEVER)).commit();
  const second = await consumer.receive(10, NEVER);
  await second.commit([NACK]);
  expect(source.commits.map(({ dispositions }) => dispositions)).toEqual([undefined, [ACK, NACK]]);
});

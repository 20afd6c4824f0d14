import { batchOf, Message } from "@mqb/core/plugin";
import { texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER } from "../setup.ts";
import { filteredSink, filteredSource } from "./setup.ts";

const DROP = { expression: "drop", on_error: "drop" };
const batchFrom = (...payloads: string[]) => batchOf(payloads.map((text) => new Message(text)));
const FAILED = { code: "MQB_CORE_MESSAGE_FAILED", cause: { code: "MQB_STANDARD_FILTER_FAILED" } };

it("stops the route on an input, and leaves the batch with its source", async () => {
  const { source, consumer } = await filteredSource();
  source.push(batchFrom("broken", "b"));
  await expect(consumer.receive(10, NEVER)).rejects.toMatchObject(FAILED);
  expect(source.commits).toEqual([]);
});

it("delivers earlier messages before failing the route", async () => {
  const { source, consumer } = await filteredSource();
  source.push(batchFrom("a", "drop 1", "drop 2", "drop 3")).push(batchFrom("b", "broken", "c"));
  expect(texts((await consumer.receive(4, NEVER)).batch)).toEqual(["a", "b"]);
  await expect(consumer.receive(4, NEVER)).rejects.toMatchObject(FAILED);
});

it("drops failed evaluations on an input", async () => {
  const { source, context, consumer } = await filteredSource(DROP);
  source.push(batchFrom("a", "broken 1", "drop", "broken 2"));
  const delivery = await consumer.receive(10, NEVER);
  expect(texts(delivery.batch)).toEqual(["a"]);
  expect(context.accounting.snapshot()).toMatchObject({ filtered: 1, rejected: 2 });
  await delivery.commit();
  expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "reject", "ack", "reject"]);
});

it("fails only that message on an output, so that a dlq can take it", async () => {
  const { sink, publisher } = await filteredSink();
  const outcomes = await publisher.send(batchFrom("a", "broken", "b"), NEVER);
  expect(outcomes![1]).toMatchObject({ type: "failed", error: { kind: "permanent", onError: "fail" } });
  expect(texts(sink.messages)).toEqual(["a", "b"]);
});

it("drops failed evaluations on an output", async () => {
  const { sink, publisher } = await filteredSink(DROP);
  const outcomes = await publisher.send(batchFrom("a", "broken"), NEVER);
  expect(outcomes).toEqual([{ type: "accepted" }, { type: "filtered", error: expect.anything() as unknown }]);
  expect(texts(sink.messages)).toEqual(["a"]);
});

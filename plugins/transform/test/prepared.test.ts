import { batchOf, Message, type MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { CollectingPublisher } from "@mqb/testkit";
import { expect, it } from "vitest";
import { never, publisherFor } from "./support.ts";

const documents = (...payloads: string[]) => batchOf(payloads.map((payload) => new Message(payload)));

it("sends the result of each prepared batch, in any order", async () => {
  const sink = new CollectingPublisher();
  const publisher = await publisherFor({ mapping: { k: "$.a" } }, sink);
  const [first, second] = [documents('{"a":1}', "broken"), documents('{"a":2}')];
  publisher.unsafePrepareSend!(second);
  publisher.unsafePrepareSend!(first);
  expect(sink.sends).toEqual([]);
  const outcomes = await publisher.send(first, never);
  expect(outcomes!.map(({ type }) => type)).toEqual(["accepted", "failed"]);
  expect(await publisher.send(second, never)).toBeUndefined();
  expect(sink.messages.map((message) => message.text())).toEqual(['{"k":1}', '{"k":2}']);
});

it("transforms a prepared batch again on a retry", async () => {
  const sink = new CollectingPublisher();
  const publisher = await publisherFor({ mapping: { k: "$.a" } }, sink);
  const batch = documents('{"a":1}');
  publisher.unsafePrepareSend!(batch);
  await publisher.send(batch, never);
  await publisher.send(batch, never);
  expect(sink.sends[1]).not.toBe(sink.sends[0]);
  expect(sink.messages.map((message) => message.text())).toEqual(['{"k":1}', '{"k":1}']);
});

it("announces the transformed batch to the inner publisher, unless it is empty", async () => {
  const announced: MessageBatch[] = [];
  const sink = Object.assign(new CollectingPublisher(), {
    unsafePrepareSend: (batch: MessageBatch) => void announced.push(batch),
  });
  const publisher = await publisherFor({ mapping: { k: "$.a" } }, sink);
  const [first, second] = [documents('{"a":1}', "broken"), documents("broken")];
  publisher.unsafePrepareSend!(first);
  publisher.unsafePrepareSend!(second);
  await publisher.send(first, never);
  await publisher.send(second, never);
  expect(announced).toEqual(sink.sends);
  expect(announced).toHaveLength(1);
});

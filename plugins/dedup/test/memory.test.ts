import { Message } from "@mqb/core/plugin";
import { FakeScope, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { NEVER, open } from "./setup.ts";

async function deliver(opened: Awaited<ReturnType<typeof open>>, ...payloads: string[]): Promise<string[]> {
  opened.source.push(payloads.map((payload) => new Message(payload)));
  const { batch, commit } = await opened.consumer.receive(100, NEVER);
  await commit();
  return texts(batch);
}

it("is shared by routes that name it, and keeps its keys across reconnects", async () => {
  const scope = new FakeScope();
  const one = await open({ store: "memory://orders" }, { scope, route: "one" });
  expect(await deliver(one, "a")).toEqual(["a"]);
  await one.consumer.close();
  const two = await open({ store: "memory://orders" }, { scope, route: "two" });
  const other = await open({ store: "memory://" }, { scope, route: "two" });
  expect([await deliver(two, "a", "b"), await deliver(other, "a")]).toEqual([["b"], ["a"]]);
});

it("evicts the oldest keys beyond max_keys and warns once", async () => {
  const opened = await open({ store: "memory://?max_keys=2" });
  await deliver(opened, "a", "b", "c");
  await deliver(opened, "d");
  expect(await deliver(opened, "c", "d", "a")).toEqual(["a"]);
  expect(await deliver(opened, "b")).toEqual(["b"]);
  expect(opened.context.log.at("warn")).toEqual([expect.stringMatching(/memory:\/\/test .*max_keys=2/)]);
});

it("warns once about messages without the key, which use their ID", async () => {
  const opened = await open({ key: "${payload:k}" });
  const { source, consumer, context } = opened;
  const message = new Message("{}");
  source.push([message, new Message("{}"), message]).push([new Message("{}")]);
  const { batch, commit } = await consumer.receive(10, NEVER);
  await commit();
  expect(batch.length).toBe(2);
  await consumer.receive(10, NEVER);
  expect(context.log.at("warn")).toEqual([expect.stringContaining("3 of 3 messages")]);
  expect(context.log.at("debug")).toHaveLength(1);
});

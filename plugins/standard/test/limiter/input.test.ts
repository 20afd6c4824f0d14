import type { InputCapabilities } from "@mqb/core/plugin";
import { isEndOfInput } from "@mqb/core/plugin";
import { fakeContext, isPending, messageBatch, ScriptedConsumer, within } from "@mqb/testkit";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";
import { NEVER } from "../setup.ts";

async function setUp(messages_per_second: number, draining = false, below: Partial<InputCapabilities> = {}) {
  const context = fakeContext({ drain: draining ? {} : undefined, below });
  const source = new ScriptedConsumer();
  const consumer = await standard.middlewares!["limiter"]!.input!(source, { messages_per_second }, context);
  return { clock: context.clock, source, consumer };
}

it("requests at most a quarter second of messages, and at least one", async () => {
  const { clock, source, consumer } = await setUp(100);
  source.push(messageBatch(100));
  expect((await consumer.receive(512, NEVER)).batch.length).toBe(25);
  const second = consumer.receive(10, NEVER);
  await clock.advance(249);
  expect(source.requested).toEqual([25]);
  await clock.advance(1);
  expect((await within(second, "a delivery arrives")).batch.length).toBe(10);
  const slow = await setUp(0.25);
  slow.source.push(messageBatch(2));
  expect((await slow.consumer.receive(512, NEVER)).batch.length).toBe(1);
});

it.each(["its signal aborts", "it closes"])("ends a pause with nothing when %s", async (how) => {
  const { clock, source, consumer } = await setUp(0.001);
  source.push(messageBatch(2));
  await consumer.receive(1, NEVER);
  const stop = new AbortController();
  const waiting = consumer.receive(1, stop.signal);
  await clock.waiting();
  if (how === "it closes") await consumer.close();
  else stop.abort();
  expect((await within(waiting, "it ends")).batch.length).toBe(0);
  expect(source.violations).toEqual([]);
  expect(clock.pending).toBe(0);
});

it("does not treat its delay as the end of a drain", async () => {
  const { clock, source, consumer } = await setUp(0.5, true);
  source.push(messageBatch(2)).pushEnd();
  expect((await consumer.receive(512, NEVER)).batch.length).toBe(1);
  const idle = new AbortController();
  const second = consumer.receive(512, idle.signal);
  await clock.advance(1_000);
  expect([source.requested.length, await isPending(second)]).toEqual([2, true]);
  // Simulates the route's idle timeout.
  idle.abort();
  const pause = await within(second, "it returns");
  expect(pause.batch.length).toBe(0);
  await pause.commit();
  const again = consumer.receive(512, NEVER);
  await clock.advance(999);
  expect(await isPending(again)).toBe(true);
  await clock.advance(1);
  const delivery = await within(again, "the message arrives after its delay");
  expect(delivery.batch.at(0).text()).toBe("message 1");
  await delivery.commit();
  await expect(within(consumer.receive(512, NEVER), "the end comes at once")).rejects.toSatisfy(isEndOfInput);
});

it("in a drain, returns a delivery immediately if the source does not redeliver", async () => {
  const { clock, source, consumer } = await setUp(0.5, true, { redelivery: "none" });
  source.push(messageBatch(2));
  await consumer.receive(512, NEVER);
  const stop = new AbortController();
  const second = consumer.receive(512, stop.signal);
  await clock.waiting();
  stop.abort();
  expect((await within(second, "a delivery arrives")).batch.length).toBe(1);
});

import { batchOf, type Closing, type InputCapabilities, Message, type MessageBatch, MqbError } from "@mqb/core/plugin";
import { ScriptedConsumer } from "@mqb/testkit";
import { expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { batchFrom, byK, contextWith, definition, endRoute, never, storeOf } from "./setup.ts";

const config: AggregateConfig = { ...byK, consistency: "shared", store: "memory:", fields: { n: "count" } };
const ROW = '{"k":1}';
const QUEUE = { stableIds: false, orderedCommit: false };
const FILE = { stableIds: false, orderedCommit: true };

const line = (n: number, payload = ROW): MessageBatch =>
  Object.assign(batchFrom([payload]), { locate: () => `line ${n}` });

/** Starts the runs of one route, which share a store. */
function createRoute(below: Partial<InputCapabilities>) {
  const base = contextWith();
  const store = { isDown: false, writes: () => storeOf(base).calls.putMany };
  async function openStore() {
    if (store.isDown) throw new MqbError("MQB_TEST_DOWN", "connection", "the store is down");
    return storeOf(base).view();
  }

  async function start() {
    let closing: Closing | undefined;
    const context = contextWith({ below, openStore, closing: () => closing });
    const source = new ScriptedConsumer();
    const consumer = await definition.input!(source, config, context);

    async function receive(batch: MessageBatch, acks: boolean): Promise<number[]> {
      source.push(batch);
      const delivery = await consumer.receive(100, never);
      if (acks) await delivery.commit();
      return Array.from(delivery.batch, (message) => (message.json() as { a: { n: number } }).a.n);
    }

    return {
      context,
      deliver: (batch = batchFrom([ROW])) => receive(batch, true),
      abandon: (batch = batchFrom([ROW])) => receive(batch, false),
      async end(reason: Closing["reason"] = "stop"): Promise<void> {
        closing = { reason };
        await consumer.close();
        await endRoute(context);
      },
    };
  }

  async function leave(batch?: MessageBatch): Promise<void> {
    const run = await start();
    await run.abandon(batch);
    await run.end();
  }

  return { start, leave, store };
}

it("an abandoned message gets its result once, however many runs end before it returns", async () => {
  const { start, leave } = createRoute(QUEUE);
  await leave();
  await (await start()).end();
  await leave(batchFrom(['{"k":2}']));
  await leave();

  const run = await start();
  expect(await run.deliver(batchFrom([ROW, ROW, '{"k":2}']))).toEqual([1, 2, 1]);
});

it("a stop with everything acknowledged stores nothing", async () => {
  const { start, store } = createRoute(FILE);
  const first = await start();
  await first.deliver(line(1));
  await first.end();

  expect(store.writes()).toBe(1);
  expect(await (await start()).deliver(line(1))).toEqual([2]);
});

it("a run that crashes does not leave the messages that it has taken", async () => {
  const { start, leave } = createRoute(QUEUE);
  await leave();

  expect(await (await start()).deliver()).toEqual([1]);
  expect(await (await start()).deliver()).toEqual([2]);
});

it("a message that does not return is forgotten five minutes after the first batch", async () => {
  const { start, leave } = createRoute(QUEUE);
  await leave(batchFrom([ROW, ROW]));

  const run = await start();
  await run.context.clock.advance(3600_000);
  expect(await run.deliver()).toEqual([1]);
  await run.context.clock.advance(6 * 60_000);
  expect(await run.deliver()).toEqual([3]);
});

it("a drain that completes forgets the messages that did not return, unless they have a stable id", async () => {
  for (const [stableIds, expected] of [
    [false, 2],
    [true, 1],
  ] as const) {
    const { start, leave } = createRoute({ ...QUEUE, stableIds });
    const batch = batchOf([new Message(ROW)]);
    await leave(batch);
    await (await start()).end("end");

    expect(await (await start()).deliver(batch)).toEqual([expected]);
  }
});

it("another message on the same line of a replaced file is counted", async () => {
  const { start, leave } = createRoute(FILE);
  await leave(line(1));

  expect(await (await start()).deliver(line(1, '{"k":1,"other":true}'))).toEqual([2]);
});

it("an equal payload is counted if the source loses its messages with the process", async () => {
  const { start, leave } = createRoute({ ...QUEUE, redelivery: "in-process" });
  await leave();

  expect(await (await start()).deliver()).toEqual([2]);
});

it("replicas that end together keep each other's messages, and a standby takes them", async () => {
  const { start } = createRoute(QUEUE);
  const [first, second, standby] = [await start(), await start(), await start()];
  await first.abandon();
  await second.abandon();
  await Promise.all([first.end(), second.end()]);

  expect((await standby.deliver(batchFrom([ROW, ROW, ROW]))).toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
});

it("a route warns if it ends between two connections and cannot reach its store", async () => {
  const { start, store } = createRoute(QUEUE);
  const run = await start();
  await run.abandon();
  store.isDown = true;
  await run.end("reconnect");

  expect(run.context.log.entries).toMatchObject([
    { level: "warn", message: expect.stringContaining("the next run counts them again: the store is down") },
  ]);
});

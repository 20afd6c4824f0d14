import { createBridge, createRegistry } from "@mqb/core";
import { batchStage, defineMiddleware, eachMessage, Message } from "@mqb/sdk";
import { ANY_CONFIG, CollectingPublisher, FakeClock, fakePlugin, messageBatch, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { range } from "../../src/batch/join.ts";
import standard from "../../src/index.ts";
import { packPublisher, packSchema } from "../../src/pack.ts";
import { NEVER } from "../setup.ts";

const LIMITER = { limiter: { messages_per_second: 5 } };

const tenParts = defineMiddleware({
  description: "Splits each message, however many were requested.",
  schema: ANY_CONFIG,
  ...batchStage(() =>
    eachMessage((message) => Array.from(range(0, 10), (part) => new Message(`${message.text()}.${part}`))),
  ),
});

/** Starts a route whose messages pass `steps` in the written order. */
async function start(side: string, steps: readonly object[], source: ScriptedConsumer, concurrency = 1) {
  const clock = new FakeClock();
  const sink = new CollectingPublisher();
  const times: number[] = [];
  sink.failWhen(() => void times.push(clock.monotonic()));

  const fakes = fakePlugin(
    { source: { consumer: source }, sink: { publisher: sink } },
    { middlewares: { ten_parts: tenParts } },
  );
  const bridge = createBridge({ registry: createRegistry([standard, fakes]), clock });
  const middlewaresOf = (own: string) => (own === side ? steps.toReversed() : []);
  const config: object = {
    input: { source: {}, middlewares: middlewaresOf("input") },
    output: { sink: {}, middlewares: middlewaresOf("output") },
    concurrency,
    batch_size: 20,
  };
  const route = bridge.route("r", config);
  await route.start();
  return { clock, sink, times, route };
}

async function expectFortyPaced({ clock, sink, times, route }: Awaited<ReturnType<typeof start>>): Promise<void> {
  expect(await clock.runUntil(route.done, 9000)).toMatchObject({ outcome: "completed" });
  expect([times.length, new Set(sink.messages.map((message) => message.text())).size]).toEqual([40, 40]);

  const perSecond = times.map((from) => times.filter((time) => time >= from && time <= from + 1000).length);
  expect(Math.max(...perSecond)).toBeLessThanOrEqual(6);
}

describe.each(["input", "output"])("a limit of 5 per second on the %s", (side) => {
  it.each([1, 4])("paces each message with concurrency %i", async (concurrency) => {
    const source = new ScriptedConsumer().push(messageBatch(40)).pushEnd();
    await expectFortyPaced(await start(side, [LIMITER], source, concurrency));
  });

  it.each([1, 4])("paces the parts of a split with concurrency %i", async (concurrency) => {
    const source = new ScriptedConsumer().push(messageBatch(4)).pushEnd();
    await expectFortyPaced(await start(side, [{ ten_parts: {} }, LIMITER], source, concurrency));
  });

  it("keeps the finished work at a stop, and starts no more", async () => {
    const source = new ScriptedConsumer().push(messageBatch(40));
    const { clock, sink, route } = await start(side, [LIMITER], source);
    await clock.runUntil(sink.collected(8));
    void route.stop();

    expect(await clock.runUntil(route.done, 100)).toMatchObject({ outcome: "stopped", accounting: { delivered: 8 } });
    expect(sink.messages).toHaveLength(8);
  });
});

it("paces the messages of an unpacked frame", async () => {
  const frames = new CollectingPublisher();
  await packPublisher(frames, packSchema.parse({})).send(messageBatch(40), NEVER);
  const source = new ScriptedConsumer().push(frames.messages).pushEnd();
  await expectFortyPaced(await start("input", [{ unpack: {} }, LIMITER], source));
});

it("does not divide a batch that is packed afterwards", async () => {
  const source = new ScriptedConsumer().push(messageBatch(20)).pushEnd();
  const { clock, sink, route } = await start("output", [LIMITER, { pack: {} }], source);
  await clock.runUntil(route.done);
  expect(sink.messages).toHaveLength(1);
});

describe.each([1, 0.5])("a limit of %d per second in a branch of a fan-out", (rate) => {
  it.each([0, 3])("lets a stop finish after %i messages that did not have to wait", async (spaced) => {
    const [clock, source] = [new FakeClock(), new ScriptedConsumer()];
    const [fast, slow] = [new CollectingPublisher(), new CollectingPublisher()];
    const fakes = fakePlugin({ source: { consumer: source }, fast: { publisher: fast }, slow: { publisher: slow } });
    const config: object = {
      input: { source: {} },
      output: { fanout: [{ fast: {} }, { slow: {}, middlewares: [{ limiter: { messages_per_second: rate } }] }] },
    };
    const route = createBridge({ registry: createRegistry([standard, fakes]), clock }).route("r", config);
    await route.start();

    for (let i = 0; i < spaced; i++) {
      source.push(messageBatch(1));
      await clock.advance(10_000);
    }
    source.push(messageBatch(40));
    await clock.runUntil(slow.collected(spaced + 2));
    void route.stop();

    const { outcome, accounting } = await clock.runUntil(route.done);
    expect(outcome).toBe("stopped");
    expect([fast.messages.length, slow.messages.length]).toEqual([accounting.delivered, accounting.delivered]);
  });
});

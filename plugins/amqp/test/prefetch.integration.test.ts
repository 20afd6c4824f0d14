import type { Consumer, OpenContext } from "@mqb/sdk";
import { disposeSession, fakeContext } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createQueue, endpoint, parse, returnFirst, withChannel } from "./broker.ts";

const QUORUM = { "x-queue-type": "quorum" };
const BODIES = Array.from({ length: 30 }, (_, index) => String(index));

const readyIn = async (queue: string) =>
  (await withChannel((channel) => channel.queueDeclare(queue, { passive: true }))).messageCount;

async function open(queue: string, context: OpenContext, options = {}): Promise<Consumer> {
  const consumer = await endpoint.input!.open(parse({ queue, prefetch_count: 8, ...options }), context);
  onTestFinished(async () => {
    await consumer.close();
    await disposeSession(context.session);
  });
  return consumer;
}

it.each([{}, QUORUM, { ...QUORUM, "x-single-active-consumer": true }])(
  "prefetches a full window of new messages without waiting for an ack %j",
  async (args) => {
    const queue = await createQueue(args, BODIES);
    await open(queue, fakeContext());
    await expect.poll(() => readyIn(queue)).toBeLessThanOrEqual(BODIES.length - 8);
  },
);

it("activates a standby only after the message in progress is settled", async () => {
  const queue = await createQueue({ ...QUORUM, "x-single-active-consumer": true }, BODIES);
  await returnFirst(queue, 2);
  const context = fakeContext({ keepsOrder: true });
  const delivery = await (await open(queue, context)).receive(1, context.signal);
  const standby = await open(queue, fakeContext({ keepsOrder: true }));

  await context.clock.advance(30_000);
  // Each query opens a connection, which takes more round trips than replacing a consumer.
  for (let query = 0; query < 3; query++) expect(await readyIn(queue)).toBe(BODIES.length - 1);

  await delivery.commit();
  expect((await standby.receive(1, context.signal)).batch.at(0).text()).toBe("1");
});

it("halves the prefetch after a consumer timeout, until the route is fast again", async () => {
  const queue = await createQueue({}, BODIES);
  const context = fakeContext();
  const expired = await open(await createQueue({ "x-consumer-timeout": 200 }, BODIES), context);
  await expect.poll(() => context.log.at("warn")).toEqual([expect.stringContaining("with a prefetch of 4")]);
  await expired.close();

  const consumer = await open(queue, context);
  await expect.poll(() => readyIn(queue)).toBe(BODIES.length - 4);

  for (let acks = 0; acks < 9; acks++) await (await consumer.receive(1, context.signal)).commit();
  await expect.poll(() => readyIn(queue)).toBeLessThanOrEqual(BODIES.length - 9 - 8);
});

describe("max_prefetch_count", () => {
  const MANY = Array.from({ length: 400 }, (_, index) => String(index));
  const SINGLE_ACTIVE = { "x-single-active-consumer": true };

  /** `step` finishes one full window, which takes `ms`. `window` is the number of messages that then wait. */
  async function setUp(args: object, hasOther = false) {
    const queue = await createQueue(args, MANY);
    const context = fakeContext();
    const consumer = await open(queue, context, { max_prefetch_count: 32, no_declare_queue: true });
    const received: string[] = [];
    let held = 0;

    async function window(): Promise<number> {
      for (let last = -1, ready = await readyIn(queue); ; last = ready, ready = await readyIn(queue))
        if (ready === last) return MANY.length - received.length - held - ready;
    }
    async function step(ms: number): Promise<void> {
      await window();
      const { batch, commit } = await consumer.receive(100, context.signal);
      received.push(...Array.from(batch, (message) => message.text()));
      await context.clock.advance(ms);
      await commit();
    }

    await step(0);
    if (hasOther) {
      const before = await window();
      await open(queue, fakeContext(), { no_declare_queue: true });
      held = (await window()) - before;
    }
    return { step, window, received };
  }

  it.each([{}, QUORUM])("follows the pace of the route, and keeps the order %j", async (args) => {
    const { step, window, received } = await setUp(args);
    for (let i = 0; i < 3; i++) await step(100);
    await expect.poll(window).toBe(32);
    for (let i = 0; i < 3; i++) await step(10_000);
    await expect.poll(window).toBe(8);
    expect(received).toEqual(MANY.slice(0, received.length));
  });

  it.each([{}, QUORUM, SINGLE_ACTIVE, { ...QUORUM, ...SINGLE_ACTIVE }])(
    "has no effect beside another consumer or a standby %j",
    async (args) => {
      const { step, window } = await setUp(args, true);
      for (let i = 0; i < 4; i++) await step(100);
      await expect.poll(window).toBe(8);
    },
  );
});

describe.each([{}, QUORUM])("a route that keeps the order of the queue %j", (args) => {
  const WARNING = [expect.stringContaining("has other consumers")];

  it("warns of a consumer that was there first or joins later", async () => {
    const queue = await createQueue(args, ["a"]);
    const [first, second] = [fakeContext({ keepsOrder: true }), fakeContext({ keepsOrder: true })];
    const delivery = await (await open(queue, first)).receive(1, first.signal);
    await first.clock.advance(10_000);
    await readyIn(queue);
    expect(first.log.at("warn")).toEqual([]);

    await delivery.commit();
    await open(queue, second);
    expect(second.log.at("warn")).toEqual(WARNING);
    await first.clock.advance(10_000);
    await expect.poll(() => first.log.at("warn")).toEqual(WARNING);
  });

  it("does not read past the messages that its previous connection holds", async () => {
    const queue = await createQueue(args, BODIES);
    const context = fakeContext({ keepsOrder: true });
    const previous = await open(queue, context);
    await expect(open(queue, context)).rejects.toMatchObject({ kind: "connection" });

    await previous.close();
    await expect.poll(() => readyIn(queue)).toBe(BODIES.length);
    const consumer = await open(queue, context);
    const received: string[] = [];
    while (received.length < BODIES.length) {
      const { batch, commit } = await consumer.receive(100, context.signal);
      received.push(...Array.from(batch, (message) => message.text()));
      await commit();
    }
    expect(received).toEqual(BODIES);
  });
});

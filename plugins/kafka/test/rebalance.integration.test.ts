import { createBridge, createRegistry, type Route } from "@mqb/core";
import type { Consumer, Delivery, Message } from "@mqb/core/plugin";
import { Session } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin, { type KafkaOptions } from "../src/index.ts";
import { addPartitions, createTopic, produce, withAdmin } from "./admin.ts";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { openInput } from "./open.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const LONG = { timeout: 300_000 };
const FAST_OPTIONS: KafkaOptions["consumer_options"] = [
  ["heartbeat.interval.ms", "200"],
  ["session.timeout.ms", "8000"],
  ["fetch.wait.max.ms", "50"],
];

async function topicWithRecords(partitions: number, count: number): Promise<KafkaOptions & { readonly topic: string }> {
  const topic = freshName();
  await createTopic(topic, { numPartitions: partitions });
  await produce(
    topic,
    Array.from({ length: count }, (_, n) => ({ partition: n % partitions, value: `${n}` })),
  );
  return { url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS };
}

async function committed(group: string): Promise<number[]> {
  const [found] = await withAdmin((admin) => admin.fetchOffsets({ groupId: group }));
  const partitions = [...(found?.partitions ?? [])].sort((a, b) => a.partition - b.partition);
  return partitions.map(({ offset }) => Number(offset));
}

/** Receives a number of messages without committing. */
async function receive(consumer: Consumer, count: number): Promise<Delivery[]> {
  const deliveries: Delivery[] = [];
  for (let received = 0; received < count; ) {
    const delivery = await consumer.receive(10, AbortSignal.timeout(60_000));
    if (delivery.batch.length === 0) throw new Error(`received ${received} of ${count} messages`);
    deliveries.push(delivery);
    received += delivery.batch.length;
  }
  return deliveries;
}

const assignedTo = (consumer: Consumer): number => {
  const { details } = consumer.status!();
  return (details as { readonly assigned: readonly string[] }).assigned.length;
};

const numbers = (messages: Iterable<Message>): number[] => Array.from(messages, (message) => Number(message.text()));

function routeInto(sink: CollectingPublisher, input: KafkaOptions, extra: object = {}): Route {
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
  const route = {
    reconnect_interval_ms: 50,
    startup_timeout_ms: 60_000,
    input: { kafka: input },
    output: { sink: {} },
    ...extra,
  };
  return createBridge({ registry }).route("r", route);
}

await withKafka(() => {
  describe("a consumer group", () => {
    it("keeps its member while a sink takes longer than the session, and delivers each batch once", LONG, async () => {
      const input = await topicWithRecords(1, 30);
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      const sink = new CollectingPublisher();
      sink.stall();
      const url = `${proxy.address.host}:${proxy.address.port}`;
      const route = routeInto(sink, { ...input, url }, { batch_size: 10 });
      await route.start();
      await eventually(() => sink.inFlight > 0, "a batch at the sink");
      const heartbeats = (): number => proxy.requestCounts.get(API.HEARTBEAT) ?? 0;
      // More than a session's worth; without heartbeats the member would be evicted.
      const target = heartbeats() + 50;
      await eventually(() => heartbeats() >= target, "heartbeats", 40_000);
      sink.release();
      await eventually(async () => (await committed(input.topic))[0] === 30, "everything to be committed");
      expect(numbers(sink.messages)).toEqual(Array.from({ length: 30 }, (_, n) => n));
      expect(route.status().input?.details).toMatchObject({ rebalances: 0 });
      await route.stop();
      proxy.close();
    });

    it(
      "shares partitions with a second member without loss, concurrent duplicates or decreasing commits",
      LONG,
      async () => {
        const input = await topicWithRecords(4, 400);
        const sinks = [new CollectingPublisher(), new CollectingPublisher()];
        const first = routeInto(sinks[0]!, input, { batch_size: 5 });
        await first.start();
        await sinks[0]!.collected(50);
        const second = routeInto(sinks[1]!, input, { batch_size: 5 });
        await second.start();
        await eventually(
          async () => (await committed(input.topic)).join() === "100,100,100,100",
          "all to be committed",
          60_000,
        );
        const values = sinks.flatMap((sink) => numbers(sink.messages));
        expect(new Set(values).size).toBe(400);
        // At most the messages that were in flight when the second member joined.
        expect(values.length - 400).toBeLessThanOrEqual(20);
        await Promise.all([first.stop(), second.stop()]);
      },
    );

    it("writes nothing that it handled before a freeze that outlasted its session", LONG, async () => {
      const input = await topicWithRecords(1, 1);
      const sessionMs = 3000;
      const consumer_options: KafkaOptions["consumer_options"] = [
        ...FAST_OPTIONS!,
        ["session.timeout.ms", `${sessionMs}`],
      ];
      const sink = new CollectingPublisher();
      const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
      const config = { input: { kafka: { ...input, consumer_options } }, output: { sink: {} } };
      let calls = 0;
      const handler = async (message: Message): Promise<Message> => {
        await Promise.resolve();
        if (++calls === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, sessionMs);
        return message;
      };
      const route = createBridge({ registry }).route("r", { ...config, handler });

      await route.start();
      await eventually(async () => (await committed(input.topic))[0] === 1, "the commit", 60_000);
      await route.stop();
      expect(numbers(sink.messages)).toEqual([0]);
      expect(route.status().accounting.nacked).toBe(1);
    });

    it("skips the commit of a reassigned partition", LONG, async () => {
      const input = await topicWithRecords(2, 20);
      const options = {
        ...input,
        consumer_options: [...FAST_OPTIONS!, ["max.poll.interval.ms", "8000"] as [string, string]],
      };
      const slow = await openInput(options);
      const held = await receive(slow, 20);
      // The second member waits six seconds for the deliveries of the first one, no longer.
      const other = await openInput(options);
      const delivery = await other.receive(100, AbortSignal.timeout(60_000));
      const received = numbers(delivery.batch);
      expect(received).toHaveLength(10);
      for (const pending of held) await pending.commit();
      await eventually(
        async () => (await committed(input.topic)).filter((offset) => offset === 10).length === 1,
        "one partition to be committed",
        20_000,
      );
      expect(slow.status?.().details).toMatchObject({ late_commits: 1 });
      await delivery.commit();
      await eventually(
        async () => (await committed(input.topic)).every((offset) => offset === 10),
        "both to be committed",
        20_000,
      );
      await Promise.all([slow.close(), other.close()]);
    });

    it("does not redeliver from partitions that it keeps in a rebalance", LONG, async () => {
      const input = await topicWithRecords(4, 40);
      const first = await openInput(input);
      const before = await receive(first, 40);
      const second = await openInput(input);
      const waiting = first.receive(10, AbortSignal.timeout(60_000));
      for (const pending of before) await pending.commit();
      await eventually(() => assignedTo(second) === 2, "a share");
      await eventually(() => assignedTo(first) === 2, "a share");
      await produce(
        input.topic,
        [0, 1, 2, 3].map((partition) => ({ partition, value: `${40 + partition}` })),
      );
      const values = numbers((await waiting).batch);
      expect(values.length).toBeGreaterThan(0);
      expect(values.every((number) => number >= 40)).toBe(true);
      await Promise.all([first.close(), second.close()]);
      expect((await committed(input.topic)).every((offset) => offset >= 10)).toBe(true);
    });

    it("resumes at the first nacked message and commits nothing after it", LONG, async () => {
      const input = await topicWithRecords(1, 10);
      const consumer = await openInput(input);
      const first = await consumer.receive(4, AbortSignal.timeout(60_000));
      const second = await consumer.receive(4, AbortSignal.timeout(60_000));
      await first.commit(numbers(first.batch).map((number) => (number < 2 ? { type: "ack" } : { type: "nack" })));
      await second.commit();
      const redelivered = await consumer.receive(10, AbortSignal.timeout(60_000));
      expect(numbers(redelivered.batch)[0]).toBe(2);
      await eventually(async () => (await committed(input.topic))[0] === 2, "the position before the nack");
      await consumer.close();
      expect(await committed(input.topic)).toEqual([2]);
    });

    it("notices partitions that are added", LONG, async () => {
      const input = await topicWithRecords(1, 1);
      const options: KafkaOptions = {
        ...input,
        consumer_options: [...FAST_OPTIONS!, ["topic.metadata.refresh.interval.ms", "1000"]],
      };
      const consumer = await openInput(options);
      await (await consumer.receive(10, AbortSignal.timeout(60_000))).commit();
      await addPartitions(input.topic, 3);
      await eventually(() => assignedTo(consumer) === 3, "three partitions");
      await produce(input.topic, [{ partition: 2, value: "7" }]);
      expect(numbers((await consumer.receive(10, AbortSignal.timeout(60_000))).batch)).toEqual([7]);
      await consumer.close();
    });
  });

  describe("a subscriber", () => {
    it("receives new records, and unsettled ones after a reconnect", LONG, async () => {
      const { group_id: _, ...input } = await topicWithRecords(1, 3);
      const session = new Session();
      const first = await openInput(input, { session });
      await produce(input.topic, [{ value: "3" }, { value: "4" }]);
      const delivery = await first.receive(10, AbortSignal.timeout(60_000));
      expect(numbers(delivery.batch)).toContain(3);
      await first.close();
      await produce(input.topic, [{ value: "5" }]);
      const second = await openInput(input, { session });
      const values: number[] = [];
      while (!values.includes(5)) {
        const extra = await second.receive(10, AbortSignal.timeout(60_000));
        values.push(...numbers(extra.batch));
        await extra.commit();
      }
      expect(values).toEqual([3, 4, 5]);
      await second.close();
    });
  });
});

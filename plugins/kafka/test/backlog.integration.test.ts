import type { Consumer, Delivery, OpenContext } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { KafkaClient } from "../src/client/client.ts";
import { kafkaSchema } from "../src/config.ts";
import type { KafkaOptions } from "../src/index.ts";
import { openBacklog } from "../src/source/backlog.ts";
import { addPartitions, committedTotal, kafkajs, produce, recreateTopic, withAdmin } from "./admin.ts";
import { contextFor, openInput } from "./open.ts";
import { topicWith } from "./routes.ts";
import { freshName, KAFKA_URL, withKafka } from "./server.ts";

/** The `acked` and `end` offsets by partition name. */
type Offsets = Record<string, readonly [acked: number, end: number]>;

const POLL = { timeout: 30_000 };
const FAST_OPTIONS: [string, string][] = [
  ["heartbeat.interval.ms", "200"],
  ["fetch.wait.max.ms", "50"],
];

function records(count: number, partition = 0): { value: string; partition: number }[] {
  return Array.from({ length: count }, (_, n) => ({ value: `${n}`, partition }));
}

function source(topic: string | string[], options: KafkaOptions = {}): KafkaOptions {
  return { url: KAFKA_URL, topic, group_id: freshName("group"), consumer_options: FAST_OPTIONS, ...options };
}

/** Without the `context` of a reader, the probe knows only what the broker tells it, like that of another replica. */
async function probeOf(options: KafkaOptions, context = contextFor("input")): Promise<() => Promise<Offsets>> {
  const probe = (await openBacklog(kafkaSchema.parse(options), context))!;
  onTestFinished(() => probe.close());
  return async () => {
    const { partitions } = (await probe.measure(AbortSignal.timeout(30_000)))!;
    return Object.fromEntries(
      Array.from(partitions!, ([name, { acked, end }]) => [name, [Number(acked), Number(end)]]),
    );
  };
}

async function readerOf(options: KafkaOptions, context: Partial<OpenContext> = {}): Promise<Consumer> {
  const consumer = await openInput(options, context);
  onTestFinished(() => consumer.close());
  await expect.poll(() => consumer.status!().pending, POLL).toBeDefined();
  return consumer;
}

/** Receives `count` messages, and returns the function that acknowledges them. */
async function hold(consumer: Consumer, count: number): Promise<() => Promise<void>> {
  const deliveries: Delivery[] = [];
  for (let remaining = count; remaining > 0; ) {
    const delivery = await consumer.receive(remaining, AbortSignal.timeout(30_000));
    expect(delivery.batch.length).toBeGreaterThan(0);
    remaining -= delivery.batch.length;
    deliveries.push(delivery);
  }
  return async () => {
    for (const delivery of deliveries) await delivery.commit();
  };
}

async function acknowledge(consumer: Consumer, count: number): Promise<void> {
  await (await hold(consumer, count))();
}

/** Writes records in a transaction, and leaves it open. */
async function transactionWith(topic: string, count: number) {
  const producer = kafkajs.producer({ transactionalId: freshName(), idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: records(count) });
  return transaction;
}

function deleteBefore(topic: string, offset: number): Promise<void> {
  return withAdmin(async (admin) => {
    await admin.fetchTopicOffsets(topic);
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: `${offset}` }] });
  });
}

await withKafka(() => {
  describe("the offsets in the backlog", { timeout: 120_000 }, () => {
    it("follow the acks of another replica in several topics with empty partitions", async () => {
      const [a, b] = [await topicWith(records(3), { numPartitions: 2 }), await topicWith(records(2))];
      const options = source([a, b]);
      const measure = await probeOf(options);
      const unread = { [`${a}/0`]: [0, 3], [`${a}/1`]: [0, 0], [`${b}/0`]: [0, 2] };
      expect(await measure()).toEqual(unread);

      const ack = await hold(await readerOf(options), 5);
      expect(await measure()).toEqual(unread);
      await ack();
      await expect.poll(measure, POLL).toEqual({ [`${a}/0`]: [3, 3], [`${a}/1`]: [0, 0], [`${b}/0`]: [2, 2] });
    });

    it("end where a drain does, for its own probe", async () => {
      const topic = await topicWith(records(2));
      const [options, context] = [source(topic), contextFor("input", { drain: {} })];
      await (await hold(await readerOf(options, context), 2))();
      await produce(topic, records(3));

      expect(await (await probeOf(options, context))()).toEqual({ [`${topic}/0`]: [2, 2] });
      await expect.poll(await probeOf(options), POLL).toEqual({ [`${topic}/0`]: [2, 5] });
    });

    it("stay before a nacked message", async () => {
      const topic = await topicWith(records(3));
      const [options, context] = [source(topic), contextFor("input")];
      const reader = await readerOf(options, context);
      const delivery = await reader.receive(3, AbortSignal.timeout(30_000));
      await delivery.commit([{ type: "ack" }, { type: "nack" }, { type: "ack" }]);

      expect(await (await probeOf(options, context))()).toEqual({ [`${topic}/0`]: [1, 3] });
      await expect.poll(await probeOf(options), POLL).toEqual({ [`${topic}/0`]: [1, 3] });
    });

    it.each<[string, KafkaOptions]>([
      ["latest", { start_from: "latest" }],
      ["a time", { start_from: "2100-01-01T00:00:00Z" }],
      ["an offset after the end", { offset: 4 }],
    ])("do not pass the messages that arrive after a start at %s", async (_, start) => {
      const topic = await topicWith(records(2));
      const options = source(topic, start);
      const measure = await probeOf(options);
      expect(await measure()).toEqual({ [`${topic}/0`]: [0, 2] });

      const reader = await readerOf(options);
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [2, 2] });
      await produce(topic, records(3));
      const ack = await hold(reader, 3);
      expect(await measure()).toEqual({ [`${topic}/0`]: [2, 5] });
      await ack();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [5, 5] });
    });

    it.each([
      ["with", {}],
      ["without", { group_id: null }],
    ])("include a partition that a reader at latest %s a group has not found yet", async (_, group) => {
      const topic = await topicWith([]);
      const [options, context] = [source(topic, { start_from: "latest", ...group }), contextFor("input")];
      await readerOf(options, context);
      await addPartitions(topic, 2);
      await produce(topic, records(2, 1));

      expect(await (await probeOf(options, context))()).toEqual({ [`${topic}/0`]: [0, 0], [`${topic}/1`]: [0, 2] });
    });

    it("pass the markers and aborted records that another replica has read", async () => {
      const topic = await topicWith([]);
      const options = source(topic);
      const [measure, reader] = [await probeOf(options), await readerOf(options)];

      await (await transactionWith(topic, 2)).abort();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [3, 3] });
      await (await transactionWith(topic, 2)).commit();
      await acknowledge(reader, 2);
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [6, 6] });
      await (await transactionWith(topic, 1)).abort();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [8, 8] });
      await expect.poll(() => committedTotal(options.group_id!), POLL).toBe(8);
    });

    it("do not pass an unacknowledged message that markers follow", async () => {
      const topic = await topicWith(records(1));
      const options = source(topic);
      const [measure, reader] = [await probeOf(options), await readerOf(options)];
      const ack = await hold(reader, 1);
      await (await transactionWith(topic, 2)).abort();

      await expect.poll(() => reader.status!().pending, POLL).toBe(4);
      expect(await measure()).toEqual({ [`${topic}/0`]: [0, 4] });
      await ack();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [4, 4] });
    });

    it("include the messages behind an open transaction", async () => {
      const topic = await topicWith([]);
      const options = source(topic);
      const [measure, reader] = [await probeOf(options), await readerOf(options)];
      const transaction = await transactionWith(topic, 1);
      await produce(topic, records(2));
      expect(await measure()).toEqual({ [`${topic}/0`]: [0, 3] });

      await transaction.abort();
      await acknowledge(reader, 2);
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [4, 4] });
    });

    it("pass the records that were deleted before a reader got them", async () => {
      const topic = await topicWith(records(5));
      const options = source(topic);
      const first = await readerOf(options);
      await acknowledge(first, 2);
      await first.close();
      await deleteBefore(topic, 5);
      expect(await (await probeOf(source(topic)))()).toEqual({ [`${topic}/0`]: [5, 5] });

      await readerOf(options);
      await expect.poll(await probeOf(options), POLL).toEqual({ [`${topic}/0`]: [5, 5] });
    });

    it("wait for deleted records that a reader still holds", async () => {
      const topic = await topicWith(records(5));
      const options = source(topic);
      const [measure, reader] = [await probeOf(options), await readerOf(options)];
      await acknowledge(reader, 2);
      const ack = await hold(reader, 3);
      await deleteBefore(topic, 5);

      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [2, 5] });
      await ack();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [5, 5] });
    });

    it.each<[string, KafkaOptions]>([
      ["a subscriber", { start_from: "latest" }],
      ["a reader that only peeks", { start_from: "latest", peek: true }],
    ])("follow %s, which has no group", async (_, settings) => {
      const topic = await topicWith(records(2));
      const [options, context] = [source(topic, { group_id: null, ...settings }), contextFor("input")];
      const [measure, reader] = [await probeOf(options, context), await readerOf(options, context)];
      expect(await measure()).toEqual({ [`${topic}/0`]: [2, 2] });

      await produce(topic, records(2));
      const ack = await hold(reader, 2);
      expect(await measure()).toEqual({ [`${topic}/0`]: [2, 4] });
      await ack();
      await (await transactionWith(topic, 1)).abort();
      await expect.poll(measure, POLL).toEqual({ [`${topic}/0`]: [6, 6] });

      // The positions outlast a reconnect.
      await reader.close();
      expect(await measure()).toEqual({ [`${topic}/0`]: [6, 6] });
    });

    it("ignore the position in a deleted topic of the same name", async () => {
      const topic = await topicWith(records(2));
      const [options, context] = [source(topic), contextFor("input")];
      await acknowledge(await readerOf(options, context), 2);
      await recreateTopic(topic);
      await produce(topic, records(3));

      expect(await (await probeOf(options, context))()).toEqual({ [`${topic}/0`]: [0, 3] });
    });

    it("cost one metadata request for a topic", async () => {
      const measure = await probeOf(source(await topicWith(records(2), { numPartitions: 3 })));
      using lookUps = vi.spyOn(KafkaClient.prototype, "topics");
      await measure();
      expect(lookUps).toHaveBeenCalledTimes(1);
    });
  });
});

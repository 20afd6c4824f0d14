import { createBridge, createRegistry } from "@mqb/core";
import {
  batchOf,
  codeOf,
  describeError,
  Message,
  type MessageBatch,
  type OpenContext,
  reply,
  systemClock,
} from "@mqb/core/plugin";
import { CollectingPublisher, eventually, FakeScope, fakePlugin, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import plugin, { type KafkaOptions } from "../src/index.ts";
import { committedTotal, createTopic, produce, withAdmin } from "./admin.ts";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { openInput, openOutput, receiveAll, sendAll } from "./open.ts";
import { headerPairs, readAll } from "./records.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const LONG = { timeout: 300_000 };
const FAST_OPTIONS: KafkaOptions["consumer_options"] = [["fetch.wait.max.ms", "50"]];
const signal = (): AbortSignal => AbortSignal.timeout(60_000);

const texts = (batch: MessageBatch): string[] => Array.from(batch, (message) => message.text());

async function topicOf(messages: readonly string[], config: Record<string, string> = {}): Promise<string> {
  const topic = freshName();
  await createTopic(topic, { configEntries: Object.entries(config).map(([name, value]) => ({ name, value })) });
  if (messages.length > 0)
    await produce(
      topic,
      messages.map((value) => ({ value, key: value.slice(0, 2) })),
    );
  return topic;
}

async function drain(topic: string, gaps = 0): Promise<string[]> {
  const sink = new CollectingPublisher();
  const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
  const input = { kafka: { url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS } };
  const route = createBridge({ registry }).route("r", {
    exit_on_empty: true,
    startup_timeout_ms: 60_000,
    input,
    output: { sink: {} },
  });
  await route.start();
  const { outcome, error } = await route.done;
  expect(outcome, describeError(error)).toBe("completed");
  expect(route.status().accounting.dropped).toBe(gaps);
  return sink.messages.map((message) => message.text());
}

await withKafka(() => {
  describe("the sink", () => {
    it("does not drop messages that the broker rejects because of a wrong clock", LONG, async () => {
      const topic = await topicOf([]);
      let ahead = 3 * 3_600_000;
      const clock = { ...systemClock, now: () => Date.now() + ahead };
      const publisher = await openOutput({ url: KAFKA_URL, topic }, { clock });
      const batch = batchOf([new Message("a"), new Message("b")]);
      const outcomes = await publisher.send(batch, signal());
      for (const outcome of outcomes!) {
        expect(outcome).toMatchObject({ type: "failed", error: { code: "MQB_UNAVAILABLE", kind: "connection" } });
      }
      ahead = 0;
      expect(await publisher.send(batch, signal())).toBeUndefined();
      await publisher.close();
      expect((await readAll(topic)).map(({ message }) => message.value!.toString())).toEqual(["a", "b"]);
    });

    it("fails only the oversized message of a batch", LONG, async () => {
      const topic = await topicOf([], { "max.message.bytes": "2000" });
      const publisher = await openOutput({ url: KAFKA_URL, topic, producer_options: [["compression.type", "none"]] });
      const messages = Array.from({ length: 9 }, (_, n) => new Message(n === 4 ? "x".repeat(5000) : `${n}`));
      const outcomes = await publisher.send(batchOf(messages), signal());
      const failures = outcomes!.flatMap((outcome, n) =>
        outcome.type === "failed" ? [[n, codeOf(outcome.error)]] : [],
      );
      expect(failures).toEqual([[4, "MQB_MESSAGE_TOO_LARGE"]]);
      await publisher.close();
      const stored = (await readAll(topic)).map(({ message }) => message.value!.toString());
      expect(stored).toEqual(["0", "1", "2", "3", "5", "6", "7", "8"]);
    });

    it.each([
      ["the first request", 1],
      ["a request in transit with others", 45],
    ])("keeps a key's order if %s has an oversized record", LONG, async (_, oversized) => {
      const topic = await topicOf([], { "max.message.bytes": "2000" });
      const producer_options: KafkaOptions["producer_options"] = [
        ["compression.type", "none"],
        ["batch.num.messages", "10"],
      ];
      const publisher = await openOutput({ url: KAFKA_URL, topic, producer_options });
      const payloads = Array.from({ length: 100 }, (_, n) => (n === oversized || n === 73 ? "x".repeat(5000) : `${n}`));
      const messages = payloads.map((payload) => new Message(payload, { "mqb.kafka.key": "k" }));

      const outcomes = await publisher.send(batchOf(messages), signal());
      await publisher.close();
      expect(outcomes!.flatMap((outcome, n) => (outcome.type === "failed" ? [n] : []))).toEqual([oversized, 73]);
      const stored = (await readAll(topic)).map(({ message }) => message.value!.toString());
      expect(stored).toEqual(payloads.filter((payload) => payload.length < 5000));
    });

    it("counts and logs losses with delayed_ack", LONG, async () => {
      const topic = await topicOf([], { "max.message.bytes": "500" });
      const log = recordingLogger();
      const options = {
        url: KAFKA_URL,
        topic,
        delayed_ack: true,
        producer_options: [["compression.type", "none"]] as [string, string][],
      };
      const publisher = await openOutput(options, { log });
      expect(await publisher.send(batchOf([new Message("x".repeat(5000))]), signal())).toBeUndefined();
      await publisher.flush!();
      expect(publisher.status!()).toMatchObject({ healthy: false, details: { lost: 1 } });
      await publisher.close();
    });

    it("has a producer of its own with shared: false", LONG, async () => {
      const topic = await topicOf([]);
      const scope = new FakeScope();
      const share: OpenContext["share"] = (key, create, dispose) => scope.share(key, create, dispose);
      const open = (shared: boolean) => openOutput({ url: KAFKA_URL, topic, shared }, { share });
      const outputs = [await open(true), await open(true), await open(false)];
      expect(scope.held).toHaveLength(1);
      await Promise.all([outputs[0]!.close(), outputs[1]!.close()]);
      expect(scope.held).toEqual([]);
      expect(await outputs[2]!.send(batchOf([new Message("a")]), signal())).toBeUndefined();
      await outputs[2]!.close();
      expect(await readAll(topic)).toHaveLength(1);
    });

    it("keeps partition order across many requests", LONG, async () => {
      const topic = freshName();
      await createTopic(topic, { numPartitions: 3 });
      const large = "y".repeat(2000);
      const messages = Array.from(
        { length: 4000 },
        (_, n) => new Message(`${n} ${large}`, new Map([["key", `k${n % 7}`]])),
      );
      await sendAll({ url: KAFKA_URL, topic, partition_key: "key" }, messages);
      const values = new Map<string, number[]>();
      for (const { message } of await readAll(topic)) {
        const key = message.key!.toString();
        values.set(key, [...(values.get(key) ?? []), Number.parseInt(message.value!.toString(), 10)]);
      }
      expect([...values.values()].flat()).toHaveLength(4000);
      for (const numbers of values.values()) expect(numbers).toEqual([...numbers].sort((a, b) => a - b));
    });
  });

  describe("the source", () => {
    it("replies to reply_to, and acks messages without one", LONG, async () => {
      const [topic, replies] = [freshName(), freshName()];
      await createTopic(topic);
      await createTopic(replies);
      const to = (name: string) => ({ reply_to: name, correlation_id: `c-${name}` });
      await produce(topic, [
        { value: "a", headers: to(replies) },
        { value: "b", headers: to(freshName("nowhere")) },
        { value: "c" },
      ]);
      const drops: string[] = [];
      const input = { url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS };
      const consumer = await openInput(input, { reportDropped: (_, error) => void drops.push(describeError(error)) });
      for (let count = 0; count < 3; ) {
        const delivery = await consumer.receive(3, signal());
        count += delivery.batch.length;
        await delivery.commit(Array.from(delivery.batch, (message) => reply(new Message(`re ${message.text()}`))));
      }
      await consumer.close();
      const [response] = await readAll(replies);
      expect(response!.message.value!.toString()).toBe("re a");
      expect(headerPairs(response!.message.headers)).toEqual([["correlation_id", `c-${replies}`]]);
      expect(drops).toEqual([expect.stringMatching(/a reply to ".*nowhere.*" cannot be delivered/)]);
      const [offsets] = await withAdmin((admin) => admin.fetchOffsets({ groupId: topic }));
      expect(offsets!.partitions[0]!.offset).toBe("3");
    });

    it("drains a topic whose end has been compacted away", LONG, async () => {
      const compacting = {
        "cleanup.policy": "compact",
        "segment.ms": "100",
        "min.cleanable.dirty.ratio": "0.001",
        "min.compaction.lag.ms": "0",
        "max.compaction.lag.ms": "100",
        "delete.retention.ms": "0",
      };
      const topic = await topicOf([], compacting);
      // A much newer record rolls the segment without a wait.
      const startedAt = Date.now() - 60_000;
      for (let round = 0; round < 5; round++) {
        const timestamp = `${startedAt + 1000 * round}`;
        await produce(
          topic,
          Array.from({ length: 10 }, (_, n) => ({ key: `${n}`, value: `${round}.${n}`, timestamp })),
        );
      }
      // Before and after compaction, a drain returns each key's last value and ends.
      for (let round = 0; round < 2; round++) {
        const values = await drain(topic);
        if (round === 0) for (let n = 0; n < 10; n++) expect(values).toContain(`4.${n}`);
        else expect(values).toEqual([]);
      }
    });

    it("drains an empty topic, or a group without lag, immediately", LONG, async () => {
      const topic = await topicOf(["a", "b"]);
      expect(await drain(topic)).toEqual(["a", "b"]);
      expect(await drain(topic)).toEqual([]);
      expect(await drain(await topicOf([]))).toEqual([]);
    });

    it.each([
      ["3", ["d"]],
      ["4", []],
    ])("reports once that the records before %s are gone, and continues", LONG, async (offset, remaining) => {
      const topic = await topicOf(["a", "b", "c", "d"]);
      await receiveAll({ url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS }, 1);
      await withAdmin(async (admin) => {
        await admin.fetchTopicOffsets(topic);
        await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset }] });
      });
      expect(await drain(topic, 1)).toEqual(remaining);
      expect(await drain(topic)).toEqual([]);
    });

    it("continues at the oldest record when its offset is past the end of the log", LONG, async () => {
      const topic = await topicOf(["a", "b"]);
      await withAdmin((admin) =>
        admin.setOffsets({ groupId: topic, topic, partitions: [{ partition: 0, offset: "5" }] }),
      );

      expect(await drain(topic, 1)).toEqual(["a", "b"]);
      expect(await committedTotal(topic)).toBe(2);
    });

    it("reads several topics in one group", LONG, async () => {
      const [one, two] = [await topicOf(["a"]), await topicOf(["b"])];
      const received = await receiveAll(
        { url: KAFKA_URL, topic: [one, two], group_id: one, consumer_options: FAST_OPTIONS },
        2,
      );
      expect(received.map((message) => message.text()).sort()).toEqual(["a", "b"]);
    });

    it("reports an environment fault when its topic is deleted", async () => {
      const topic = await topicOf(["a"]);
      const consumer = await openInput({ url: KAFKA_URL, topic, group_id: topic, consumer_options: FAST_OPTIONS });
      const first = await consumer.receive(10, signal());
      expect(texts(first.batch)).toEqual(["a"]);
      await first.commit();
      await expect.poll(() => committedTotal(topic)).toBe(1);
      await withAdmin((admin) => admin.deleteTopics({ topics: [topic] }));
      const error = await consumer.receive(10, AbortSignal.timeout(60_000)).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: "MQB_KAFKA_NO_TOPIC", kind: "connection" });
      expect(consumer.status!().healthy).toBe(false);
      await consumer.close();
    });
  });

  it("idle connections do not spin on a timer", LONG, async () => {
    const topic = await topicOf([]);
    const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
    const url = `${proxy.address.host}:${proxy.address.port}`;
    const consumer = await openInput({ url, topic, group_id: topic });
    const publisher = await openOutput({ url, topic });
    const waiting = consumer.receive(1, AbortSignal.timeout(60_000));
    const fetches = (count: number) => () => (proxy.requestCounts.get(API.FETCH) ?? 0) >= count;
    await eventually(fetches(2), "the first fetches", 20_000);
    const timers = vi.spyOn(globalThis, "setTimeout");
    await eventually(fetches(4), "more fetches", 20_000);
    // Unpatched, kafkajs rearms a timer with a negative delay continuously, which costs a tenth of a core.
    expect(timers.mock.calls.filter(([, delay = 0]) => delay < 0)).toEqual([]);
    await Promise.all([consumer.close(), publisher.close(), waiting.catch(() => {})]);
    proxy.close();
  });
});

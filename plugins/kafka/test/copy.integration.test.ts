import { randomBytes } from "node:crypto";
import { batchOf, Message } from "@mqb/core/plugin";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { AdvertisingProxy, API } from "./advertising-proxy.ts";
import { openOutput, sendAll } from "./open.ts";
import { readAll } from "./records.ts";
import { drain, kafka, topicWith } from "./routes.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const HOUR_AGO = Date.now() - 3_600_000;
const RECORDS = [
  { key: "k", value: "text key" },
  { key: null, value: "null key" },
  { key: "", value: "empty key" },
  { key: Buffer.of(0, 255, 128), value: "binary key" },
  { key: "\ufeffgrüße\r\n", value: "control characters" },
  { key: "k", value: null },
  { key: "k", value: "" },
  { key: "k", value: "large binary header", headers: { sig: Buffer.alloc(10_000, 255), tag: ["a", "b"] } },
  // Deltas are negative and positive, and exceed 32 bits.
].map((record, n) => ({ ...record, timestamp: `${n === 3 ? 1000 : HOUR_AGO + (-1) ** n * n}` }));

async function contentOf(topic: string): Promise<object[]> {
  return (await readAll(topic)).map(({ message: { key, value, timestamp, headers } }) => ({
    key,
    value,
    timestamp,
    headers: { ...headers, "mq_bridge.message_id": undefined },
  }));
}

const group = (topic: string): object => kafka(topic, { group_id: freshName() });
const valuesOf = async (topic: string) => (await readAll(topic)).map(({ message }) => message.value?.toString());

await withKafka(() => {
  describe("a copy between topics", () => {
    it.each([{}, { transactional_id: freshName() }])(
      "preserves keys, tombstones, timestamps and headers (%#)",
      async (options) => {
        const [from, to] = [await topicWith(RECORDS), await topicWith([])];
        await drain(group(from), { output: kafka(to, options) });
        expect(await contentOf(to)).toEqual(await contentOf(from));
      },
    );

    it("does not repeat the id header with id_header: false", async () => {
      const id = "0123456789abcdef0123456789abcdef";
      const from = await topicWith([{ key: "k", value: "a", headers: { "mq_bridge.message_id": id } }]);
      const to = await topicWith([]);
      await drain(group(from), { output: kafka(to, { id_header: false }) });
      expect((await readAll(to)).map(({ message }) => `${message.headers?.["mq_bridge.message_id"]}`)).toEqual([id]);
    });

    it("is visible to read_committed consumers as soon as a transactional drain has ended", async () => {
      const from = await topicWith(Array.from({ length: 200 }, (_, n) => ({ key: `${n}`, value: `${n}` })));
      const to = await topicWith([], { numPartitions: 12 });
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      onTestFinished(() => proxy.close());
      let commits = 0;
      proxy.onRequest = (api) => void (commits += Number(api === API.END_TXN));
      const url = `127.0.0.1:${proxy.address.port}`;
      await drain(group(from), { output: kafka(to, { url, transactional_id: to }), batch_size: 200 });
      expect(commits, "the commit and its confirmation").toBeGreaterThan(1);
      expect(await readAll(to)).toHaveLength(200);
    });

    it("creates and writes the topics of a template, and dead-letters invalid names", async () => {
      const values = ["a1", "b2", "!3", "a4"].map(([to, n]) => JSON.stringify({ to, n }));
      const [from, dead, prefix] = [
        await topicWith(values.map((value) => ({ key: "k", value }))),
        freshName(),
        freshName(),
      ];
      const middlewares = [{ dlq: { endpoint: kafka(dead) } }];
      await drain(group(from), { output: { ...kafka(`${prefix}.\${payload:to}`), middlewares } });
      const topics = await Promise.all([`${prefix}.a`, `${prefix}.b`, dead].map(valuesOf));
      expect(topics).toEqual([[values[0], values[3]], [values[1]], [values[2]]]);
    });

    it("preserves them through a file of messages", async () => {
      await using dir = await TempDir.create();
      const [from, to] = [await topicWith(RECORDS), await topicWith([])];
      const backup = { file: { path: dir.file("backup.jsonl") } };
      await drain(group(from), { output: backup });
      await drain(backup, { output: kafka(to) });
      expect(await contentOf(to)).toEqual(await contentOf(from));
    });

    it("keeps the values and the tombstone of one key in one partition, in order", async () => {
      const from = await topicWith([..."12345", null].map((value) => ({ key: "k", value })));
      const to = freshName();
      await drain(group(from), { output: kafka(to), concurrency: 4, batch_size: 1 });
      const records = await readAll(to);
      expect(records.map(({ message }) => `${message.key}=${message.value}`).join()).toBe("k=1,k=2,k=3,k=4,k=5,k=null");
      expect(new Set(records.map(({ partition }) => partition)).size).toBe(1);
    });

    it.each([{}, { transactional_id: freshName() }])(
      "keeps order when batches exceed the target's size limit (%#)",
      async (options) => {
        const values = Array.from({ length: 40 }, (_, n) => `${n} ${n < 20 ? randomBytes(300).toString("hex") : ""}`);
        const from = await topicWith(values.map((value) => ({ key: "k", value })));
        const to = await topicWith([], { configEntries: [{ name: "max.message.bytes", value: "2000" }] });
        await drain(group(from), { output: kafka(to, options), concurrency: 4, batch_size: 10 });
        expect(await valuesOf(to)).toEqual(values);
      },
    );

    it("dead-letters only the record whose timestamp the target rejects, or uses the current time on request", async () => {
      const from = await topicWith([{ value: "old", timestamp: "1000" }, { value: "new" }]);
      const strict = { configEntries: [{ name: "message.timestamp.before.max.ms", value: "3600000" }] };
      const [to, dead] = [await topicWith([], strict), await topicWith([], strict)];
      await drain(group(from), { output: { ...kafka(to), middlewares: [{ dlq: { endpoint: kafka(dead) } }] } });
      await drain(group(from), { output: kafka(to, { preserve_timestamp: false }) });
      expect([await valuesOf(to), await valuesOf(dead)]).toEqual([["new", "old", "new"], ["old"]]);
    });
  });

  describe("a record", () => {
    it("exposes its key, append time and position as metadata that headers cannot forge", async () => {
      const headers = { "mqb.kafka.null_key": "true", "mqb.kafka.tombstone": "true" };
      const configEntries = [{ name: "message.timestamp.type", value: "LogAppendTime" }];
      const topic = await topicWith([{ key: "k", value: "v", timestamp: "1000", headers }], { configEntries });
      const [message] = await drain(kafka(topic, { group_id: topic, source_metadata: true }));
      expect(Object.fromEntries([...message!.metadata].filter(([name]) => name.startsWith("mqb.kafka.")))).toEqual({
        "mqb.kafka.key": "k",
        "mqb.kafka.timestamp": (await readAll(topic))[0]!.message.timestamp,
        "mqb.kafka.topic": topic,
        "mqb.kafka.partition": "0",
        "mqb.kafka.offset": "0",
      });
    });

    it.each([null, "a 16-byte key..."])("has a distinct, stable id across topics with the key %s", async (key) => {
      const records = Array.from({ length: 100 }, (_, n) => ({ key, value: `${n}` }));
      const topics = [await topicWith(records), await topicWith(records)];
      const ids = async () => new Set((await drain(kafka(topics, { group_id: freshName() }))).map(({ id }) => id));
      const first = await ids();
      expect(first.size).toBe(200);
      expect(await ids()).toEqual(first);
    });

    it("has a distinct id in another route that reads another topic", async () => {
      const topics = [await topicWith([{ value: "a" }]), await topicWith([{ value: "a" }])];
      const idOf = async (topic: string) => (await drain(group(topic)))[0]!.id;
      expect(await idOf(topics[0]!)).not.toBe(await idOf(topics[1]!));
    });

    it("is keyed by the primary key of a change event, unless partition_key is set", async () => {
      const topic = await topicWith([]);
      const change = new Message(
        "{}",
        new Map([
          [CHANGE_METADATA.key, '{"id":7}'],
          ["tenant", "a"],
        ]),
      );
      await sendAll({ url: KAFKA_URL, topic }, [change]);
      await sendAll({ url: KAFKA_URL, topic, partition_key: "tenant" }, [change]);
      expect((await readAll(topic)).map(({ message }) => `${message.key}`)).toEqual(['{"id":7}', "a"]);
    });

    it("is not overtaken by a later batch that compresses faster", async () => {
      const topic = await topicWith([]);
      const output = await openOutput({ url: KAFKA_URL, topic, producer_options: [["batch.num.messages", "1"]] });
      const send = (values: string) =>
        output.send(batchOf([...values].map((value) => new Message(value))), new AbortController().signal);
      await send("a");
      await Promise.all([send("bcde"), send("f")]);
      await output.close();
      expect(await valuesOf(topic)).toEqual([..."abcdef"]);
    });
  });
});

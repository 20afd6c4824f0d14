import { randomUUID } from "node:crypto";
import { eventually } from "@mqb/testkit";
import kafkajs from "kafkajs";
import type { Stored } from "./leaks.ts";

const TIMEOUT_MS = 120_000;

/** A new topic with three partitions. Disposal deletes it. */
export interface Topic extends AsyncDisposable {
  readonly uri: string;
  /** The key, headers and value of every record. They must not be compressed. */
  dump(): Promise<Stored[]>;
}

export async function createTopic(): Promise<Topic> {
  const broker = process.env["MQB_TEST_KAFKA_URL"];
  if (!broker) throw new Error("kafka is not running; start it with scripts/services up kafka");
  const topic = `mqb-fuzz-${randomUUID()}`;
  const kafka = new kafkajs.Kafka({ brokers: [broker], logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 20 } });
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 3 }], waitForLeaders: false, timeout: TIMEOUT_MS });
  // The broker serves a new partition some time after it appears in the metadata.
  const offsets = () => eventually(() => admin.fetchTopicOffsets(topic).catch(() => undefined), topic, TIMEOUT_MS);
  await offsets();

  return {
    uri: `kafka://${broker}/${topic}`,
    async dump() {
      const count = (await offsets()).reduce((sum, { high }) => sum + Number(high), 0);
      const records = new Map<string, string>();
      const consumer = kafka.consumer({ groupId: `${topic}-dump`, maxWaitTimeInMs: 50 });
      try {
        await consumer.subscribe({ topic, fromBeginning: true });
        await consumer.run({
          autoCommit: false,
          async eachMessage({ partition, message: { offset, key, headers = {}, value } }) {
            const parts = [
              `key=${key}`,
              ...Object.entries(headers).map((header) => header.join("=")),
              `value=${value}`,
            ];
            records.set(`offset ${offset} of partition ${partition}`, parts.join(" "));
          },
        });
        await eventually(() => records.size >= count, "the records of the topic", TIMEOUT_MS);
      } finally {
        await consumer.disconnect();
      }
      return Array.from(records, ([location, text]) => ({ location, text }));
    },
    async [Symbol.asyncDispose]() {
      await admin.deleteTopics({ topics: [topic], timeout: TIMEOUT_MS });
      await admin.disconnect();
    },
  };
}

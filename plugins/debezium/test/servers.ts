import { randomUUID } from "node:crypto";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import pg from "pg";
import { expect, onTestFinished, vi } from "vitest";
import { fixture, type KafkaRecord } from "./support.ts";

export const KAFKA_URL = process.env["MQB_TEST_KAFKA_URL"] ?? "127.0.0.1:28092";
const POSTGRES_URL = process.env["MQB_TEST_POSTGRES_URL"] ?? "postgres://mqb:test-password@127.0.0.1:25432/postgres";
const TABLES = ["kinds", "toasted", "accounts", "visits"];

const kafka = new Kafka({ brokers: [KAFKA_URL], logLevel: logLevel.NOTHING });
const uniqueName = (): string => `mqb_test_${randomUUID().slice(-12)}`;

/** A PostgreSQL database that is dropped after the test. */
export async function createDatabase() {
  const name = uniqueName();
  const admin = new pg.Client(POSTGRES_URL);
  await admin.connect();
  await admin.query(`CREATE DATABASE ${name}`);
  const url = new URL(`/${name}`, POSTGRES_URL).href;
  const client = new pg.Client(url);
  await client.connect();
  const query = async (text: string) => (await client.query<[string]>({ text, rowMode: "array" })).rows?.flat();
  onTestFinished(async () => {
    const active = `SELECT 1 FROM pg_replication_slots WHERE active AND database = '${name}'`;
    await expect.poll(() => query(active)).toEqual([]);
    await client.end();
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await admin.end();
  });
  return {
    name,
    url,
    query,
    /** Runs each line of changes.sql in a transaction of its own. */
    async change() {
      for (const statement of fixture("changes.sql").trim().split("\n")) await query(statement);
    },
    /** The rows of all tables in schema.sql, as PostgreSQL prints them. */
    rows: () =>
      query(`${TABLES.map((table) => `SELECT '${table}' || t::text FROM ${table} t`).join(" UNION ALL ")} ORDER BY 1`),
  };
}

/** A topic with one partition that is deleted after the test. */
export async function createTopic() {
  const topic = uniqueName();
  const admin = kafka.admin();
  await admin.createTopics({ topics: [{ topic }], waitForLeaders: false });
  // The broker serves a new partition some time after it appears in the metadata.
  await vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: 60_000 });
  onTestFinished(async () => {
    await admin.deleteTopics({ topics: [topic] });
    await admin.disconnect();
  });
  return {
    topic,
    input: { url: KAFKA_URL, topic, group_id: topic },
    async write(messages: readonly KafkaRecord[]) {
      const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
      await producer.connect();
      await producer.send({ topic, messages: [...messages] });
      await producer.disconnect();
    },
    /** Returns a list that grows as records arrive. */
    async follow() {
      const records: KafkaRecord[] = [];
      const consumer = kafka.consumer({ groupId: uniqueName(), maxWaitTimeInMs: 200 });
      onTestFinished(() => consumer.disconnect());
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message: { key, value } }) =>
          void records.push({ key: key?.toString() ?? null, value: value?.toString() ?? null }),
      });
      return records;
    },
  };
}

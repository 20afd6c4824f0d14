import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const { Kafka, Partitioners } = createRequire(new URL("../../plugins/kafka/package.json", import.meta.url))("kafkajs");
const url = process.env.MQB_TEST_KAFKA_URL ?? "127.0.0.1:28092";
export const kafka = new Kafka({ brokers: [url], logLevel: 0 });

async function withClient(client, use) {
  await client.connect();
  try {
    return await use(client);
  } finally {
    await client.disconnect();
  }
}

export const withProducer = (use) =>
  withClient(kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner }), use);

/** The number of records in a topic. */
export async function countRecords(topic, admin) {
  if (!admin) return withClient(kafka.admin(), (connected) => countRecords(topic, connected));
  return (await admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0);
}

/** Waits until each partition of a new topic has a leader. kafkajs's own wait fails if a busy broker does not know the topic yet. */
async function untilLed(topic, admin) {
  for (const deadline = Date.now() + 30_000; ; await sleep(50)) {
    try {
      return await admin.fetchTopicOffsets(topic);
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

/** Calls `use` with the value of each record that a topic has now. */
export async function readValues(topic, use) {
  let left = await countRecords(topic);
  const options = { groupId: randomUUID(), maxWaitTimeInMs: 100, maxBytesPerPartition: 4 * 2 ** 20 };
  await withClient(kafka.consumer(options), async (consumer) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    const eachBatch = async ({ batch }) => {
      try {
        for (const { value } of batch.messages) use(value);
      } catch (error) {
        reject(error);
      }
      left -= batch.messages.length;
      if (left <= 0) resolve();
    };
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ autoCommit: false, eachBatch });
    if (left > 0) await promise;
  });
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 2_300_000,
  async create(topic) {
    await withClient(kafka.admin(), async (admin) => {
      await admin.createTopics({ topics: [{ topic, numPartitions: 3 }], waitForLeaders: false });
      await untilLed(topic, admin);
    });
    return { input: { kafka: { url, topic, group_id: topic } }, output: { kafka: { url, topic } } };
  },
  remove: (topic) => withClient(kafka.admin(), (admin) => admin.deleteTopics({ topics: [topic] })),
  write: (topic, batches) =>
    withProducer(async (producer) => {
      const toRecord = (value) => ({ value, headers: { "mq_bridge.message_id": randomUUID() } });
      for await (const batch of batches) await producer.send({ topic, messages: batch.map(toRecord) });
    }),
  async read(topic, store) {
    const consumer = kafka.consumer({ groupId: topic });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachBatch: async ({ batch }) => store(batch.messages.map(({ value }) => value)) });
  },
};

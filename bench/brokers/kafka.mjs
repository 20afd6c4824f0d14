import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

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

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 2_300_000,
  async create(topic) {
    await withClient(kafka.admin(), (admin) => admin.createTopics({ topics: [{ topic, numPartitions: 3 }] }));
    return { input: { kafka: { url, topic, group_id: topic } }, output: { kafka: { url, topic } } };
  },
  remove: (topic) => withClient(kafka.admin(), (admin) => admin.deleteTopics({ topics: [topic] })),
  write: (topic, batches) =>
    withClient(kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner }), async (producer) => {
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

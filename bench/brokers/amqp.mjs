import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const amqplib = createRequire(new URL("../../plugins/amqp/package.json", import.meta.url))("amqplib");
const url = process.env.MQB_TEST_RABBITMQ_URL ?? "amqp://mqb:test-password@127.0.0.1:25672";
/** The connector's default `prefetch_count`. */
const PREFETCH = 100;

async function withChannel(use) {
  const connection = await amqplib.connect(url, { noDelay: true });
  await use(await connection.createConfirmChannel());
  await connection.close();
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 120_000,
  async create(queue) {
    await withChannel((channel) => channel.assertQueue(queue));
    return { input: { amqp: { url, queue } }, output: { amqp: { url, queue } } };
  },
  remove: (queue) => withChannel((channel) => channel.deleteQueue(queue)),
  write: (queue, batches) =>
    withChannel(async (channel) => {
      for (const batch of batches) {
        for (const payload of batch) {
          channel.sendToQueue(queue, payload, { persistent: true, mandatory: true, messageId: randomUUID() });
        }
        await channel.waitForConfirms();
      }
    }),
  async read(queue, store) {
    const channel = await (await amqplib.connect(url, { noDelay: true })).createChannel();
    let received = [];
    const flush = () => {
      store(received.map((message) => message.content));
      channel.ack(received.at(-1), true);
      received = [];
    };
    await channel.prefetch(PREFETCH);
    await channel.consume(queue, (message) => received.push(message) === 1 && setImmediate(flush));
  },
};

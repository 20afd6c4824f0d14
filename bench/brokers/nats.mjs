import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const { connect, headers } = createRequire(new URL("../../plugins/nats/package.json", import.meta.url))("nats");
const url = process.env.MQB_TEST_NATS_URL ?? "nats://127.0.0.1:24222";

async function withClient(use) {
  const client = await connect({ servers: url });
  try {
    return await use(client.jetstream(), await client.jetstreamManager());
  } finally {
    await client.close();
  }
}

/** Deletes the consumers of a stream, so that the next route reads it from its start. */
export const rewind = (stream) =>
  withClient(async (_, { consumers }) => {
    for await (const { name } of consumers.list(stream)) await consumers.delete(stream, name);
  });

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 280_000,
  async create(name) {
    await withClient((_, manager) => manager.streams.add({ name, subjects: [name] }));
    const endpoint = { nats: { url, stream: name, subject: name } };
    return { input: endpoint, output: endpoint };
  },
  remove: (name) => withClient((_, manager) => manager.streams.delete(name)),
  write: (name, batches) =>
    withClient(async (jetstream) => {
      const publish = (payload) => {
        const withId = headers();
        withId.set("mq_bridge.message_id", randomUUID());
        return jetstream.publish(name, payload, { headers: withId });
      };
      for await (const batch of batches) await Promise.all(batch.map(publish));
    }),
  read: (name, store) =>
    withClient(async (jetstream, manager) => {
      await manager.consumers.add(name, { durable_name: "loop", ack_policy: "explicit", max_ack_pending: 10_000 });
      const consumer = await jetstream.consumers.get(name, "loop");
      let batch = [];
      for await (const message of await consumer.consume({ max_messages: 2048 })) {
        if (batch.push(message) < 1024 && message.info.pending > 0) continue;
        store(batch.map(({ data }) => data));
        for (const stored of batch) stored.ack();
        batch = [];
      }
    }),
};

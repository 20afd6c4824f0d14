import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const { Redis } = createRequire(new URL("../../plugins/redis/package.json", import.meta.url))("ioredis");
const url = process.env.MQB_TEST_REDIS_URL ?? "redis://127.0.0.1:26379";
const GROUP = "bench";

export const connectRedis = () => new Redis(url, { protocol: 2 });

async function withClient(use) {
  const client = connectRedis();
  await use(client);
  await client.quit();
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 420_000,
  async create(stream) {
    await withClient((client) => client.xgroup("CREATE", stream, GROUP, "0", "MKSTREAM"));
    return { input: { redis_streams: { url, stream, group: GROUP } }, output: { redis_streams: { url, stream } } };
  },
  remove: (stream) => withClient((client) => client.del(stream)),
  write: (stream, batches) =>
    withClient(async (client) => {
      for (const batch of batches) {
        const pipeline = client.pipeline();
        for (const payload of batch) pipeline.xadd(stream, "*", "payload", payload, "mqb_message_id", randomUUID());
        for (const [error] of await pipeline.exec()) if (error) throw error;
      }
    }),
  read: (stream, store) =>
    withClient(async (client) => {
      for (;;) {
        const args = ["GROUP", GROUP, "loop", "COUNT", 1024, "BLOCK", 0, "STREAMS", stream, ">"];
        const [[, entries]] = await client.xreadgroupBuffer(...args);
        store(entries.map(([, fields]) => fields[1]));
        await client.xack(stream, GROUP, ...entries.map(([id]) => id));
      }
    }),
};

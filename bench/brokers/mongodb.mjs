import { createRequire } from "node:module";

const { MongoClient, UUID } = createRequire(new URL("../../plugins/mongodb/package.json", import.meta.url))("mongodb");
const url = process.env.MQB_TEST_MONGODB_SPARE_URL ?? "mongodb://127.0.0.1:27118";
const ORDER = { insert_order: 1, _id: 1 };
const database = "bench";

async function withCollection(name, use) {
  const client = await MongoClient.connect(url, { w: "majority" });
  await use(client.db(database).collection(name));
  await client.close();
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 150_000,
  async create(collection) {
    const indexes = [{ key: { locked_until: 1 } }, { key: ORDER }];
    await withCollection(collection, (queue) => queue.createIndexes(indexes));
    const output = { url, database, collection };
    return { input: { mongodb: { ...output, consume: "consumer" } }, output: { mongodb: output } };
  },
  remove: (name) => withCollection(name, (queue) => queue.drop()),
  write: (name, batches) =>
    withCollection(name, async (queue) => {
      let sequence = 0;
      const nextId = () => new UUID((sequence++).toString(16).padStart(32, "0"));
      for (const batch of batches) {
        const documents = batch.map((payload) => {
          const id = nextId();
          const envelope = { metadata: {}, insert_order: id, locked_until: null, created_at: new Date() };
          return { _id: id, payload: Buffer.from(payload), ...envelope };
        });
        await queue.insertMany(documents, { ordered: false });
      }
    }),
  read: (name, store) =>
    withCollection(name, async (queue) => {
      const lock = { $set: { locked_until: Math.ceil(Date.now() / 1000) + 3600, claim_token: "loop" } };
      for (;;) {
        const options = { projection: { _id: 1 }, sort: ORDER, hint: ORDER, limit: 1024 };
        const found = await queue.find({ locked_until: null }, options).toArray();
        const ids = { _id: { $in: found.map(({ _id }) => _id) } };
        await queue.updateMany({ ...ids, locked_until: null }, lock, { writeConcern: { w: 1 } });
        const claimed = await queue.find({ ...ids, claim_token: "loop" }).toArray();
        store(claimed.map(({ payload }) => Buffer.from(payload.value())));
        await queue.deleteMany({ ...ids, claim_token: "loop" });
      }
    }),
};

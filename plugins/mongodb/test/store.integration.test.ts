import aggregate from "@mqb/aggregate";
import dedup from "@mqb/dedup";
import expression from "@mqb/expression";
import { testStateStore } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { type Doc, MONGODB_URL, testBridge, testCollection, testDatabase, uniqueName } from "./servers.ts";

const db = testDatabase();
const urlOf = (suffix = "") => `${MONGODB_URL}/${db.databaseName}${suffix}?authSource=admin`;

testStateStore(
  { describe, it },
  {
    plugin,
    scheme: "mongodb",
    manyKeys: 6000,
    server: { host: new URL(MONGODB_URL).hostname, port: Number(new URL(MONGODB_URL).port) },
    silence: {
      shorten: (url) => (url.search += "&directConnection=true&heartbeatFrequencyMS=500&connectTimeoutMS=3000"),
    },
    fresh: () => ({ url: urlOf(`/${uniqueName()}`) }),
  },
);

describe("the documents of mq-bridge", () => {
  async function input(middleware: object, ...keys: string[]) {
    const { collection, endpoint } = testCollection(db);
    await collection.insertMany(keys.map((k, _id) => ({ _id, k })));
    return { input: { ...endpoint({ consume: "snapshot" }), middlewares: [middleware] } };
  }

  it("are read and written for deduplication", async () => {
    const { drain, texts } = testBridge(dedup);
    const keys = db.collection<Doc>("mqb_dedup_r_1");
    await keys.insertMany([
      { _id: "61", expireAt: new Date(Date.now() + 3_600_000), state: "processed" },
      { _id: "62", expireAt: new Date(0), state: "processed" },
    ]);
    const deduplication = { store: urlOf(), ttl_seconds: 3600, key: "${payload:k}" };
    await drain(await input({ deduplication }, "a", "b", "c", "b"), "r-1");
    expect(texts()).toEqual(['{"_id":1,"k":"b"}', '{"_id":2,"k":"c"}']);
    expect(await keys.findOne({ _id: "63" })).toMatchObject({ state: "processed", expireAt: expect.any(Date) });
    expect((await keys.indexes())[1]).toMatchObject({ key: { expireAt: 1 }, expireAfterSeconds: 0 });
  });

  it("are read and written for aggregation", async () => {
    const { drain, texts } = testBridge(aggregate, expression);
    const states = db.collection<Doc>("mqb_aggregate_r_1");
    await states.insertOne({ _id: "x:a", v: 2n, state: '{"c":7}' });
    const entry = { key: "${payload:k}", into: "x", expression: "{ c: (state.c ?? 0) + 1 }" };
    await drain(await input({ aggregate: { store: urlOf(), ...entry } }, "a"), "r-1");
    expect(texts()).toEqual(['{"_id":0,"k":"a","x":{"c":8}}']);
    expect(await states.findOne({ _id: "x:a" })).toEqual({ _id: "x:a", v: 3, state: '{"c":8}' });
  });

  it("are written for a checkpoint store URL", async () => {
    const { collection, endpoint } = testCollection(db);
    await db.createCollection(collection.collectionName);
    await testBridge().drain({ input: endpoint({ cursor_id: "C 1/ü", checkpoint_store: urlOf("/cursors") }) });
    const stored = await db.collection<Doc>("cursors").findOne({ _id: `${collection.collectionName}:C 1/ü` });
    expect(stored).toMatchObject({ last_value: expect.stringContaining('"mqb_checkpoint":1') });
  });
});

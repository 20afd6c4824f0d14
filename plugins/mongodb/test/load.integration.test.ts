import { describeError, Message } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

const db = testDatabase();
const staging = () => db.listCollections({ name: /^mqb_load/ }, { nameOnly: true }).toArray();
const OLD = [{ _id: 0, n: 0 }];

async function setUp() {
  const [from, to] = [testCollection(db), testCollection(db)];
  const options = { validator: { n: { $gte: 0 } }, collation: { locale: "fr" } };
  await db.createCollection(to.collection.collectionName, options);
  await to.collection.createIndex({ n: 1 }, { unique: true, collation: { locale: "simple" } });
  await to.collection.insertMany(OLD);
  await from.collection.insertMany([1, 2, 3].map((n) => ({ _id: n, n })));
  const { bridge, start } = testBridge();
  const config = {
    input: from.endpoint({ consume: "snapshot" }),
    output: to.endpoint({ format: "raw", load_mode: "replace" }),
    exit_on_empty: true,
    batch_size: 1,
    startup_timeout_ms: WAIT_MS,
  };
  return {
    from,
    to,
    config,
    load: async () => await (await start(config)).done,
    /** Starts a load, and pauses it after its first document. */
    async begin() {
      const route = bridge.route("paused", config);
      const stopObserving = route.observe(() => route.pause());
      await route.start();
      await expect.poll(() => route.status().accounting.delivered, { timeout: WAIT_MS }).toBe(1);
      stopObserving();
      return route;
    },
  };
}

describe("load_mode: replace", () => {
  it("replaces the documents at the end, and keeps the indexes and options", async () => {
    const { from, to, begin } = await setUp();
    const definition = async () => [await to.collection.options(), await to.collection.indexes()];
    const route = await begin();
    expect(await to.documents()).toEqual(OLD);
    await to.collection.createIndex({ late: 1 });
    const before = await definition();
    route.resume();
    expect(await route.done).toMatchObject({ outcome: "completed" });
    expect(await to.documents()).toEqual(await from.documents());
    expect(await definition()).toEqual(before);
  });

  it("changes nothing if two documents have the same _id", async () => {
    const { to, config } = await setUp();
    const handler = (message: Message) => new Message(message.text().replace(/"_id":\d/, '"_id":1'));
    const route = testBridge().bridge.route("conflict", { ...config, handler });
    await route.start();
    const { error } = await route.done;
    expect(describeError(error)).toContain("duplicate key");
    expect(await to.documents()).toEqual(OLD);
  });

  it("changes nothing if a document is rejected, or if a later load has taken over", async () => {
    const { from, to, load, begin } = await setUp();
    const earlier = await begin();
    await from.collection.insertOne({ _id: 4, n: 1 });
    expect(describeError((await load()).error)).toContain("duplicate key");
    await from.collection.deleteOne({ _id: 4 });
    earlier.resume();
    expect(await earlier.done).toMatchObject({ outcome: "failed" });
    expect(await to.documents()).toEqual(OLD);
    expect(await staging()).toEqual([]);
  });
});

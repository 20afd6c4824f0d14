import { drainReadOnly } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { MONGODB_URL, testCollection, testDatabase } from "./servers.ts";

const db = await testDatabase();

it.each([{ consume: "delete" }, { consume: "capture_all", cursor_id: "c" }])(
  "a dry run with %j creates no lock, index or collection",
  async (options) => {
    const { collection } = testCollection(db);
    await collection.insertMany([{ n: 1 }, { n: 2 }]);
    const state = () =>
      Promise.all([
        collection.find().toArray(),
        collection.indexes(),
        db.listCollections({}, { nameOnly: true }).toArray(),
      ]);
    const before = await state();
    const mongodb = { url: MONGODB_URL, database: db.databaseName, collection: collection.collectionName, ...options };
    expect(await drainReadOnly([plugin], { mongodb })).toHaveLength(2);
    expect(await state()).toEqual(before);
  },
);

import { drainReadOnly } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { MONGODB_URL, testBridge, testCollection, testDatabase } from "./servers.ts";

const db = testDatabase();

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

it("names a denied command without its documents, and says where else a position can go", async () => {
  await db.command({ createUser: "reader", pwd: "s3cret-word", roles: ["read"] });
  onTestFinished(async () => void (await db.removeUser("reader")));
  const { collection, endpoint } = testCollection(db);
  await collection.insertOne({ n: 1 });
  const reader = { url: `${MONGODB_URL}/?authSource=${db.databaseName}`, username: "reader", password: "s3cret-word" };
  const { bridge, log, send } = testBridge();

  const [result] = await send(endpoint({ ...reader, format: "raw" }), '{"note":"confidential"}');
  expect(result).toMatch(new RegExp(`the user may not run insert on ${collection.namespace}$`));

  const input = endpoint({ ...reader, consume: "capture_all", cursor_id: "c" });
  const route = bridge.route("r", { input, output: { collect: {} }, reconnect_interval_ms: 20 } as never);
  route.start().catch(() => {});
  await expect.poll(() => log.text()).toMatch(/may not run update on .*checkpoint_store/s);
  expect(log.text()).not.toContain("execute command");
});

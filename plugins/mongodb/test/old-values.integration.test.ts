import { expect, it } from "vitest";
import { testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

const db = testDatabase();

it("adds the pre-image to updates and deletes, and requires that the collection records it", async () => {
  const { collection, endpoint } = testCollection(db);
  const input = endpoint({ consume: "capture_new", old_values: true });
  await collection.insertOne({ _id: 1, n: 1 });
  await expect(testBridge().start({ input })).rejects.toThrow("does not record pre-images");

  await db.command({ collMod: collection.collectionName, changeStreamPreAndPostImages: { enabled: true } });
  const { start, sink } = testBridge();
  await start({ input });
  await collection.bulkWrite([
    { updateOne: { filter: { _id: 1 }, update: { $set: { n: 2 } } } },
    { replaceOne: { filter: { _id: 1 }, replacement: { n: 3 } } },
    { deleteOne: { filter: { _id: 1 } } },
    { insertOne: { document: { _id: 2 } } },
  ]);
  const events = () => sink.messages.map((one) => `${one.metadata.get("mqb.change.old_row")} ${one.text()}`);
  await expect
    .poll(events, { timeout: WAIT_MS })
    .toEqual([
      '{"_id":1,"n":1} {"_id":1,"n":2}',
      '{"_id":1,"n":2} {"_id":1,"n":3}',
      '{"_id":1,"n":3} {"_id":1}',
      'undefined {"_id":2}',
    ]);
});

it("does not repeat the _id in the position of a change, where a step could not hide it", async () => {
  const { collection, endpoint } = testCollection(db);
  const { start, sink } = testBridge();
  await start({ input: endpoint({ consume: "capture_new" }) });
  await collection.insertMany([{ _id: "secret b" }, { _id: "secret a" }]);
  await expect.poll(() => sink.messages.length, { timeout: WAIT_MS }).toBe(2);

  const of = (name: string) => sink.messages.map(({ metadata }) => metadata.get(`mqb.change.${name}`) ?? "");
  const [first = "", second = ""] = of("order");
  expect(first < second).toBe(true);
  expect([...of("order"), ...of("position")].join()).not.toContain(Buffer.from("secret").toString("hex").toUpperCase());
});

import { eventually } from "@mqb/testkit";
import { expect, it } from "vitest";
import { testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

const db = testDatabase();

it("a queue delivers the documents of a dead reader first, so that the last value wins", async () => {
  const [queue, target] = [testCollection(db), testCollection(db)];
  await queue.collection.insertMany([
    { _id: 1, v: 2, key: "a", locked_until: Math.ceil(Date.now() / 1000) + 2, claim_token: "dead" },
    { _id: 2, v: 3, key: "a" },
  ]);

  await testBridge().drain({
    input: queue.endpoint({ consume: "delete" }),
    output: target.endpoint({ format: "json", id_field: "key", upsert: true }),
  });
  expect(await target.documents()).toMatchObject([{ payload: { v: 3 } }]);
  expect(await queue.documents()).toEqual([]);
});

it("a route abandons a document that another reader has locked", async () => {
  const queue = testCollection(db);
  await queue.collection.insertOne({ _id: 1 });
  const { sink, start, log } = testBridge();
  sink.stall();
  await start({ input: queue.endpoint({ consume: "delete", lock_timeout_ms: 1000 }) });
  await eventually(() => sink.sends.length > 0, "the send", WAIT_MS);

  await queue.collection.updateOne({}, { $set: { claim_token: "other", locked_until: 2 ** 40 } });
  await eventually(() => JSON.stringify(log.entries).includes("another reader may have"), "the lost lease", WAIT_MS);
  expect(await queue.documents()).toMatchObject([{ claim_token: "other" }]);
});

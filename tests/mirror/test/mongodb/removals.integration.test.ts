import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import standard from "@mqb/standard";
import { recordingLogger } from "@mqb/testkit";
import { MongoClient } from "mongodb";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";

const MONGODB_URL = process.env["MQB_TEST_MONGODB_URL"]!;
const POSTGRES_URL = process.env["MQB_TEST_POSTGRES_URL"]!;

interface Doc {
  _id: number;
  active: boolean;
  note?: string;
}

/** A mirror of the active documents of the collection `source`. */
async function setUp(to: "mongodb" | "postgres", options: object = {}, middlewares: object[] = []) {
  const name = `mqb_test_${randomUUID().slice(-12)}`;
  const client = await MongoClient.connect(MONGODB_URL, { w: "majority" });
  const sql = new pg.Client(POSTGRES_URL);
  await sql.connect();
  const db = client.db(name);
  const log = recordingLogger();
  const bridge = createBridge({ registry: createRegistry([expression, mongodb, postgres, standard]), log });
  onTestFinished(async () => {
    await bridge.stop();
    await sql.query(`DROP TABLE IF EXISTS ${name}`);
    await db.dropDatabase();
    await Promise.all([sql.end(), client.close()]);
  });
  const mongo = { url: MONGODB_URL, database: name };
  const input = { ...mongo, collection: "source", cursor_id: "c", receive_query: '{"active":true}', ...options };
  const output =
    to === "mongodb"
      ? { mongodb: { ...mongo, collection: "target", format: "raw", apply_changes: true } }
      : { sqlx: { url: POSTGRES_URL, table: name, columns: "auto", key: "_id", auto_create_table: true } };
  return {
    db,
    source: db.collection<Doc>("source"),
    input,
    /** Drains the mirror, and returns the target's rows. */
    async drain(expected: object = { outcome: "completed" }): Promise<string[]> {
      const config = {
        input: { mongodb: input, middlewares },
        output,
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
      };
      const route = bridge.route(randomUUID(), config);
      await route.start();
      expect(await route.done, JSON.stringify(log.entries)).toMatchObject(expected);
      const rows: Doc[] =
        to === "mongodb"
          ? await db.collection<Doc>("target").find().toArray()
          : (await sql.query(`SELECT * FROM ${name}`)).rows;
      return rows.map(({ _id, note }) => `${_id}${note}`).sort();
    },
  };
}

const doc = (_id: number, active: boolean, note = "a"): Doc => ({ _id, active, note });

it.each([
  ["mongodb", "receive_query"],
  ["postgres", "receive_query"],
  ["mongodb", "a filter"],
  ["postgres", "a filter"],
] as const)("keeps exactly the documents in %s that match %s", async (to, by) => {
  const options = { empty_target_on_recopy: to === "mongodb" };
  const { db, source, drain } =
    by === "a filter"
      ? await setUp(to, { ...options, receive_query: undefined }, [{ filter: "active" }])
      : await setUp(to, options);
  await source.insertMany([1, 2, 3, 4, 5, 6, 7].map((id) => doc(id, id <= 4)));
  expect(await drain()).toEqual(["1a", "2a", "3a", "4a"]);

  await source.updateOne({ _id: 1 }, { $set: { active: false } });
  await source.deleteMany({ _id: { $in: [2, 7] } });
  await source.replaceOne({ _id: 3 }, doc(3, false));
  await source.updateOne({ _id: 4 }, { $set: { note: "b" } });
  await source.updateOne({ _id: 5 }, { $set: { active: true } });
  await source.updateOne({ _id: 6 }, { $set: { note: "b" } });
  await source.insertMany([doc(8, true), doc(9, false)]);
  expect(await drain()).toEqual(["4b", "5a", "8a"]);

  await db.collection<Doc>("next").insertMany([doc(4, true, "c"), doc(10, true), doc(11, false)]);
  await db.renameCollection("next", "source", { dropTarget: true });
  expect(await drain()).toEqual(["10a", "4c"]);

  await source.drop();
  expect(await drain()).toEqual(["10a", "4c"]);
  await source.insertOne(doc(12, true));
  expect(await drain()).toEqual(["12a"]);
});

it("replaces the copy, only with permission, when a collection is renamed to the name of a missing source", async () => {
  const { db, source, input, drain } = await setUp("mongodb", { receive_query: undefined });
  await source.insertOne(doc(1, true));
  await drain();
  await db.renameCollection("source", "old");
  await db.collection<Doc>("next").insertOne(doc(2, false));
  await db.renameCollection("next", "source");
  await source.insertOne(doc(3, true));
  for (let run = 0; run < 2; run++)
    expect(await drain({ outcome: "failed", error: { code: "MQB_CHANGE_RECOPY" } })).toEqual(["1a"]);

  Object.assign(input, { empty_target_on_recopy: true });
  expect(await drain()).toEqual(["2a", "3a"]);
});

it("removes nothing with mirror: false", async () => {
  const { source, drain } = await setUp("mongodb", { mirror: false });
  await source.insertOne(doc(1, true));
  await drain();
  await source.updateOne({ _id: 1 }, { $set: { active: false } });
  expect(await drain()).toEqual(["1a"]);
});

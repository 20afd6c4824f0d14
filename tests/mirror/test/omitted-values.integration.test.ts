/** An update that changes a key and omits a large value is rejected where the target could not keep that value. */
import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import mongodb from "@mqb/mongodb";
import { batchOf } from "@mqb/sdk";
import { MongoClient } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, openSink } from "../../sql/test/databases.ts";
import { ALL, change, move, rejected, TABLE } from "../../sql/test/sink-suite.ts";

it("is rejected by a SQL target that cannot record which events it has applied", async () => {
  const db = await createDatabase(
    "postgres",
    TABLE,
    "REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    "GRANT ALL ON t TO pg_monitor",
  );
  const sink = await openSink({ url: `${db.url}?options=-c%20role%3Dpg_monitor` });
  expect(await sink.send(change("insert", { id: 1, v: "a" }))).toEqual(["ok"]);

  expect(await sink.send(move(1, 2))).toEqual([rejected("mqb_applied_changes")]);
  expect(await db.query(ALL)).toEqual(["1|a"]);
});

it("is rejected by a MongoDB target that lacks the document", async () => {
  const [url, database] = [process.env["MQB_TEST_MONGODB_URL"]!, `mqb_test_${randomUUID().slice(-12)}`];
  const client = await MongoClient.connect(url);
  const publisher = await createBridge({ registry: createRegistry([mongodb]) }).openPublisher({
    mongodb: { url, database, collection: "t", format: "raw", apply_changes: true },
  });
  onTestFinished(async () => {
    await publisher.close();
    await client.db(database).dropDatabase();
    await client.close();
  });

  expect(await publisher.send(batchOf([move(1, 2)]), new AbortController().signal)).toMatchObject([
    { error: { message: expect.stringContaining("omits the unchanged value of v") } },
  ]);
  expect(await client.db(database).collection("t").countDocuments()).toBe(0);
});

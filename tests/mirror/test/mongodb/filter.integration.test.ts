import { createBridge, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import { describeError } from "@mqb/sdk";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import { MongoClient } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase } from "../../../sql/test/databases.ts";

const url = process.env["MQB_TEST_MONGODB_URL"]!;

it("never stores a row that starts to match a filter without its large value", { timeout: 120_000 }, async () => {
  await using dir = await TempDir.create();
  const source = await createDatabase(
    "postgres",
    "CREATE TABLE t (id int PRIMARY KEY, shown boolean, body text)",
    "ALTER TABLE t ALTER body SET STORAGE EXTERNAL",
    "INSERT INTO t SELECT id, id < 3, repeat('x', 9000) FROM generate_series(1, 3) id",
    "CREATE PUBLICATION p FOR TABLE t",
  );
  const client = await MongoClient.connect(url);
  const db = client.db(source.name);
  const bridge = createBridge({ registry: createRegistry([expression, mongodb, postgres, standard]) });
  onTestFinished(async () => {
    await bridge.stop();
    await db.dropDatabase();
    await client.close();
  });

  const input = { ...cdcInput(source, dir), middlewares: [{ filter: "shown" }] };
  const output = { mongodb: { url, database: source.name, collection: "t", format: "raw", apply_changes: true } };
  const drain = async (name: string) => {
    const route = bridge.route(name, { input, output, exit_on_empty: true, startup_timeout_ms: 60_000 });
    await route.start();
    const { error } = await route.done;
    const documents = await db.collection("t").find().toArray();
    return { error: error && describeError(error), rows: documents.map(({ id, body }) => [id, body?.length]) };
  };
  await drain("snapshot");

  await source.query("UPDATE t SET shown = (id = 2)");
  expect(await drain("known row")).toEqual({ error: undefined, rows: [[2, 9000]] });

  await source.query("UPDATE t SET shown = true WHERE id = 3");
  expect(await drain("new row")).toEqual({ error: expect.stringContaining("starts to match"), rows: [[2, 9000]] });
});

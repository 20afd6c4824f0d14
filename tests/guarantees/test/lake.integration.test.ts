import { copyFile } from "node:fs/promises";
import { eventually } from "@mqb/testkit";
import { MongoClient } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, createLake, createTopic, env } from "./lake.ts";
import { check, drain, newBridge, tempDir } from "./support.ts";
import { uniqueName } from "./targets.ts";

const LINES = { format: "raw", extension: "jsonl" };
const ROLLING_LINES = { ...LINES, roll_rows: 1000 };
const range = (count: number, from = 0): number[] => Array.from({ length: count }, (_, n) => from + n);
const column = (files: readonly { rows: readonly Record<string, unknown>[] }[], name: string) =>
  files.map(({ rows }) => rows.map((row) => row[name]));

it("single Kafka records of three partitions share one object per folder, and are committed after it", async () => {
  const [lake, topic] = [await createLake(), await createTopic()];
  const partitions = {
    url: `${lake.location.url}/region=\${payload:region}`,
    partition_time: "at",
    date_partition_style: "hive",
  };
  const output = { object_store: { ...lake.location, ...LINES, ...partitions, roll_interval_ms: 600_000 } };
  const config = { input: { kafka: topic.input }, output, batch_size: 1, required_delivery: "effectively_once" };
  const route = newBridge().route("r", config);
  await topic.produce(range(30).map((id) => ({ id, region: id < 20 ? "eu" : "us", at: "2026-01-02T03:04:05Z" })));
  await route.start();
  await eventually(() => route.status().accounting.received === 30, "all records", 30_000);
  expect([await lake.files(), await topic.committed()]).toEqual([[], 0]);
  await route.stop();
  expect((await lake.files()).map(({ folder, rows }) => [folder, rows.length])).toEqual([
    ["region=eu/year=2026/month=01/day=02/", 20],
    ["region=us/year=2026/month=01/day=02/", 10],
  ]);
  expect(await topic.committed()).toBe(30);
});

it("a backlog of transactions becomes one object, in order and with the operations", async () => {
  const [lake, { url, client }, table] = [await createLake(), await createDatabase(), uniqueName()];
  await client.query(`CREATE TABLE ${table} (id int PRIMARY KEY); CREATE PUBLICATION ${table} FOR TABLE ${table}`);
  await client.query("SELECT pg_create_logical_replication_slot($1, 'pgoutput')", [table]);
  for (const id of range(30)) await client.query(`INSERT INTO ${table} VALUES (${id})`);
  await client.query(`DELETE FROM ${table} WHERE id = 3`);
  const input = { postgres_cdc: { url, publication: table, slot_name: table } };
  await drain({
    input,
    output: { object_store: { ...lake.location, ...ROLLING_LINES } },
    required_delivery: "effectively_once",
  });
  const files = await lake.files();
  expect(column(files, "id")).toEqual([[...range(30), 3]]);
  expect(files[0]!.rows.at(-1)).toMatchObject({ _mqb_operation: "delete" });
});

it("a sparse cursor becomes one object, and skips a replay but not the same table of another database", async () => {
  const [lake, table, dir] = [await createLake(), uniqueName(), await tempDir()];
  const { url: firstUrl, client } = await createDatabase();
  const create = `CREATE TABLE ${table} (id int PRIMARY KEY); INSERT INTO ${table} SELECT generate_series(2, 80, 2)`;
  await client.query(create);
  const input = (url: string, store: string) => ({
    sqlx: { url, table, cursor_column: "id", cursor_id: "c", checkpoint_store: `file://${dir.file(store)}` },
  });
  const output = { object_store: { ...lake.location, ...ROLLING_LINES } };
  const copy = (url: string, store: string) => drain({ input: input(url, store), output, batch_size: 7 });
  const even = range(40, 1).map((n) => 2 * n);
  await copy(firstUrl, "a.json");
  expect(column(await lake.files(), "id")).toEqual([even]);

  // A crash before the last checkpoint leaves a position between the stored floor and the written rows.
  const state = "lake/_mqb/positions.state";
  await copyFile(dir.file("a.json"), dir.file("old.json"));
  await client.query(`INSERT INTO ${table} VALUES (90), (99)`);
  const route = newBridge().route("r", {
    input: input(firstUrl, "a.json"),
    output: { object_store: { ...output.object_store, roll_interval_ms: 1 } },
  });
  await route.start();
  await eventually(() => route.status().accounting.delivered === 2, "the new rows", 30_000);
  const beforeStop = await lake.get(state);
  await route.stop();
  await lake.put(state, beforeStop);
  expect(await copy(firstUrl, "old.json")).toMatchObject({ delivered: 0, deduplicated: 2 });

  // A checkpoint that was deleted on purpose repeats the rows.
  expect(await copy(firstUrl, "b.json")).toMatchObject({ delivered: 42 });

  const other = await createDatabase();
  await other.client.query(create);
  expect(await copy(other.url, "c.json")).toMatchObject({ delivered: 40, deduplicated: 0 });
});

it.each(["snapshot", "capture_all"])(
  "a second MongoDB export with consume: %s has the new documents",
  async (consume) => {
    const lake = await createLake();
    const client = new MongoClient(env("MONGODB_URL"));
    const collection = client.db("guarantees").collection<{ _id: string }>(uniqueName());
    onTestFinished(async () => {
      await collection.drop();
      await client.close();
    });
    const mongodb = { url: env("MONGODB_URL"), database: "guarantees", collection: collection.collectionName, consume };
    const config = { input: { mongodb }, output: { object_store: { ...lake.location, ...LINES } } };
    expect(check(config).plan?.guarantee.level).not.toBe("effectively_once");
    for (const ids of ["mno", "ab"]) {
      await collection.insertMany(Array.from(ids, (_id) => ({ _id })));
      await drain(config);
    }
    expect(column(await lake.files(), "_id").map((ids) => ids.sort().join(""))).toEqual(["mno", "abmno"]);
  },
);

import { batchOf, Message } from "@mqb/core";
import { freePort } from "@mqb/testkit";
import { MongoClient } from "mongodb";
import { createConnection } from "mysql2/promise";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { BY_ORDER, check, drain, expectReplayIsAbsorbed, newBridge, ORDERS } from "./support.ts";
import {
  type Database,
  DO_NOTHING,
  insertTarget,
  ON_CONFLICT,
  partsTarget,
  type Target,
  testDatabase,
  testKeys,
  uniqueName,
} from "./targets.ts";

const env = (name: string): string => process.env[`MQB_TEST_${name}`]!;
const QUEUE = { queue: { payloads: ORDERS } };
const { signal } = new AbortController();

async function postgres(): Promise<Database> {
  const client = new pg.Client(env("POSTGRES_URL"));
  await client.connect();
  onTestFinished(() => client.end());
  return { url: env("POSTGRES_URL"), query: async (sql) => (await client.query<object>(sql)).rows };
}

async function mariadb(): Promise<Database> {
  const client = await createConnection(env("MARIADB_URL"));
  onTestFinished(() => client.end());
  return { url: env("MARIADB_URL"), query: async (sql) => (await client.query(sql))[0] as unknown[] };
}

function mongoCollection() {
  const client = new MongoClient(env("MONGODB_URL"));
  const collection = client.db("guarantees").collection<{ _id: number }>(uniqueName());
  onTestFinished(async () => {
    await collection.drop();
    await client.close();
  });
  return {
    collection,
    config: { url: env("MONGODB_URL"), database: "guarantees", collection: collection.collectionName },
  };
}

async function mongoTarget(idField: string): Promise<Target> {
  const { collection, config } = mongoCollection();
  return {
    output: { mongodb: { ...config, format: "json", id_field: idField } },
    read: () => collection.find().sort("_id").toArray(),
  };
}

const ON_DUPLICATE_KEY = "INSERT INTO {} ON DUPLICATE KEY UPDATE body = VALUES(body)";

testDatabase("PostgreSQL", postgres, ON_CONFLICT);
testDatabase("MariaDB", mariadb, [ON_DUPLICATE_KEY, "INSERT IGNORE INTO {}"]);
testKeys("MongoDB", (token) => mongoTarget(token === "${payload:order_id}" ? "order_id" : token));

it("Meilisearch absorbs a replay", async () => {
  const index = uniqueName();
  const url = `${env("MEILISEARCH_URL")}/indexes/${index}`;
  const headers = { authorization: `Bearer ${env("MEILISEARCH_KEY")}` };
  onTestFinished(async () => void (await fetch(url, { method: "DELETE", headers })));
  const meilisearch = { url: env("MEILISEARCH_URL"), api_key: env("MEILISEARCH_KEY"), index, primary_key: "order_id" };
  const read = async () => ((await (await fetch(`${url}/documents`, { headers })).json()) as { results: [] }).results;
  await expectReplayIsAbsorbed({ input: QUEUE, output: { meilisearch } }, read);
});

it("ON DUPLICATE KEY is effectively-once only if the table has a key that the statement fills", async () => {
  const { output, read } = await insertTarget(await mariadb(), ON_DUPLICATE_KEY, "${payload:order_id}", "");
  expect(check({ input: QUEUE, output }).plan?.guarantee.level).toBe("at_least_once");
  await expect(drain({ input: QUEUE, output, required_delivery: "effectively_once" })).rejects.toThrow(
    "fills no unique key",
  );
  expect(await read()).toEqual([]);
});

it("a second snapshot does not lose a document that took the number of another", async () => {
  const { collection, config } = mongoCollection();
  const { output, read } = await partsTarget("file");
  const route = { input: { mongodb: { ...config, consume: "snapshot" } }, output };
  await collection.insertOne({ _id: 2 });
  await drain(route);
  await collection.insertOne({ _id: 1 });
  await drain(route);
  expect(await read()).toContain('{"_id":1}');
});

describe("MongoDB behind a cursor on an update time", () => {
  async function copyAroundUpdate(options: object) {
    const { url, query } = await postgres();
    const table = uniqueName();
    await query(`CREATE TABLE ${table} (id int PRIMARY KEY, code int, body text, updated int)`);
    await query(`INSERT INTO ${table} VALUES (1, 1, 'old', 1), (2, 2, 'other', 2)`);
    onTestFinished(async () => void (await query(`DROP TABLE IF EXISTS ${table}, mqb_cursors_${table}`)));
    const { collection, config } = mongoCollection();
    const copy = async (cursorId: string) => {
      const input = { sqlx: { url, table, cursor_column: "updated", cursor_id: cursorId } };
      await drain({ input, output: { mongodb: { ...config, ...options } } });
      return collection.find().sort("_id").toArray();
    };
    await copy("first");
    await query(`UPDATE ${table} SET body = 'new', updated = 3 WHERE id = 1`);
    const documents = await copy("first");
    expect(await copy("replay")).toEqual(documents);
    return documents;
  }

  it.each([
    [{ format: "raw", id_field: "id" }, { body: "new" }],
    [{ format: "raw", id_field: "code" }, { body: "new" }],
    [{ format: "json", id_field: "${payload:id}" }, { payload: { body: "new" } }],
  ])("replaces the document of an updated row with %j", async (options, expected) => {
    expect(await copyAroundUpdate(options)).toMatchObject([expected, {}]);
  });

  it("keeps the first document with upsert: false", async () => {
    const options = { format: "raw", id_field: "code", upsert: false };
    expect(await copyAroundUpdate(options)).toMatchObject([{ body: "old" }, {}]);
  });
});

async function publish(output: object): Promise<void> {
  const publisher = await newBridge().openPublisher(output);
  const outcomes = await publisher.send(batchOf(ORDERS.map((text) => new Message(text))), signal);
  expect(outcomes?.filter(({ type }) => type !== "accepted") ?? []).toEqual([]);
  await publisher.close();
}

/** Inputs without stable ids, each with a function that sends all orders again. */
const INPUTS: Readonly<Record<string, () => Promise<{ input: object; send(): Promise<unknown> }>>> = {
  async amqp() {
    const input = { amqp: { url: env("RABBITMQ_URL"), queue: uniqueName() } };
    return { input, send: () => publish(input) };
  },
  async mqtt() {
    const mqtt = {
      url: env("MQTT_URL"),
      username: env("MQTT_USERNAME"),
      password: env("MQTT_PASSWORD"),
      topic: uniqueName(),
    };
    return { input: { mqtt: { ...mqtt, client_id: uniqueName() } }, send: () => publish({ mqtt }) };
  },
  async http() {
    const url = `127.0.0.1:${await freePort()}`;
    const post = async (body: string) => (await fetch(`http://${url}`, { method: "POST", body })).text();
    return { input: { http: { url } }, send: () => Promise.all(ORDERS.map(post)) };
  },
};

describe.each(Object.entries(INPUTS))("an %s input with the id middleware", (_, create) => {
  it.each([
    ["ON CONFLICT", async () => insertTarget(await postgres(), DO_NOTHING, "${metadata:mqb.id}")],
    ["id_field", () => mongoTarget("${metadata:mqb.id}")],
  ])("is effectively-once with %s", async (_, target) => {
    const [{ input, send }, { output, read }] = [await create(), await target()];
    const config = { input: { ...input, middlewares: [BY_ORDER] }, output, required_delivery: "effectively_once" };
    const route = newBridge().route<unknown>("r", { ...config, startup_timeout_ms: 60_000 });
    await route.start();
    const settled = () => route.status().accounting.delivered + route.status().accounting.deduplicated;
    await send();
    await expect.poll(settled).toBe(ORDERS.length);
    const first = await read();
    await send();
    await expect.poll(settled).toBe(2 * ORDERS.length);
    expect([first.length, await read()]).toEqual([ORDERS.length, first]);
  });
});

it("an AMQP shovel keeps the routing key without source_metadata", async () => {
  const url = env("RABBITMQ_URL");
  const [from, to, exchange] = [uniqueName(), uniqueName(), uniqueName()];
  const target = await newBridge().openConsumer({ amqp: { url, queue: to, exchange, routing_key: from } });
  await target.close();
  await publish({ amqp: { url, queue: from } });
  const output = { amqp: { url, exchange, routing_key: "${metadata:mqb.src.amqp_routing_key}" } };
  await drain({ input: { amqp: { url, queue: from } }, output });
  const { delivered } = await drain({ input: { amqp: { url, queue: to } }, output: { null: {} } });
  expect(delivered).toBe(ORDERS.length);
});

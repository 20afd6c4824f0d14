import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import http from "@mqb/http";
import kafka from "@mqb/kafka";
import postgres from "@mqb/postgres";
import { describeError } from "@mqb/sdk";
import standard from "@mqb/standard";
import { freePort, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, type Database, serverUrl } from "../../../sql/test/databases.ts";
import { ALL, TABLE } from "../../../sql/test/sink-suite.ts";

const registry = createRegistry([standard, http, kafka, postgres]);
const ROWS = "INSERT INTO t VALUES (1, 'a'), (2, 'b')";

async function start(config: object) {
  const bridge = createBridge({ registry });
  onTestFinished(async () => void (await bridge.stop()));
  const route = bridge.route("orders", { startup_timeout_ms: 60_000, ...config });
  await route.start();
  return route;
}

async function drain(config: object) {
  return (await start({ ...config, exit_on_empty: true })).done;
}

const newTopic = () => ({ url: serverUrl("kafka"), topic: `orders-${randomUUID()}`, partitions: 1 });
const consume = ({ url, topic }: ReturnType<typeof newTopic>) => ({ kafka: { url, topic, group_id: topic } });
const table = ({ url }: Database, options: object = {}) => ({
  sqlx: { url, table: "t", columns: "auto", key: "id", ...options },
});

it("mirrors deletes through Kafka with apply_changes, and keeps the events in the topic without it", async () => {
  await using dir = await TempDir.create();
  const source = await createDatabase("postgres", TABLE, ROWS, "CREATE PUBLICATION p FOR TABLE t");
  const target = await createDatabase("postgres", TABLE);
  const topic = newTopic();
  const capture = { input: cdcInput(source, dir), output: { kafka: topic } };
  await drain(capture);
  await source.query("DELETE FROM t WHERE id = 1");
  await drain(capture);

  const { outcome, error } = await drain({ input: consume(topic), output: table(target) });
  expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining("apply_changes")]);
  expect(await target.query(ALL)).toEqual([]);

  const applied = await drain({ input: consume(topic), output: table(target, { apply_changes: true }) });
  expect(applied).toMatchObject({ outcome: "completed", accounting: { delivered: 3 } });
  expect(await target.query(ALL)).toEqual(["2|b"]);
});

it.each([
  ["a listener removes", {}, ["1|a", "2|b", "3|c"]],
  ["a trusted listener forwards", { trust_metadata: true }, ["1|a", "2|b"]],
])("does not truncate the table for a header that %s", async (_, options, rows) => {
  const target = await createDatabase("postgres", TABLE, ROWS);
  const topic = newTopic();
  const address = `127.0.0.1:${await freePort()}`;
  await start({ input: { http: { url: address, ...options } }, output: { kafka: topic } });
  const headers = { "mqb.change.operation": "truncate" };
  const response = await fetch(`http://${address}/`, { method: "POST", headers, body: '{"id":3,"v":"c"}' });
  expect(response.status).toBe(202);
  await drain({ input: consume(topic), output: table(target) });
  expect(await target.query(ALL)).toEqual(rows);
});

import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import debezium from "@mqb/debezium";
import expression from "@mqb/expression";
import http from "@mqb/http";
import kafka from "@mqb/kafka";
import postgres from "@mqb/postgres";
import { describeError } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, freePort, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, type Database, serverUrl } from "../../../sql/test/databases.ts";
import { ALL, TABLE } from "../../../sql/test/sink-suite.ts";

const collected = new CollectingPublisher();
const collect = fakePlugin({ collect: { publisher: collected } });
const registry = createRegistry([standard, collect, debezium, expression, http, kafka, postgres]);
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
  ["an existing table", ["CREATE TABLE t (id int, v text)"], {}, []],
  ["a new table, behind a filter", [], { auto_create_table: true }, [{ filter: "v != 'hidden'" }]],
])("keeps the equal rows of a table without a key in %s, although events repeat", async (_, ddl, options, steps) => {
  await using dir = await TempDir.create();
  const source = await createDatabase(
    "postgres",
    "CREATE TABLE t (id int, v text)",
    "ALTER TABLE t REPLICA IDENTITY FULL",
    "INSERT INTO t VALUES (1, 'a'), (1, 'a'), (1, 'a'), (2, 'b'), (2, 'b'), (4, 'hidden')",
    "CREATE PUBLICATION p FOR TABLE t",
  );
  const target = await createDatabase("postgres", ...ddl);
  const topic = newTopic();
  const input = cdcInput(source, dir);
  await drain({ input, output: { kafka: topic } });
  const oneRow = (id: number) => `ctid = (SELECT min(ctid) FROM t WHERE id = ${id})`;
  await source.query(`UPDATE t SET id = 3 WHERE ${oneRow(2)}`);
  await source.query("UPDATE t SET v = 'shown' WHERE id = 4");
  await drain({ input, output: { kafka: topic } });

  // The topic gets this event twice, as after a crash between its write and its acknowledgment.
  await source.query(`DELETE FROM t WHERE ${oneRow(1)}`);
  await drain({ input, output: { fanout: [{ kafka: topic }, { kafka: topic }] } });

  const output = table(target, { key: undefined, apply_changes: true, ...options });
  const { error } = await drain({ input: { ...consume(topic), middlewares: steps }, output });
  expect(error && describeError(error)).toBeUndefined();
  expect(await target.query(ALL)).toEqual(["1|a", "1|a", "2|b", "3|b", "4|shown"]);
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

describe("with three partitions", () => {
  const USERS = "CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE)";
  const REUSED_VALUES = Array.from({ length: 30 }, (_, i) => [
    `INSERT INTO t VALUES (${i}, 'u${i}')`,
    `DELETE FROM t WHERE id = ${i}`,
    `INSERT INTO t VALUES (${100 + i}, 'u${i}')`,
  ]).flat();
  const BY_ROW = { key: "${metadata:mqb.change.key}" };

  /** Captures all statements into a topic, and then applies the topic. */
  async function hop(options: object, statements: readonly string[], middlewares: object[] = []) {
    await using dir = await TempDir.create();
    const source = await createDatabase("postgres", USERS, "CREATE PUBLICATION p FOR TABLE t");
    const target = await createDatabase("postgres", USERS);
    const topic = { ...newTopic(), partitions: 3 };
    const capture = { input: cdcInput(source, dir), output: { kafka: { ...topic, ...options }, middlewares } };
    await drain(capture);
    for (const statement of statements) await source.query(statement);
    expect(await drain(capture)).toMatchObject({ outcome: "completed" });

    const input = { ...consume(topic), middlewares };
    const { error } = await drain({ input, output: table(target, { apply_changes: true }) });
    return { error: error && describeError(error), expected: await source.query(ALL), actual: await target.query(ALL) };
  }

  it("keeps the order of a truncate, of key changes and of unique values that move", async () => {
    const before = ["INSERT INTO t SELECT n, n FROM generate_series(500, 520) n", "TRUNCATE t"];
    const { error, expected, actual } = await hop({}, [...before, ...REUSED_VALUES, "UPDATE t SET id = id + 100"]);
    expect([error, actual.length]).toEqual([undefined, 30]);
    expect(actual).toEqual(expected);
  });

  it("writes to the partition that a topic has at any size", async () => {
    await using dir = await TempDir.create();
    const source = await createDatabase("postgres", USERS, ROWS, "CREATE PUBLICATION p FOR TABLE t");
    const topic = { ...newTopic(), partitions: 7 };
    await drain({ input: cdcInput(source, dir), output: { kafka: topic } });

    await drain({ input: { kafka: { ...consume(topic).kafka, source_metadata: true } }, output: { collect: {} } });
    expect(collected.messages.map(({ metadata }) => metadata.get("mqb.src.kafka_partition"))).toEqual(["0", "0"]);
  });

  it("applies the changes of independent rows from a topic that is divided by key", async () => {
    const inserts = "INSERT INTO t SELECT n, n FROM generate_series(1, 30) n";
    const statements = [inserts, "UPDATE t SET v = v || 'x'", "DELETE FROM t WHERE id > 20"];
    const { error, expected, actual } = await hop({ key: "id" }, statements);
    expect([error, actual]).toEqual([undefined, expected]);
  });

  it.each([
    ["a unique value that moves", BY_ROW, REUSED_VALUES, "either row may be the newer one"],
    ["a truncate", BY_ROW, [ROWS, "TRUNCATE t"], "cannot apply the truncate event"],
    ["a key change", BY_ROW, [ROWS, "UPDATE t SET id = 3 WHERE id = 1"], "it changes the key"],
    ["an update of the record's key", { key: "v" }, [ROWS, "UPDATE t SET v = v || 'x'"], "other changes of its row"],
  ])("stops at %s in a divided topic", async (_, options, statements, reason) => {
    expect((await hop(options, statements)).error).toContain(reason);
  });

  it("stops at a truncate in Debezium's format, which is divided by key", async () => {
    const { error } = await hop({}, [ROWS, "TRUNCATE t"], [{ debezium: {} }]);
    expect(error).toContain("cannot apply the truncate event: the changes of public.t are divided");
  });
});

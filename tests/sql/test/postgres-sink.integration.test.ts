import { randomUUID } from "node:crypto";
import { createBridge } from "@mqb/core";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { testCursor } from "./cursor-suite.ts";
import { cdcInput, createDatabase, drain, openSink, registry } from "./databases.ts";
import { ALL, change, ENVIRONMENT_FAULT, INSERT, move, rejected, TABLE, testSink } from "./sink-suite.ts";

testSink("postgres");
testCursor("postgres");

const IDENTITY =
  "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v int UNIQUE, twice int GENERATED ALWAYS AS (v * 2) STORED)";

it.each([false, true])(
  "keeps supplied identity values and generates absent ones (bulk_copy: %s)",
  async (bulk_copy) => {
    const db = await createDatabase("postgres", IDENTITY);
    const sink = await openSink(db, { columns: "auto", bulk_copy });
    await sink.send('{"id":10,"v":1,"twice":2}', '{"v":2}');
    expect(await db.query(ALL)).toEqual(["1|2|4", "10|1|2"]);
    expect(sink.warnings()).toEqual([]);
  },
);

it("upserts and moves rows by an identity key", async () => {
  const db = await createDatabase("postgres", IDENTITY);
  const sink = await openSink(db);
  await sink.send('{"id":10,"v":1}', '{"id":10,"v":2}');
  expect(await sink.send(move(10, 11), change("update", { id: 11 }, { unchanged: ["v"] }))).toEqual(["ok", "ok"]);
  expect(await db.query(ALL)).toEqual(["11|2|4"]);
});

it("rejects an upsert that would have to change an identity column", async () => {
  const sink = await openSink(await createDatabase("postgres", IDENTITY), { columns: "auto", key: "v" });
  expect(await sink.send('{"id":10,"v":1}', '{"id":10,"v":1}', '{"id":11,"v":1}')).toEqual([
    "ok",
    "ok",
    rejected("identity column id"),
  ]);
});

it("discards a read-only connection", async () => {
  const db = await createDatabase("postgres", TABLE);
  await db.query(`ALTER DATABASE ${db.name} SET default_transaction_read_only = on`);
  const sink = await openSink(db);
  // As after a failover behind a proxy, only new connections can write.
  await db.query(`ALTER DATABASE ${db.name} RESET default_transaction_read_only`);
  expect(await sink.send('{"id":1}')).toEqual([ENVIRONMENT_FAULT]);
  expect(await sink.send('{"id":1}')).toEqual(["ok"]);
});

it.each([
  ["a missing partition", ["CREATE TABLE t (id int) PARTITION BY RANGE (id)"]],
  ["an exhausted sequence", ["CREATE TABLE t (id int, n smallserial)", "SELECT setval('t_n_seq', 32767)"]],
  [
    "an integer key that outgrew its type",
    ["CREATE SEQUENCE s START 2147483648", "CREATE TABLE t (id int, n int DEFAULT nextval('s'))"],
  ],
])("does not blame the message for %s", async (_, statements) => {
  const sink = await openSink(await createDatabase("postgres", ...statements), { columns: "auto" });
  expect(await sink.send('{"id":1}')).toEqual([ENVIRONMENT_FAULT]);
});

it.each(["tsquery", "regclass", "jsonpath"])(
  "rejects an invalid %s, although its SQLSTATE is in class 42",
  async (type) => {
    const db = await createDatabase("postgres", `CREATE TABLE t (id int PRIMARY KEY, v ${type}, j jsonb)`);
    const sink = await openSink(db);
    expect(await sink.send('{"id":1,"v":"a&&"}', '{"id":2,"v":"a&&","j":1}', '{"id":3}')).toEqual([
      rejected(),
      rejected(),
      "ok",
    ]);
  },
);

it("applies change events without the privilege to create its own tables, with a warning", async () => {
  const db = await createDatabase(
    "postgres",
    TABLE,
    "REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    "GRANT ALL ON t TO pg_monitor",
  );
  const sink = await openSink({ url: `${db.url}?options=-c%20role%3Dpg_monitor` });
  expect(await sink.send(change("insert", { id: 1, v: "a" }))).toEqual(["ok"]);
  expect(sink.warnings()).toEqual([expect.stringContaining("cannot use the table mqb_tables")]);
});

it("keeps using the journal after access to the target table was revoked and restored", async () => {
  const db = await createDatabase("postgres", TABLE);
  expect(await (await openSink(db)).send(change("insert", { id: 1, v: "a" }))).toEqual(["ok"]);
  await db.query("GRANT ALL ON t, mqb_applied_changes, mqb_tables TO pg_monitor");
  const sink = await openSink({ url: `${db.url}?options=-c%20role%3Dpg_monitor` });
  const insert = change("insert", { id: 2, v: "b" });

  await db.query("REVOKE ALL ON t FROM pg_monitor");
  expect(await sink.send(insert)).not.toEqual(["ok"]);
  await db.query("GRANT ALL ON t TO pg_monitor");
  expect(await sink.send(insert)).toEqual(["ok"]);

  expect(sink.warnings()).toEqual([]);
  expect(await db.query("SELECT count(*) FROM mqb_applied_changes")).toEqual(["2"]);
});

it("follows a widened column in a lookup", async () => {
  const db = await createDatabase("postgres", TABLE);
  const sink = await openSink(db, { lookup_query: "SELECT v FROM t WHERE id = ${payload:id}" });
  await db.query("ALTER TABLE t ALTER id TYPE bigint");
  expect(await sink.send('{"id":5000000000}', '{"id":"x"}')).toEqual(["ok", rejected()]);
});

it.each([{ columns: "auto" }, INSERT])("does not truncate a string to the length of a domain: %j", async (options) => {
  const db = await createDatabase("postgres", "CREATE DOMAIN code AS varchar(3)", "CREATE TABLE t (id int, v code)");
  const sink = await openSink(db, options);
  expect(await sink.send('{"id":1,"v":"abc"}', '{"id":2,"v":"abcd"}')).toEqual(["ok", rejected()]);
  expect(await db.query(ALL)).toEqual(["1|abc"]);
});

it("keeps strings in an array of JSON values", async () => {
  const db = await createDatabase("postgres", "CREATE TABLE t (id int, v jsonb[])");
  await (await openSink(db, INSERT)).send('{"id":1,"v":["1",1]}');
  expect(await db.query("SELECT jsonb_typeof(v[1]), jsonb_typeof(v[2]) FROM t")).toEqual(["string|number"]);
});

it.each(["cursor", "cdc"])("a copy by %s keeps the bounds of arrays", async (mode) => {
  await using dir = await TempDir.create();
  const table = "CREATE TABLE t (id int PRIMARY KEY, v int[])";
  const source = await createDatabase(
    "postgres",
    table,
    "CREATE PUBLICATION p FOR TABLE t",
    "INSERT INTO t VALUES (1, '[0:1]={1,2}'), (2, '[1:1][10:11]={{1,2}}'), (3, '{1}'), (4, '{}'), (5, NULL)",
  );
  const target = await createDatabase("postgres", table);
  await drain({
    input: mode === "cdc" ? cdcInput(source, dir) : { sqlx: { url: source.url, table: "t", cursor_column: "id" } },
    output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
  });
  expect(await target.query(ALL)).toEqual(await source.query(ALL));
});

it.each(["cursor", "cdc"])("a copy by %s distinguishes JSON null from SQL NULL", async (mode) => {
  await using dir = await TempDir.create();
  const table = "CREATE TABLE t (id int PRIMARY KEY, b jsonb, j json, a jsonb[])";
  const source = await createDatabase("postgres", table, "CREATE PUBLICATION p FOR TABLE t");
  const target = await createDatabase("postgres", table);
  const route = {
    input: mode === "cdc" ? cdcInput(source, dir) : { sqlx: { url: source.url, table: "t", cursor_column: "id" } },
    output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
    batch_size: 2,
  };
  // With change data capture, the first rows come from the snapshot and the others from the log.
  for (const id of [10, 20]) {
    await source.query(
      `INSERT INTO t VALUES (${id}, NULL, 'null', '{"null",NULL}'), (${id + 1}, NULL, NULL, '{[1],[2]}'),
        (${id + 2}, 'null', NULL, '{1,NULL}'), (${id + 3}, '"null"', '[null]', NULL)`,
    );
    await drain(route);
    expect(await target.query(ALL)).toEqual(await source.query(ALL));
  }
});

it.each([
  ["money", '"$1.23"', "1.239"],
  ["numeric(4,1)[]", "[[1.2],[null]]", "[[1.2],[1.26]]"],
  ["date[]", '["2031-04-05"]', '["2031-04-05 06:07"]'],
])("rejects a value that %s would round or truncate", async (type, exact, inexact) => {
  const sink = await openSink(await createDatabase("postgres", `CREATE TABLE t (id int PRIMARY KEY, v ${type})`));
  expect(await sink.send(`{"id":1,"v":${exact}}`, `{"id":2,"v":${inexact}}`)).toEqual(["ok", rejected("column v")]);
});

it("converts the elements of a timestamp array to UTC and reports rounding", async () => {
  const db = await createDatabase("postgres", "CREATE TABLE t (id int PRIMARY KEY, v timestamp(0)[])");
  const sink = await openSink(db);
  await sink.send('{"id":1,"v":["2031-04-05T08:00:00.1+02:00"]}');
  expect(await db.query(ALL)).toEqual(['1|{"2031-04-05 06:00:00"}']);
  expect(sink.details()).toMatchObject({ rounded_values: 1 });
});

it.each([
  { insert_query: "INSERT INTO t (id, v) VALUES (${payload:id}, ${payload:v}::timestamp)" },
  { insert_query: "MERGE INTO t USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (1, ${payload:v})" },
  { lookup_query: "INSERT INTO t VALUES (${payload:id}, ${payload:v}) RETURNING id" },
])("converts an offset to UTC for a timestamp parameter: %j", async (options) => {
  const db = await createDatabase("postgres", "CREATE TABLE t (id int, v timestamp)");
  await (await openSink(db, options)).send('{"id":1,"v":"2026-01-02T10:00:00+02:00"}');
  expect(await db.query(ALL)).toEqual(["1|2026-01-02 08:00:00"]);
});

it("keeps the local time of a token that is cast through text", async () => {
  const db = await createDatabase("postgres", "CREATE TABLE t (id int, v timestamp)");
  const sink = await openSink(db, { insert_query: "INSERT INTO t (id, v) VALUES (1, ${payload:v}::text::timestamp)" });
  await sink.send('{"v":"2026-01-02T10:00:00+02:00"}');
  expect(await db.query(ALL)).toEqual(["1|2026-01-02 10:00:00"]);
});

it("reads the JSON text of an array, as a CSV export contains it", async () => {
  const db = await createDatabase("postgres", "CREATE TABLE t (id int PRIMARY KEY, v int[])");
  await (await openSink(db)).send(...["[1, null]", "{2}", "[0:0]={3}"].map((v, id) => JSON.stringify({ id, v })));
  expect(await db.query(ALL)).toEqual(["0|{1,NULL}", "1|{2}", "2|[0:0]={3}"]);
});

it("counts intervals whose seconds are rounded", async () => {
  const sink = await openSink(await createDatabase("postgres", "CREATE TABLE t (id int PRIMARY KEY, v interval(1))"));
  const values = ["00:00:01.50", "1.25 days", "1 day 00:00:01.25", "PT1.25S", "1.25 seconds"];
  expect(await sink.send(...values.map((v, id) => JSON.stringify({ id, v })))).toEqual(values.map(() => "ok"));
  expect(sink.details()).toMatchObject({ rounded_values: 3 });
});

it("rejects more than one byte for the internal char type", async () => {
  const db = await createDatabase("postgres", 'CREATE TABLE t (id int PRIMARY KEY, v "char")');
  const values = ["a", "", "ab", "é", true];
  const results = await (await openSink(db)).send(...values.map((v, id) => JSON.stringify({ id, v })));
  expect(results).toEqual(values.map((_, i) => (i < 2 ? "ok" : rejected("one byte"))));
  expect(await db.query(ALL)).toEqual(["0|a", "1|"]);
});

it.each(["route", "consumer"])("refuses to follow a cached sequence in a %s without a position", async (mode) => {
  const { url } = await createDatabase("postgres", "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY (CACHE 10))");
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  const open = async (options: object) => {
    const input = { sqlx: { url, table: "t", cursor_column: "id", ...options } };
    if (mode === "consumer") return await (await bridge.openConsumer(input)).close();

    const route = bridge.route(randomUUID(), { input, output: { null: {} }, startup_timeout_ms: 60_000 });
    await route.start();
  };

  await expect(open({})).rejects.toThrow("would skip new rows");
  await open({ cursor_safety: "none" });
  await bridge.stop();
  expect(log.at("warn")).toContainEqual(expect.stringContaining("no cursor_id"));
});

import { expect, it } from "vitest";
import { createDatabase, openSink } from "./databases.ts";
import { ALL, change, ENVIRONMENT_FAULT, move, rejected, TABLE, testSink } from "./sink-suite.ts";

testSink("postgres");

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

it("applies change events without the privilege to create the journal, with a warning", async () => {
  const db = await createDatabase(
    "postgres",
    TABLE,
    "REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    "GRANT ALL ON t TO pg_monitor",
  );
  const sink = await openSink({ url: `${db.url}?options=-c%20role%3Dpg_monitor` });
  expect(await sink.send(change("insert", { id: 1, v: "a" }))).toEqual(["ok"]);
  expect(sink.warnings()).toEqual([expect.stringContaining("mqb_applied_changes")]);
});

it("follows a widened column in a lookup", async () => {
  const db = await createDatabase("postgres", TABLE);
  const sink = await openSink(db, { lookup_query: "SELECT v FROM t WHERE id = ${payload:id}" });
  await db.query("ALTER TABLE t ALTER id TYPE bigint");
  expect(await sink.send('{"id":5000000000}', '{"id":"x"}')).toEqual(["ok", rejected()]);
});

import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import { recordingLogger } from "@mqb/testkit";
import { Binary, Decimal128, MongoClient, UUID } from "mongodb";
import pg from "pg";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../../scripts/testing/base-dir.ts";

const MONGODB_URL = process.env["MQB_TEST_MONGODB_URL"]!;
const uniqueName = (): string => `mqb_test_${randomUUID().slice(-12)}`;

const database = uniqueName();
const url = new URL(`/${database}`, process.env["MQB_TEST_POSTGRES_URL"]).href;
const admin = new pg.Client(process.env["MQB_TEST_POSTGRES_URL"]);
await admin.connect();
await admin.query(`CREATE DATABASE ${database}`);
const sql = new pg.Client(url);
await sql.connect();
const client = await MongoClient.connect(MONGODB_URL, { w: "majority" });
const db = client.db(database);
afterAll(async () => {
  await Promise.all([sql.end(), db.dropDatabase()]);
  await admin.query(`DROP DATABASE ${database} WITH (FORCE)`);
  await Promise.all([admin.end(), client.close()]);
});

interface Doc {
  _id: string | number | object;
  [field: string]: unknown;
}

/** A table and a collection with a new name. `@` in a statement stands for it. */
async function setUp(ddl: string) {
  const name = uniqueName();
  const run = (text: string) => sql.query(text.replaceAll("@", name));
  await run(ddl);
  const registry = createRegistry([mongodb, postgres]);
  const bridge = createBridge({ registry, log: recordingLogger(), baseDir: temporaryBaseDir() });
  onTestFinished(async () => {
    await bridge.stop();
    const slots = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name LIKE '@%'";
    await expect.poll(() => run(slots)).toBeDefined();
  });
  const mongo = { url: MONGODB_URL, database, collection: name };
  /** Returns the error and its hint, or `undefined`. */
  const drain = async (input: object, output: object): Promise<string | undefined> => {
    const config = { input, output, exit_on_empty: true, on_error: "fail", startup_timeout_ms: 60_000 };
    const route = bridge.route(randomUUID(), config);
    await route.start();
    let text: string | undefined;
    for (let { error } = await route.done; error instanceof Error; error = error.cause)
      text = `${text ?? ""} ${error.message} ${(error as { hint?: string }).hint}`;
    return text;
  };
  const checkpoint_store = `${MONGODB_URL}/${database}/checkpoints?authSource=admin`;
  const inputs = {
    scan: { sqlx: { url, table: name, cursor_column: "id" } },
    cursor: { sqlx: { url, table: name, cursor_column: "version", cursor_id: "c" } },
    changes: (options: object = {}) => ({
      postgres_cdc: { url, publication: name, slot_name: name, consume: "capture_all", checkpoint_store, ...options },
    }),
  };
  return {
    name,
    run,
    drain,
    bridge,
    mongo,
    ...inputs,
    copy(input: object, options: object = {}) {
      const rows = { format: "raw", default_id: "object_id", typed_values: true };
      const changes = "postgres_cdc" in input && { apply_changes: true };
      return drain(input, { mongodb: { ...mongo, ...rows, ...changes, ...options } });
    },
    documents: (suffix = "") =>
      db
        .collection<Doc>(name + suffix)
        .find({}, { useBigInt64: true })
        .sort("_id")
        .toArray(),
  };
}

describe("types", () => {
  const TYPED = `
    CREATE TABLE @ (
      id bigint PRIMARY KEY, at timestamptz, local timestamp, day date, never date, price numeric, long numeric, nan numeric,
      data bytea, uid uuid, f float8, doc jsonb, times timestamptz[], prices numeric[], note text);
    INSERT INTO @ VALUES (
      1, '1969-12-31 23:59:59.123456+00', '2024-01-02 03:04:05.678', '2024-02-29', 'infinity', 1.50,
      1.00000000000000000000000000000000001, 'NaN', '\\x00ff', '0190a6f2-7c3e-7000-8000-000000000010', 3,
      '{"$date": "soon", "a.b": {"$ref": "#/x", "n": 9007199254740993}}', '{"2024-01-02 03:04:05+00",NULL}', '{2.50}', '12');
    CREATE PUBLICATION @ FOR TABLE @`;
  const rounded = {
    _id: 1n,
    id: 1n,
    at: new Date("1969-12-31T23:59:59.123Z"),
    local: new Date("2024-01-02T03:04:05.678Z"),
    day: new Date("2024-02-29"),
    never: "infinity",
    price: new Decimal128("1.50"),
    long: new Decimal128("1.000000000000000000000000000000000"),
    nan: new Decimal128("NaN"),
    data: new Binary(Buffer.of(0, 255)),
    uid: new UUID("0190a6f2-7c3e-7000-8000-000000000010"),
    f: 3,
    doc: { $date: "soon", "a.b": { $ref: "#/x", n: 9007199254740993n } },
    times: [new Date("2024-01-02T03:04:05Z"), null],
    prices: [new Decimal128("2.50")],
    note: "12",
  };

  it("stores BSON types and the exact values of rounded ones, the same from a scan and a change stream", async () => {
    const { name, copy, scan, changes, documents } = await setUp(TYPED);
    const exact = { at__exact: "1969-12-31T23:59:59.123456Z", long__exact: "1.00000000000000000000000000000000001" };
    for (const input of [scan, changes()]) {
      expect(await copy(input)).toBeUndefined();
      expect(await documents()).toEqual([{ ...rounded, ...exact }]);
    }
    expect(await db.collection(name).countDocuments({ f: { $type: "double" } })).toBe(1);
  });

  it("rounds, fails or keeps the JSON values on request", async () => {
    const { run, copy, scan, documents } = await setUp(TYPED);
    expect(await copy(scan, { inexact_values: "fail" })).toMatch(/"at".*only milliseconds.*inexact_values/);
    await copy(scan, { inexact_values: "round" });
    expect(await documents()).toEqual([rounded]);
    await run("UPDATE @ SET doc = NULL");
    await copy(scan, { typed_values: false });
    expect(await documents()).toMatchObject([{ day: "2024-02-29", data: "00ff" }]);
  });

  it("gives the dates and decimals of a collection their column types, unless another document disagrees", async () => {
    const { name, run, drain, mongo } = await setUp("SELECT 1");
    const [at, price] = [new Date("2024-01-02T03:04:05.678Z"), new Decimal128("1.50")];
    await db
      .collection<Doc>(name)
      .insertMany([
        ...Array.from({ length: 1100 }, (_, _id) => ({ _id, at, price, late: null, mixed: at })),
        { _id: 2000, at, price, late: at, mixed: "never" },
      ]);
    const input = { mongodb: { ...mongo, consume: "snapshot", json_mode: "plain" } };
    expect(
      await drain(input, { sqlx: { url, table: name, columns: "auto", auto_create_table: true } }),
    ).toBeUndefined();
    const types = "pg_typeof(at)::text AS a, pg_typeof(price)::text AS p, pg_typeof(mixed)::text AS m";
    expect((await run(`SELECT late, price, ${types} FROM @ WHERE _id = 2000`)).rows).toEqual([
      { late: at, price: "1.50", a: "timestamp with time zone", p: "numeric", m: "text" },
    ]);
    await expect(run("INSERT INTO @ (_id) VALUES (1)")).rejects.toThrow("duplicate key");
  });
});

describe("keys", () => {
  const TENANTS = `
    CREATE TABLE @ (tenant text, id int, sku text, version serial, PRIMARY KEY (tenant, id));
    INSERT INTO @ VALUES ('eu', 1, 'A'), ('us', 1, 'B');
    ALTER TABLE @ REPLICA IDENTITY FULL;
    CREATE PUBLICATION @ FOR TABLE @`;

  it("derives _id from the whole key of a scan or cursor, and replaces updated rows", async () => {
    const { run, copy, scan, cursor, documents } = await setUp(TENANTS);
    for (const [input, sku] of [
      [scan, "C"],
      [cursor, "D"],
    ] as const) {
      await copy(input);
      await run(`UPDATE @ SET sku = '${sku}', version = DEFAULT WHERE tenant = 'us'`);
      await copy(input);
      expect(await documents()).toMatchObject([
        { _id: { id: 1, tenant: "eu" }, sku: "A" },
        { _id: { id: 1, tenant: "us" }, sku },
      ]);
    }
  });

  it("keeps keys apart that differ by a microsecond", async () => {
    const { copy, scan, documents } = await setUp(`
      CREATE TABLE @ (at timestamp PRIMARY KEY, id int);
      INSERT INTO @ VALUES ('2024-01-01 00:00:00.000001', 1), ('2024-01-01 00:00:00', 2)`);
    await copy(scan, { inexact_values: "round" });
    expect((await documents()).map(({ _id }) => _id)).toEqual(["2024-01-01T00:00:00.000001Z", new Date("2024-01-01")]);
  });

  it("rejects an id_field that is only a part of the key, or whose changes it cannot see", async () => {
    const { copy, scan, changes, documents } = await setUp(TENANTS);
    for (const input of [scan, changes()]) expect(await copy(input, { id_field: "id" })).toContain("omits tenant");
    expect(await copy(changes(), { id_field: "sku" })).toContain("old_values");
    expect(await documents()).toEqual([]);
  });

  it("updates by another id_field behind a cursor, and fails if two rows have the same", async () => {
    const { run, copy, cursor, documents } = await setUp(TENANTS);
    await copy(cursor, { id_field: "sku" });
    await run("UPDATE @ SET version = DEFAULT WHERE sku = 'A'; INSERT INTO @ VALUES ('eu', 2, 'B')");
    expect(await copy(cursor, { id_field: "sku" })).toContain('has the same id_field "sku"');
    expect(await documents()).toMatchObject([
      { _id: "A", version: 3 },
      { _id: "B", tenant: "us" },
    ]);
    expect(await copy(cursor, { id_field: "sku", upsert: true })).toBeUndefined();
    expect(await documents()).toMatchObject([{ _id: "A" }, { _id: "B", tenant: "eu" }]);
  });

  it("leaves one document when an update changes its id_field or its collection", async () => {
    const { name, run, copy, changes, documents } = await setUp(TENANTS);
    const apply = () =>
      copy(changes({ old_values: true }), { id_field: "sku", collection: `${name}\${payload:tenant}` });
    expect(await apply()).toContain("id_field (sku, tenant) is not known to be unique");
    await run("CREATE UNIQUE INDEX ON @ (tenant, sku)");
    await apply();
    await run(`
      INSERT INTO @ VALUES ('eu', 3, 'X');
      UPDATE @ SET sku = 'C' WHERE sku = 'A';
      UPDATE @ SET tenant = 'eu', id = 2 WHERE sku = 'B';
      DELETE FROM @ WHERE sku = 'X'`);
    expect(await apply()).toBeUndefined();
    expect(await documents("eu")).toMatchObject([{ _id: "B" }, { _id: "C" }]);
    expect(await documents("us")).toEqual([]);
  });

  it("keeps equal rows of a table without a key, and updates its rows only by id_field", async () => {
    const { run, copy, changes, documents } = await setUp(`
      CREATE TABLE @ (id int, n int); ALTER TABLE @ REPLICA IDENTITY FULL;
      INSERT INTO @ VALUES (1, 1), (1, 1);
      CREATE PUBLICATION @ FOR TABLE @`);
    await copy(changes());
    await run("INSERT INTO @ VALUES (2, 1), (2, 1); UPDATE @ SET n = 2 WHERE id = 2");
    expect(await copy(changes())).toContain("primary key, or set id_field");
    expect(await documents()).toHaveLength(4);
    expect(await copy(changes(), { id_field: "id" })).toBeUndefined();
    expect((await documents())[0]).toEqual({ _id: 2, id: 2, n: 2 });
  });

  it("keeps a second table out of a collection in every run, unless merge_tables is set", async () => {
    const { run, copy, changes, documents } = await setUp(`
      CREATE TABLE @ (id int PRIMARY KEY); CREATE TABLE @_b (id int PRIMARY KEY);
      INSERT INTO @ VALUES (1);
      CREATE PUBLICATION @ FOR TABLE @, @_b`);
    expect(await copy(changes())).toBeUndefined();
    await run("INSERT INTO @_b VALUES (2)");
    expect(await copy(changes())).toContain("merge_tables");
    expect(await documents()).toHaveLength(1);
    expect(await copy(changes(), { merge_tables: true })).toBeUndefined();
    expect(await documents()).toHaveLength(2);
  });

  it("replaces top-level fields, and keeps large values through replayed key changes", async () => {
    const { name, run, copy, changes, documents } = await setUp(`
      CREATE TABLE @ (id int PRIMARY KEY, "a.b" jsonb, "$at" timestamptz, "big.$" text);
      ALTER TABLE @ ALTER "big.$" SET STORAGE EXTERNAL;
      INSERT INTO @ SELECT i, '{"color":"red","sale":true}', '2024-01-01 00:00:00.000001+00', repeat(i::text, 9000)
        FROM generate_series(1, 2) i;
      CREATE PUBLICATION @ FOR TABLE @`);
    await copy(changes());
    await run("SELECT pg_copy_logical_replication_slot('@', '@_replay')");
    await run(`
      UPDATE @ SET "a.b" = "a.b" - 'sale', "$at" = '2024-01-01 00:00+00';
      UPDATE @ SET id = 3 WHERE id = 1; UPDATE @ SET id = 1 WHERE id = 2; UPDATE @ SET id = 2 WHERE id = 3`);
    const fields = { "a.b": { color: "red" }, $at: new Date("2024-01-01") };
    for (const slot_name of [name, `${name}_replay`]) {
      expect(await copy(changes({ slot_name, consume: "capture_new", checkpoint_store: undefined }))).toBeUndefined();
      expect(await documents()).toEqual(
        [1, 2].map((id) => ({ _id: id, id, ...fields, "big.$": `${3 - id}`.repeat(9000) })),
      );
    }
  });
});

it("gives changes positions, so that a SQL sink skips exactly those that a crash repeats", async () => {
  const { name, run, bridge, mongo } = await setUp("CREATE TABLE @ (_id int)");
  const [source, cursors] = [await db.createCollection<Doc>(name), db.collection(`mqb_cursors_${name}`)];
  const input = { mongodb: { ...mongo, consume: "capture_new", cursor_id: "c" } };
  const output = { sqlx: { url, table: name, columns: "auto", exactly_once: true, apply_changes: false } };
  const ids = async () => (await run("SELECT _id FROM @ ORDER BY 1")).rows.map(({ _id }) => _id);
  const route = bridge.route(name, { input, output, startup_timeout_ms: 60_000 });
  await route.start();
  // The server now rejects every later position, as if the process had died before storing it.
  const { last_value } = (await cursors.findOne())!;
  await db.command({ collMod: cursors.collectionName, validator: { last_value } });
  await client.withSession((session) =>
    session.withTransaction(() => source.insertMany([{ _id: 1 }, { _id: 2 }], { session })),
  );
  await expect.poll(ids).toEqual([1, 2]);
  await route.stop();
  await db.command({ collMod: cursors.collectionName, validator: {} });
  await source.insertOne({ _id: 0 });
  const again = bridge.route(name, { input, output, exit_on_empty: true, startup_timeout_ms: 60_000 });
  await again.start();
  expect((await again.done).accounting).toMatchObject({ received: 3, deduplicated: 2 });
  expect(await ids()).toEqual([0, 1, 2]);
});

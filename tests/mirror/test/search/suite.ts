/** The scenarios that every search engine runs: a table or a collection in, an equal index out. */
import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import expression from "@mqb/expression";
import httpBulk from "@mqb/http-bulk";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import standard from "@mqb/standard";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { Binary, Decimal128, Long, MongoClient, ObjectId } from "mongodb";
import pg from "pg";
import { afterAll, expect, it, onTestFinished } from "vitest";
import type { Doc, Engine } from "./engines.ts";

const uniqueName = (): string => `mqb_test_${randomUUID().slice(-12)}`;

const database = uniqueName();
const url = new URL(`/${database}`, process.env["MQB_TEST_POSTGRES_URL"]).href;
const admin = new pg.Client(process.env["MQB_TEST_POSTGRES_URL"]);
await admin.connect();
await admin.query(`CREATE DATABASE ${database}`);
const sql = new pg.Client(url);
await sql.connect();
const MONGODB_URL = process.env["MQB_TEST_MONGODB_URL"]!;
const mongo = await MongoClient.connect(MONGODB_URL, { w: "majority" });
afterAll(async () => {
  await Promise.all([sql.end(), mongo.db(database).dropDatabase()]);
  await admin.query(`DROP DATABASE ${database} WITH (FORCE)`);
  await Promise.all([admin.end(), mongo.close()]);
});

/** A table, a collection and an index with one new name. `@` in a statement or an index name stands for it. */
export async function setUp(engine: Engine, ddl = "", indexes = ["@"]) {
  const name = uniqueName();
  const named = (text: string) => text.replaceAll("@", name);
  const run = (text: string) => sql.query(named(text));
  await run(ddl);
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const bridge = createBridge({
    baseDir: dir.path,
    registry: createRegistry([expression, standard, httpBulk, mongodb, postgres]),
    log: recordingLogger(),
  });
  onTestFinished(async () => {
    await bridge.stop();
    const slots = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name LIKE '@%'";
    await expect.poll(() => run(slots)).toBeDefined();
    for (const index of indexes) await engine.drop(named(index));
  });
  const collection = mongo.db(database).collection<Doc & { _id: ObjectId | string | number }>(name);
  return {
    name,
    run,
    collection,
    scan: { sqlx: { url, table: name, cursor_column: "id" } },
    changes: (options: object = {}) => ({
      postgres_cdc: { url, publication: name, slot_name: name, consume: "capture_all", ...options },
    }),
    fromMongo: (options: object) => ({ mongodb: { url: MONGODB_URL, database, collection: name, ...options } }),
    /** Returns the error and its hint, or `undefined`. */
    async copy(input: object, options: object = {}, index = "@"): Promise<string | undefined> {
      const output = engine.output(named(index), options);
      const config = { input, output, exit_on_empty: true, on_error: "fail", startup_timeout_ms: 60_000 };
      const route = bridge.route(randomUUID(), config);
      await route.start();
      let text: string | undefined;
      for (let { error } = await route.done; error instanceof Error; error = error.cause)
        text = `${text ?? ""} ${error.message} ${(error as { hint?: string }).hint}`;
      return text;
    },
    documents: (index = "@") => engine.documents(named(index)),
  };
}

export const TYPED = `
  CREATE TABLE @ (
    id int PRIMARY KEY, at timestamptz, local timestamp, day date, never timestamptz, price numeric, f float8, nan float8,
    big bigint, data bytea, ok boolean, times timestamptz[], note text, doc jsonb);
  INSERT INTO @ VALUES (
    1, '2024-01-02 03:04:05.123456+01', '2024-01-02 03:04:05', '2024-02-29', 'infinity', 10, 10, 'NaN', 9007199254740993,
    '\\x00ff', true, '{"2024-01-02 03:04:05+00",NULL}', '2024-01-02', '{"size": 10}');
  CREATE PUBLICATION @ FOR TABLE @`;

export const OID = "65a1b2c3d4e5f60718293a4b";

export function testEngine(engine: Engine, { hasIdField }: { readonly hasIdField: boolean }): void {
  it("keeps an index equal to a table with a composite key, large values and changing keys", async () => {
    const { run, copy, scan, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (tenant text, id int, attrs jsonb, note text, body text, PRIMARY KEY (tenant, id));
       ALTER TABLE @ ALTER body SET STORAGE EXTERNAL;
       INSERT INTO @ SELECT tenant, id, '{"color":"red","sale":true}', 'note', repeat(id || left(tenant, 4), 2000)
       FROM unnest(ARRAY['eu', 'us', 'a/b é', repeat('x', 600)]) tenant, generate_series(1, 2) id;
       CREATE PUBLICATION @ FOR TABLE @`,
    );
    const expectEqual = async (input: object) => {
      expect(await copy(input)).toBeUndefined();
      const [actual, { rows }] = [Object.values(await documents()), await run("SELECT * FROM @")];
      expect(actual).toHaveLength(rows.length);
      expect(actual).toEqual(expect.arrayContaining(rows));
    };
    await expectEqual(scan);
    await expectEqual(changes());
    expect(Object.keys(await documents())).toEqual(expect.arrayContaining(["1_eu", "1_us"]));
    await run(`
      UPDATE @ SET attrs = attrs - 'sale', note = NULL WHERE id = 1;
      UPDATE @ SET attrs = '{}' WHERE tenant = 'us';
      DELETE FROM @ WHERE (tenant, id) = ('eu', 1) OR (length(tenant) > 100 AND id = 2);
      UPDATE @ SET tenant = 'a_b', id = 3 WHERE (tenant, id) = ('a/b é', 2)`);
    await expectEqual(changes());
    await run("TRUNCATE @; INSERT INTO @ (tenant, id) VALUES ('eu', 9)");
    await expectEqual(changes());
  });

  it("keeps exactly the rows that match a filter, and never stores one without its large value", async () => {
    const { run, copy, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (id int PRIMARY KEY, shown boolean, body text);
       ALTER TABLE @ ALTER body SET STORAGE EXTERNAL;
       INSERT INTO @ SELECT id, id < 4, repeat('x', 9000) FROM generate_series(1, 4) id;
       CREATE PUBLICATION @ FOR TABLE @`,
    );
    const middlewares = [{ filter: "shown" }];
    const input = { ...changes({ consume: "capture_new" }), middlewares };
    const sizes = async () => Object.entries(await documents()).map(([id, { body }]) => [id, String(body).length]);
    expect(await copy({ ...changes(), middlewares })).toBeUndefined();

    await run("UPDATE @ SET shown = (id IN (2, 3)); DELETE FROM @ WHERE id = 2");
    expect(await copy(input)).toBeUndefined();
    expect(await sizes()).toEqual([["3", 9000]]);

    await run("UPDATE @ SET shown = true WHERE id = 4");
    expect(await copy(input)).toMatch("REPLICA IDENTITY FULL");
    expect(await sizes()).toEqual([["3", 9000]]);
  });

  it("stores the types of the engine, the same from a scan and a change stream", async () => {
    const { copy, scan, changes, documents } = await setUp(engine, TYPED);
    for (const input of [scan, changes()]) {
      expect(await copy(input)).toBeUndefined();
      expect(await documents()).toEqual({
        1: {
          id: 1,
          at: "2024-01-02T02:04:05.123456Z",
          local: "2024-01-02T03:04:05Z",
          day: "2024-02-29",
          never: "infinity",
          price: 10,
          f: 10,
          nan: "NaN",
          big: "9007199254740993n",
          data: "AP8=",
          ok: true,
          times: ["2024-01-02T03:04:05Z", null],
          note: "2024-01-02",
          doc: { size: 10 },
        },
      });
    }
  });

  it("moves a document whose configured id or index changes, and needs old values for that", async () => {
    const { run, copy, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (id int PRIMARY KEY, sku text UNIQUE DEFERRABLE, status text);
       ALTER TABLE @ REPLICA IDENTITY FULL;
       INSERT INTO @ VALUES (1, 'A', 'new'), (2, 'B', 'new'), (3, 'C', 'new'), (4, 'D', 'new');
       CREATE PUBLICATION @ FOR TABLE @`,
      ["@-new", "@-done"],
    );
    const move = (options: object) => copy(changes(options), { id_field: "sku" }, "@-${payload:status}");
    expect(await move({})).toMatch(/index reads status.*old_values: true/);
    expect(await copy(changes(), { id_field: "sku" }, "@-new")).toMatch(/id_field reads sku.*old_values: true/);
    expect(await documents("@-new")).toEqual({});
    expect(await move({ old_values: true })).toBeUndefined();
    await run(`
      UPDATE @ SET sku = CASE sku WHEN 'A' THEN 'B' ELSE 'A' END WHERE id < 3;
      UPDATE @ SET sku = 'E', status = 'done' WHERE id = 3;
      DELETE FROM @ WHERE id = 4`);
    expect(await move({ old_values: true })).toBeUndefined();
    expect([await documents("@-new"), await documents("@-done")]).toEqual([
      { A: { id: 2, sku: "A", status: "new" }, B: { id: 1, sku: "B", status: "new" } },
      { E: { id: 3, sku: "E", status: "done" } },
    ]);
  });

  it("does not take the whole row for the key of a table that has none", async () => {
    const { run, copy, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @ (code text, n int); ALTER TABLE @ REPLICA IDENTITY FULL;
       INSERT INTO @ VALUES ('a', 1), ('b', 1); CREATE PUBLICATION @ FOR TABLE @`,
    );
    expect(await copy(changes())).toMatch(/"id" is missing.*id_field/);
    expect(await copy(changes(), { id_field: "code" })).toBeUndefined();
    await run("UPDATE @ SET code = 'c' WHERE code = 'a'; DELETE FROM @ WHERE code = 'b'");
    expect(await copy(changes(), { id_field: "code" })).toBeUndefined();
    expect(await documents()).toEqual({ c: { code: "c", n: 1 } });
  });

  it("does not let the rows of two tables overwrite each other", async () => {
    const { name, copy, changes, documents } = await setUp(
      engine,
      `CREATE TABLE @_a (id int PRIMARY KEY); CREATE TABLE @_b (id int PRIMARY KEY);
       INSERT INTO @_a VALUES (1); INSERT INTO @_b VALUES (1);
       CREATE PUBLICATION @ FOR TABLE @_a, @_b`,
      ["@", "public.@_a", "public.@_b"],
    );
    const table = "${metadata:mqb.change.table}";
    expect(await copy(changes())).toMatch(/would overwrite each other.*mqb\.change\.table/);
    expect(await documents()).toEqual({});
    expect(await copy(changes(), { id_field: `${table}-\${payload:id}` })).toBeUndefined();
    expect(Object.values(await documents())).toEqual([{ id: 1 }, { id: 1 }]);
    expect(await copy(changes({ slot_name: `${name}_2` }), {}, table)).toBeUndefined();
    expect([await documents("public.@_a"), await documents("public.@_b")]).toEqual([
      { 1: { id: 1 } },
      { 1: { id: 1 } },
    ]);
  });

  it.each([undefined, "relaxed", "canonical", "plain"])("copies a collection with json_mode %s", async (json_mode) => {
    const { collection, copy, fromMongo, documents } = await setUp(engine);
    const fields = {
      id: 7,
      at: new Date(-1),
      big: Long.fromString("9007199254740993"),
      data: new Binary(Buffer.of(255)),
    };
    const items = [{ by: new ObjectId(OID), price: new Decimal128("1.50") }];
    await collection.insertMany([{ _id: new ObjectId(OID), ...fields, items }, { _id: "a@b.c", id: 7 }, { _id: 5 }]);
    const document = {
      ...(hasIdField && { _id: OID }),
      ...{ id: 7, at: "1969-12-31T23:59:59.999Z", big: "9007199254740993n", data: "/w==" },
      items: [{ by: OID, price: 1.5 }],
    };
    for (const options of [{ consume: "snapshot" }, { cursor_id: "c" }]) {
      expect(await copy(fromMongo({ json_mode, ...options }))).toBeUndefined();
      const all = await documents();
      expect([Object.keys(all).length, all[OID]]).toEqual([3, document]);
    }
    await collection.deleteMany({ id: 7 });
    expect(await copy(fromMongo({ json_mode, cursor_id: "c" }))).toBeUndefined();
    expect(Object.keys(await documents())).toEqual(["5"]);
  });
}

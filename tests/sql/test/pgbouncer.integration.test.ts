import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { cdcInput, createDatabase, type Database, drain, openSink, serverUrl } from "./databases.ts";
import { ALL, change, INSERT, rejected, TABLE } from "./sink-suite.ts";

/** Defaults under which a session without mqb's settings reads or writes other values. */
async function withOtherDefaults(...statements: string[]): Promise<Database> {
  const db = await createDatabase("postgres", ...statements);
  const settings = [
    "timezone = 'Europe/Berlin'",
    "datestyle = 'SQL, DMY'",
    "bytea_output = escape",
    "extra_float_digits = -3",
  ];
  for (const setting of settings) await db.query(`ALTER DATABASE ${db.name} SET ${setting}`);
  return db;
}

describe.each(["session", "transaction"] as const)("PgBouncer in %s mode", (mode) => {
  const pooled = ({ name }: Database) => ({ url: serverUrl(`pgbouncer_${mode}`, name) });

  it.each([{ key: "id" }, { bulk_copy: true }])("copies 5,000 rows without changing a value: %j", async (options) => {
    const columns = "(id int PRIMARY KEY, at timestamptz, d date, y bytea, f float8)";
    const db = await withOtherDefaults(
      `CREATE TABLE s ${columns}`,
      `CREATE TABLE t ${columns}`,
      "INSERT INTO s SELECT n, now(), '2026-02-01', '\\x00ff', 1 / n::float8 FROM generate_series(1, 5000) n",
    );
    await drain({
      input: { sqlx: { ...pooled(db), table: "s", cursor_column: "id", cursor_id: "c" } },
      output: { sqlx: { ...pooled(db), table: "t", columns: "auto", ...options } },
      batch_size: 250,
      concurrency: 4,
    });
    expect(await db.query(ALL)).toEqual(await db.query("SELECT * FROM s ORDER BY id"));
  });

  it("stores a time without a zone as UTC, like a direct connection", async () => {
    const db = await withOtherDefaults("CREATE TABLE t (id int PRIMARY KEY, v timestamptz)");
    await (await openSink(db)).send('{"id":1,"v":"2026-01-01 12:00:00"}');
    await (await openSink(pooled(db))).send('{"id":2,"v":"2026-01-01 12:00:00"}');
    expect(await db.query(ALL)).toEqual(["1|2026-01-01 12:00:00+00", "2|2026-01-01 12:00:00+00"]);
  });

  it("runs statements, lookups and change events, and rejects only invalid rows", async () => {
    const db = await createDatabase("postgres", TABLE);
    const insert = await openSink(pooled(db), INSERT);
    expect(await insert.send('{"id":1}', '{"id":"x"}', '{"id":2}')).toEqual(["ok", rejected(), "ok"]);
    const lookup = await openSink(pooled(db), {
      lookup_query: "UPDATE t SET v = 'seen' WHERE id = ${payload:id} RETURNING v",
    });
    expect(await lookup.send('{"id":1}')).toEqual(["ok"]);
    expect(await (await openSink(pooled(db))).send(change("delete", { id: 2 }))).toEqual(["ok"]);
    expect(await db.query(ALL)).toEqual(["1|seen"]);
  });

  it("drains a queue", async () => {
    const db = await createDatabase(
      "postgres",
      TABLE,
      "CREATE TABLE q (id bigserial PRIMARY KEY, payload text, locked_until timestamptz)",
      "INSERT INTO q (payload) SELECT json_build_object('id', n) FROM generate_series(1, 100) n",
    );
    await drain({
      input: { sqlx: { ...pooled(db), table: "q", delete_after_read: true } },
      output: { sqlx: { ...pooled(db), table: "t", columns: "auto" } },
      batch_size: 10,
    });
    expect(await db.query("SELECT (SELECT count(*) FROM q), count(*) FROM t")).toEqual(["0|100"]);
  });
});

it("a snapshot keeps its values when PgBouncer ignores the startup options", async () => {
  await using dir = await TempDir.create();
  const table = "CREATE TABLE t (id int PRIMARY KEY, d date, y bytea)";
  const source = await withOtherDefaults(
    table,
    "INSERT INTO t VALUES (1, '2026-02-01', '\\x00ff')",
    "CREATE PUBLICATION p FOR TABLE t",
  );
  const target = await createDatabase("postgres", table);
  await drain({
    input: cdcInput(source, dir, "c", { url: serverUrl("pgbouncer_transaction", source.name), consume: "snapshot" }),
    output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
  });
  expect(await target.query(ALL)).toEqual(["1|2026-02-01|\\x00ff"]);
});

import { TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, serverUrl } from "./databases.ts";
import { cursorOn, follow, LATER, NOON, run } from "./incremental-suite.ts";

const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v text)";
const pooled = ({ name }: Database): string => serverUrl("pgbouncer_transaction", name);
const direct = ({ url }: Database): string => url;
const replacing = (url: string) => ({ sqlx: { url, table: "t", columns: "auto", load_mode: "replace" } });

describe.each([
  ["directly", direct],
  ["through PgBouncer", pooled],
])("PostgreSQL %s", (_, urlOf) => {
  /** The test user is a superuser, so the database makes it assume a role that policies apply to. */
  async function withPolicy(): Promise<Database> {
    const source = await createDatabase(
      "postgres",
      TABLE,
      "INSERT INTO t VALUES (1, 'a'), (2, 'b')",
      "GRANT ALL ON t TO pg_signal_backend",
      "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
      "CREATE POLICY few ON t USING (id = 1)",
    );
    await source.query(`ALTER DATABASE ${source.name} SET role = pg_signal_backend`);
    return source;
  }

  it("reads the rows that a policy shows only if the URL asks for it", async () => {
    const url = urlOf(await withPolicy());
    const target = await createDatabase("sqlite", TABLE, "INSERT INTO t VALUES (2, 'old')");
    for (const mode of [{}, { cursor_column: "id" }, { outbox_order: "id", delete_after_read: true }]) {
      const output = "outbox_order" in mode ? { null: {} } : replacing(target.url);
      const failure = await run({ input: { sqlx: { url, table: "t", ...mode } }, output }).then(
        ({ error }) => error,
        String,
      );
      expect(failure).toContain("row-level security may hide rows");
    }
    expect(await target.query("SELECT v FROM t")).toEqual(["old"]);

    const input = { sqlx: { url: `${url}?options=-c%20row_security=on`, table: "t" } };
    expect(await run({ input, output: replacing(target.url) })).toMatchObject({ outcome: "completed" });
    expect(await target.query("SELECT v FROM t")).toEqual(["a"]);
  });

  it("reads and loads without the database's timeouts, and leaves no setting behind", async () => {
    const settings =
      "current_setting('statement_timeout') || ' ' || current_setting('idle_in_transaction_session_timeout')";
    const database = await createDatabase(
      "postgres",
      `CREATE TABLE t (reading text, loading text DEFAULT ${settings})`,
    );
    for (const name of ["statement_timeout", "idle_in_transaction_session_timeout"])
      await database.query(`ALTER DATABASE ${database.name} SET ${name} = '1h'`);
    const url = urlOf(database);
    const input = { sqlx: { url, query: `SELECT ${settings} AS reading` } };
    expect(await run({ input, output: replacing(url) })).toMatchObject({ outcome: "completed" });

    // An ordinary write keeps the timeouts. Behind the pooler, it gets a server connection of the first route.
    await run({ input, output: { sqlx: { url, table: "t", columns: "auto" } } });
    expect(await database.query("SELECT * FROM t ORDER BY 2")).toEqual(["0 0|0 0", "0 0|1h 1h"]);
  });
});

it("reads and loads MariaDB without the user's max_statement_time", async () => {
  const database = await createDatabase(
    "mariadb",
    "CREATE TABLE t (reading int, loading int)",
    "CREATE TRIGGER notes BEFORE INSERT ON t FOR EACH ROW SET NEW.loading = @@max_statement_time",
  );
  const user = database.name;
  await database.query(`GRANT ALL ON ${user}.* TO ${user} IDENTIFIED BY 'p' WITH MAX_STATEMENT_TIME 3600`);
  onTestFinished(async () => void (await database.query(`DROP USER ${user}`)));
  const url = Object.assign(new URL(database.url), { username: user, password: "p" }).href;
  const input = { sqlx: { url, query: "SELECT CAST(@@max_statement_time AS SIGNED) AS reading" } };
  expect(await run({ input, output: replacing(url) })).toMatchObject({ outcome: "completed" });
  expect(await database.query("SELECT * FROM t")).toEqual(["0|0"]);
});

describe.each([
  ["postgres", "timestamptz"],
  ["mariadb", "datetime(3)"],
  ["sqlite", "text"],
] as const)("a time cursor on %s", (server, type) => {
  const table = `CREATE TABLE t (id int PRIMARY KEY, at ${type} NOT NULL, v text)`;

  it("delivers a row whose time is behind its position to a target that upserts", async () => {
    await using dir = await TempDir.create();
    const source = await createDatabase(server, table, `INSERT INTO t VALUES (1, ${LATER}, 'first')`);
    const target = await createDatabase("sqlite", "CREATE TABLE t (id int PRIMARY KEY, at text, v text)");
    const cursor = { cursor_column: "at", cursor_id: "c", checkpoint_store: `file://${dir.file("position.json")}` };
    const drain = (options = {}) =>
      run({
        input: { sqlx: { url: source.url, table: "t", ...cursor, ...options } },
        output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
      });
    expect((await drain()).log.at("warn")).toEqual([]);

    await target.query("UPDATE t SET v = 'not written again'");
    await source.query(`INSERT INTO t VALUES (2, ${NOON}, 'late')`);
    await drain();
    expect(await target.query("SELECT v FROM t ORDER BY id")).toEqual(["not written again", "late"]);

    await source.query(`INSERT INTO t VALUES (3, ${NOON}, 'skipped')`);
    await drain({ cursor_safety: "none" });
    expect(await target.query("SELECT v FROM t WHERE id > 1")).toEqual(["late"]);
  });

  it("delivers such a row to a file, unless cursor_safety is set", async () => {
    const source = await createDatabase(server, table, `INSERT INTO t VALUES (1, ${LATER}, 'first')`);
    const drain = await cursorOn(source.url, { cursor_column: "at" });
    expect((await drain()).log.at("warn")).toEqual([]);
    await source.query(`INSERT INTO t VALUES (2, ${NOON}, 'late')`);
    expect((await drain()).rows).toEqual(["late"]);
    await source.query(`INSERT INTO t VALUES (3, ${NOON}, 'skipped')`);
    expect((await drain({ cursor_safety: "snapshot" })).rows).not.toContain("skipped");
  });
});

describe.each([
  ["postgres", "timestamptz"],
  ["mariadb", "datetime(3)"],
  ["sqlite", "text"],
] as const)("a late row on %s", (server, timeType) => {
  const unique = "PRIMARY KEY (id), UNIQUE (at)";
  const now = Date.now();

  it.each([
    ["seconds", "bigint", "PRIMARY KEY (id)", "at,id", "1700000020", "1700000000"],
    ["unique milliseconds", "bigint", unique, "at", "1700000000007", "1699999980123"],
    ["unique nanoseconds and an id", "bigint", unique, "at,id", "1700000000000000003", "1700000000000000001"],
    ["a primary key of milliseconds", "bigint", "PRIMARY KEY (at), UNIQUE (id)", "at", `${now}`, `${now - 5000}`],
    ["a unique time and an id", timeType, unique, "at,id", LATER, NOON],
  ])("is delivered once by a cursor on %s", async (_, type, keys, column, first, late) => {
    await using dir = await TempDir.create();
    const table = `CREATE TABLE t (id int NOT NULL, at ${type} NOT NULL, v text, ${keys})`;
    const source = await createDatabase(server, table, `INSERT INTO t VALUES (1, ${first}, 'first')`);
    const target = await createDatabase("sqlite", "CREATE TABLE t (id int PRIMARY KEY, at text, v text)");
    const cursor = { cursor_column: column, cursor_id: "c", checkpoint_store: `file://${dir.file("position.json")}` };
    const drain = async () => {
      const { outcome, log } = await run({
        input: { sqlx: { url: source.url, table: "t", ...cursor } },
        output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
      });
      expect([outcome, log.at("warn")]).toEqual(["completed", []]);
    };
    await drain();

    await target.query("UPDATE t SET v = 'not written again'");
    await source.query(`INSERT INTO t VALUES (2, ${late}, 'late')`);
    await drain();
    expect(await target.query("SELECT v FROM t ORDER BY id")).toEqual(["not written again", "late"]);
  });

  it.each(["at,n", "secs,n"])("is delivered after a lag by the cursor %s, which cannot overlap", async (column) => {
    const source = await createDatabase(
      server,
      `CREATE TABLE t (id int PRIMARY KEY, at ${timeType} NOT NULL, secs bigint NOT NULL, n int, v text)`,
      `INSERT INTO t VALUES (1, ${LATER}, 1700000001, 1, 'first')`,
    );
    const cursor = await follow(source.url, { cursor_column: column });
    await expect.poll(cursor.isWaiting).toBe(true);
    await source.query(`INSERT INTO t VALUES (2, ${NOON}, 1700000000, 1, 'late')`);
    cursor.skip(30_000);
    await expect.poll(cursor.rows).toEqual(["late", "first"]);
  });
});

it.each(["postgres", "mariadb", "sqlite"] as const)("overlaps Unix times of %s, but not ids", async (server) => {
  const source = await createDatabase(
    server,
    "CREATE TABLE t (id bigint PRIMARY KEY, secs bigint NOT NULL, millis bigint NOT NULL, revision bigint NOT NULL, v text)",
    "INSERT INTO t VALUES (1700000001, 1700000001, 1700000000001, 7, 'first')",
  );
  const columns = ["secs", "millis", "id", "revision"];
  const drains = await Promise.all(columns.map((column) => cursorOn(source.url, { cursor_column: column })));
  for (const drain of drains) await drain();

  await source.query("INSERT INTO t VALUES (1700000000, 1700000000, 1700000000000, 6, 'late')");
  const rows = await Promise.all(drains.map(async (drain) => (await drain()).rows));
  expect(rows).toEqual([["late"], ["late"], [], []]);
});

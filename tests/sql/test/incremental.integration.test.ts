import { describeError } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { runCli } from "./cli.ts";
import { createDatabase, serverUrl, uri } from "./databases.ts";
import { cursorOn, follow, LATER, NOON, openTransaction, SHORT_WAIT, testIncremental } from "./incremental-suite.ts";

describe.each(["postgres", "mariadb", "sqlite"] as const)("a cursor on %s", testIncremental);

describe("a cursor on PostgreSQL", () => {
  const SERIAL = "CREATE TABLE t (id serial PRIMARY KEY, v text)";
  const PARTITIONED = [
    "CREATE TABLE t (id int, v text) PARTITION BY RANGE (id)",
    "CREATE TABLE u PARTITION OF t DEFAULT",
  ];
  const VIEW = ["CREATE TABLE u (id int, v text)", "CREATE VIEW t AS SELECT * FROM u"];
  const GRANT = "GRANT SELECT ON t TO pg_signal_backend";
  const direct = (name: string): string => serverUrl("postgres", name);
  const unprivileged = (name: string): string => `${direct(name)}?options=-c%20role%3Dpg_signal_backend`;

  it.each([
    ["through PgBouncer", [SERIAL], "t", (name: string) => serverUrl("pgbouncer_transaction", name)],
    ["with only SELECT", [SERIAL, GRANT], "t", unprivileged],
    ["into a partition", PARTITIONED, "u", direct],
    ["into the table of a view", VIEW, "u", direct],
  ])("delivers a late commit %s", async (_, statements, table, url) => {
    const db = await createDatabase("postgres", ...statements);
    const early = await openTransaction(db, `INSERT INTO ${table} VALUES (1, 'a')`);
    await db.query(`INSERT INTO ${table} VALUES (2, 'b')`);
    const drain = await cursorOn(url(db.name), { cursor_column: "id" });
    await drain(SHORT_WAIT);
    await early("COMMIT");
    expect((await drain()).rows).toEqual(["a", "b"]);
  });

  it("without access to pg_locks, waits for the lag and then for the transactions that have written", async () => {
    const db = await createDatabase("postgres", SERIAL, GRANT, "REVOKE SELECT ON pg_locks FROM PUBLIC");
    await db.query("INSERT INTO t VALUES (2, 'b')");
    const cursor = await follow(unprivileged(db.name), { cursor_column: "id" });
    await expect.poll(cursor.isWaiting).toBe(true);
    const early = await openTransaction(db, "INSERT INTO t VALUES (1, 'a')");
    cursor.skip(30_000);
    await db.query("SELECT pg_sleep(0.2)");
    await early("COMMIT");
    await expect.poll(cursor.rows).toEqual(["a", "b"]);
  });

  it("delivers new rows but keeps its position while an older transaction could still write its now()", async () => {
    const db = await createDatabase("postgres", "CREATE TABLE t (at timestamptz DEFAULT now(), v text)");
    const idle = await openTransaction(db, "SELECT 1");
    await db.query("INSERT INTO t (v) VALUES ('b')");
    const drain = await cursorOn(db.url, { cursor_column: "at" });
    const first = await drain(SHORT_WAIT);
    await idle("INSERT INTO t (v) VALUES ('a'); COMMIT");
    expect((await drain()).rows).toEqual(["a", "b"]);
    expect(first).toMatchObject({ outcome: "completed", rows: ["b"] });
    expect(first.log.at("warn")).toContainEqual(expect.stringContaining("the next run repeats"));
  });

  it("does not wait for a transaction that began after the newest timestamp", async () => {
    const db = await createDatabase("postgres", "CREATE TABLE t (at timestamptz, v text)");
    await db.query("INSERT INTO t VALUES (now() - interval '1 minute', 'a')");
    await openTransaction(db, "SELECT 1");
    const drain = await cursorOn(db.url, { cursor_column: "at" });
    expect((await drain()).rows).toEqual(["a"]);
    // The transaction stays open, so a drain that waited for it would not have stored its position.
    expect((await drain()).rows).toEqual([]);
  });

  it.each([
    ["int GENERATED ALWAYS AS IDENTITY (CACHE 10)", "10 numbers at once"],
    ["uuid DEFAULT gen_random_uuid()", "its default is a random UUID"],
  ])("rejects an id %s before the first row, unless it is read once", async (type, cause) => {
    const db = await createDatabase("postgres", `CREATE TABLE t (id ${type} PRIMARY KEY, v text)`);
    const drain = await cursorOn(db.url, { cursor_column: "id" });
    for (const options of [{}, { cursor_safety: "lag", cursor_lag_ms: 1 }])
      await expect(drain(options)).rejects.toSatisfy((error) => describeError(error).includes(cause));

    await db.query("INSERT INTO t (v) VALUES ('a')");
    expect((await drain({ cursor_id: null, checkpoint_store: null })).rows).toEqual(["a"]);
    expect((await drain({ cursor_safety: "none" })).rows).toEqual(["a"]);
  });

  it("accepts ordered UUIDs in a column with a random default", async () => {
    const db = await createDatabase(
      "postgres",
      "CREATE TABLE t (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), v text)",
      "INSERT INTO t VALUES ('018b76da-a800-7000-8000-000000000000', 'a')",
    );
    expect((await (await cursorOn(db.url, { cursor_column: "id" }))()).rows).toEqual(["a"]);
  });
});

describe("mqb copy --resume", () => {
  const COLUMNS = "updated_at datetime, v int";
  const ROWS = `INSERT INTO t VALUES (1, ${NOON}, 1), (2, ${NOON}, 2), (3, ${NOON}, 3)`;
  const resume = (home: TempDir, source: string, target: string) =>
    runCli(home.path, "copy", `${source}&cursor_column=updated_at`, target, "--resume", "--drain");

  it("stops at an updated row that it has no key for, and continues with the key that it suggests", async () => {
    await using home = await TempDir.create();
    const source = await createDatabase("mariadb", `CREATE TABLE t (id int, ${COLUMNS})`, ROWS);
    const target = await createDatabase("postgres", "CREATE TABLE t (id int PRIMARY KEY, updated_at timestamp, v int)");
    expect((await resume(home, uri(source, "t"), uri(target, "t"))).code).toBe(0);
    await source.query(`UPDATE t SET v = 20, updated_at = ${LATER} WHERE id = 2`);
    for (let run = 0; run < 2; run++)
      expect(await resume(home, uri(source, "t"), uri(target, "t"))).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("key=id"),
      });
    expect((await resume(home, uri(source, "t"), `${uri(target, "t")}&key=id`)).code).toBe(0);
    expect(await target.query("SELECT v FROM t ORDER BY id")).toEqual(["1", "20", "3"]);
  });

  it("names the rejected row, and keeps its position when a dlq is added", async () => {
    await using home = await TempDir.create();
    const source = await createDatabase("mariadb", `CREATE TABLE t (id int PRIMARY KEY, ${COLUMNS})`, ROWS);
    const target = await createDatabase("sqlite", `CREATE TABLE t (id int, ${COLUMNS} CHECK (v <> 2))`);
    const { stderr } = await resume(home, uri(source, "t"), uri(target, "t"));
    expect(stderr).toMatch(/stopped at .*id=2\b/);
    const suffix = /'(\|dlq[^']+)'/.exec(stderr)![1];
    expect((await resume(home, uri(source, "t"), uri(target, "t") + suffix)).code).toBe(0);
    expect(await target.query("SELECT v FROM t ORDER BY id")).toEqual(["1", "3"]);
  });
});

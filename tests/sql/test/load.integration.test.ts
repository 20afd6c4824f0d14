import { writeFile } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { runCli, startCli } from "./cli.ts";
import { createDatabase, uri } from "./databases.ts";
import { createLoads, loadSuite, newRows, OLD, OLD_ROWS, rowsOf, stagingTables, TABLE, WAIT } from "./load-suite.ts";

describe.each(["postgres", "mariadb", "sqlite"] as const)("a load into %s", loadSuite);

describe("a load into PostgreSQL", () => {
  it("replaces partitions, spares inheriting tables, and leaves an older snapshot intact", async () => {
    const { db, load } = await createLoads(
      "postgres",
      "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, v text, n serial) PARTITION BY RANGE (id)",
      "CREATE TABLE rest PARTITION OF t DEFAULT",
      "INSERT INTO t (v) VALUES ('old'), ('old')",
      "CREATE TABLE parent (id int, v text)",
      "CREATE TABLE kid () INHERITS (parent)",
      "INSERT INTO parent VALUES (1, 'old')",
      "INSERT INTO kid VALUES (2, 'kid')",
      "BEGIN ISOLATION LEVEL REPEATABLE READ",
      "SELECT 1",
    );
    expect(await load([...newRows(7), { v: "new" }])).toBe("completed");
    expect(await rowsOf(db)).toEqual(OLD);
    await db.query("COMMIT");
    expect(await db.query("SELECT * FROM t ORDER BY id")).toEqual(["3|new|4", "7|new|3"]);
    expect(await load(newRows(7), { table: "parent" })).toBe("completed");
    expect(await rowsOf(db, "parent")).toEqual(["2|kid", "7|new"]);
  });

  it("accepts the rows of a self-referencing table in any order", async () => {
    const { db, load } = await createLoads(
      "postgres",
      "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v int REFERENCES t, name text UNIQUE)",
      "INSERT INTO t (v, name) VALUES (NULL, 'a'), (1, 'b')",
    );
    expect(
      await load([
        { id: 2, v: 9, name: "a" },
        { id: 9, name: "b" },
      ]),
    ).toBe("completed");
    expect(await rowsOf(db)).toEqual(["2|9", "9|NULL"]);
  });

  it("fails if a value that a cascading key references would move to another row", async () => {
    const { db, load } = await createLoads(
      "postgres",
      "CREATE TABLE t (id int PRIMARY KEY, v text UNIQUE)",
      "CREATE TABLE by_id (id int REFERENCES t)",
      "CREATE TABLE by_v (v text REFERENCES t (v) ON UPDATE CASCADE ON DELETE CASCADE)",
      "INSERT INTO t VALUES (1, 'a')",
      "INSERT INTO by_v VALUES ('a')",
    );
    const moved = { id: 2, v: "a" };
    for (const rows of [[moved], [...newRows(1), moved]])
      expect(await load(rows)).toContain("by_v_v_fkey would change rows of by_v");
    expect(await load([{ id: 1, v: "a" }, ...newRows(2)])).toBe("completed");
    expect(await db.query("SELECT v FROM by_v")).toEqual(["a"]);
  });

  it("fails instead of reconnecting", async () => {
    const { db, begin } = await createLoads("postgres", TABLE, OLD_ROWS);
    const running = await begin(newRows(3, 4, 5));
    await db.query(
      "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = current_database() AND state = 'idle in transaction'",
    );
    expect(await running.finish()).toContain("its target is unchanged");
    expect(await rowsOf(db)).toEqual(OLD);
  });

  it("rejects a queue as its source, and changes neither table", async () => {
    const { db, load } = await createLoads(
      "postgres",
      TABLE,
      OLD_ROWS,
      "CREATE TABLE q (id serial PRIMARY KEY, payload bytea NOT NULL, locked_until timestamptz)",
      `INSERT INTO q (payload) VALUES ('{"id":1}'), ('{"id":2}'), ('{"id":3}')`,
    );
    const queue = { sqlx: { url: db.url, table: "q", delete_after_read: true } };
    await expect(load(queue)).rejects.toThrow("it consumes its messages");
    expect(await db.query("SELECT count(*) FROM q WHERE locked_until IS NULL")).toEqual(["3"]);
    expect(await rowsOf(db)).toEqual(OLD);
  });
});

it("rejects a MySQL table without transactions", async () => {
  const { db, load } = await createLoads("mariadb", `${TABLE} ENGINE = MyISAM`, OLD_ROWS);
  expect(await load(newRows(3))).toContain("MyISAM has no transactions");
  expect(await rowsOf(db)).toEqual(OLD);
});

it("rejects settings with which a load would not be atomic or complete", async () => {
  const { dir, load } = await createLoads("sqlite");
  const tail = { file: { path: dir.file("tail"), mode: "subscribe" } };
  await expect(load([], {}, { exit_on_empty: false })).rejects.toThrow("needs a drain");
  await expect(load(tail)).rejects.toThrow("not the whole data set");
  await expect(load([], { table: "${payload:t}" })).rejects.toThrow("a load writes one table");
  const dlq = { dlq: { endpoint: { sqlx: { url: "sqlite://x", table: "d", load_mode: "replace" } } } };
  await expect(load([], { load_mode: null, middlewares: [dlq] })).rejects.toThrow("dead letters");
  expect(await load([])).toContain("there is no table");
});

describe("mqb copy --overwrite", () => {
  it("replaces the rows of a table, and implies a drain", async () => {
    const { db, dir } = await createLoads("postgres", TABLE, OLD_ROWS);
    await writeFile(dir.file("s.csv"), "id,v\n2,new\n3,new\n");
    expect(await runCli(dir.path, "copy", "s.csv", uri(db, "t"), "--overwrite")).toMatchObject({ code: 0 });
    expect(await rowsOf(db)).toEqual(["2|new", "3|new"]);
    const other = await createDatabase("sqlite", TABLE, OLD_ROWS);
    const cursor = `${uri(db, "t")}&cursor_column=id&cursor_safety=none`;
    expect(await runCli(dir.path, "copy", cursor, uri(other, "t"), "--overwrite")).toMatchObject({ code: 0 });
    expect(await rowsOf(other)).toEqual(["2|new", "3|new"]);
  });

  it("exits with 1 after SIGTERM, and removes the staging table of a killed load", async () => {
    const { db, dir } = await createLoads("mariadb");
    await writeFile(dir.file("long.jsonl"), '{"id":1}\n'.repeat(1000));
    let staged: string[] = [];
    for (const signal of ["SIGKILL", "SIGTERM"] as const) {
      const before = staged[0];
      await using copy = startCli(
        dir.path,
        "copy",
        "long.jsonl|delay?delay_ms=100",
        uri(db, "t"),
        "--overwrite",
        "--batch-size=1",
      );
      await expect
        .poll(async () => (staged = await stagingTables(db)).some((name) => name !== before), WAIT)
        .toBe(true);
      expect(staged).toHaveLength(1);
      void copy.kill(signal);
      expect((await copy.ended).code).toBe(signal === "SIGKILL" ? null : 1);
    }
    expect(await db.query("SHOW TABLES")).toEqual([]);
  });
});

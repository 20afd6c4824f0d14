import { readFile, writeFile } from "node:fs/promises";
import { createBridge } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { cdcInput, createDatabase, type Database, openSink, registry } from "./databases.ts";
import { ALL, change, INSERT, rejected, TABLE } from "./sink-suite.ts";

const CREATES = { columns: "auto", auto_create_table: true };
const LIMITED = "CREATE TABLE t (id int PRIMARY KEY, v varchar(20) CHECK (v <> 'bad'), n int)";

async function run(config: object) {
  const bridge = createBridge({ registry });
  try {
    const route = bridge.route("r", { ...config, exit_on_empty: true, startup_timeout_ms: 60_000 });
    await route.start();
    return await route.done;
  } finally {
    await bridge.stop();
  }
}

async function load({ url }: Database, lines: readonly string[], options: object, route: object = {}) {
  await using dir = await TempDir.create();
  await writeFile(dir.file("in.jsonl"), `${lines.join("\n")}\n`);
  const input = { file: { path: dir.file("in.jsonl"), format: "raw" } };
  return await run({ input, output: { sqlx: { url, table: "t", ...options } }, ...route });
}

const manyFields = (count: number, value: unknown) =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`f${i}`, value]));

describe.each(["postgres", "mariadb", "sqlite"] as const)("%s", (server) => {
  // A name of up to this length is shortened instead.
  const long = "x".repeat(4096);
  const unusable: Record<string, [fields: object, named: string]> = {
    NUL: [{ "a\0b": 1 }, "a\\\\u0000b"],
    surrogate: [{ "a\ud800": 1 }, "a\\\\ud800"],
    unnamed: [{ "": 1, _unnamed: 2 }, "_unnamed"],
    count: [manyFields(2500, 1), "f\\d+"],
    ...(server !== "sqlite" && { length: [{ [`${long}aa`]: 1, [`${long}ab`]: 1 }, "x+"] }),
    ...(server !== "postgres" && { case: [{ ID: 1 }, "ID"] }),
    ...(server === "postgres" && { system: [{ xmin: 0.5 }, "xmin"] }),
    ...(server === "mariadb" && {
      system: [{ db_row_id: 1 }, "db_row_id"],
      folded: [{ é: 1, É: 2 }, "É"],
    }),
  };
  const hostile = Object.values(unusable).map(([fields]) => JSON.stringify({ id: 2, junk: 1, ...fields }));
  const failures = Object.values(unusable).map(([, named]) => rejected(`"${named}"`));

  it("rejects only the messages with an unusable field name when it creates the table", async () => {
    const db = await createDatabase(server);
    const sink = await openSink(db, CREATES);
    expect(await sink.send(...hostile, "not json", "{}")).toEqual([...failures, rejected("JSON"), rejected("field")]);
    expect(await sink.send('{"id":1}', ...hostile, '{"id":3,"v":"c"}')).toEqual(["ok", ...failures, "ok"]);
    expect(await db.query(ALL)).toEqual(["1|NULL", "3|c"]);
  });

  it("rejects only the messages with an unusable field name when it adds columns", async () => {
    const db = await createDatabase(server);
    const sink = await openSink(db, { ...CREATES, key: "id" });
    expect(await sink.send('{"v":"no key"}')).toEqual([rejected("key column id")]);
    expect(await sink.send('{"id":1}')).toEqual(["ok"]);
    expect(await sink.send(...hostile, '{"id":3,"v":"c"}')).toEqual([...failures, "ok"]);
    expect(await sink.send(...hostile, '{"id":4,"n":4}')).toEqual([...failures, "ok"]);
    expect(await db.query(ALL)).toEqual(["1|NULL|NULL", "3|c|NULL", "4|NULL|4"]);
  });

  it("names the field to use for a key that is nested", async () => {
    const sink = await openSink(await createDatabase(server), { ...CREATES, key: "data.id" });
    expect(await sink.send('{"data":{"id":1}}', '{"data_id":1}')).toEqual([
      rejected("to the source and use data_id"),
      rejected('did you mean "data_id"'),
    ]);
  });

  it("collects a field with an unusable name in extra_column", async () => {
    const db = await createDatabase(server);
    const sink = await openSink(db, { ...CREATES, extra_column: "extra" });
    const fields = server === "sqlite" ? '"ID":2' : `"${long}aa":2`;
    expect(await sink.send(`{"id":1,${fields}}`)).toEqual(["ok"]);
    expect((await db.query(ALL))[0]!.replace(" ", "")).toBe(`1|{${fields}}`);
  });

  it.each([{ columns: "auto", key: "id" }, { columns: "detect" }, { columns: "auto" }, { table: null }])(
    "rejects a change event from an input that is not a change stream: %j",
    async (options) => {
      const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a')");
      const sink = await openSink(db, options);
      const events = [change("truncate", {}), change("delete", { id: 1 }), change("insert", { id: 2 })];
      expect(await sink.send(...events)).toEqual(events.map(() => rejected("apply_changes")));
      expect(await db.query(ALL)).toEqual(["1|a"]);
    },
  );

  it("does not let a forwarded change event address one of mqb's own tables", async () => {
    const sink = await openSink(await createDatabase(server), { table: null, apply_changes: true });
    const tables = ["public.mqb_state", "public.pg_class", "public.a\0b"];
    const events = tables.map((table) => change("insert", { id: 1 }, { table }));
    expect(await sink.send(...events)).toEqual(events.map(() => rejected("name")));
  });

  it.each([
    ["columns", { columns: "auto" }],
    ["an upsert", { columns: "auto", key: "id" }],
    ["insert_query", INSERT],
  ])("writes nothing after a rejected row under on_error: fail, with %s", async (_, options) => {
    for (const invalid of ['{"id":2,"v":"bad"}', "not json"]) {
      const db = await createDatabase(server, LIMITED);
      const lines = ['{"id":1,"v":"a"}', invalid, '{"id":3,"v":"c"}'];
      expect(await load(db, lines, options, { on_error: "fail" })).toMatchObject({ outcome: "failed" });
      expect(await db.query("SELECT id FROM t")).toEqual(["1"]);
    }
  });

  it("writes nothing after a rejected row that has other fields or another table", async () => {
    const db = await createDatabase(server, LIMITED, LIMITED.replace(" t ", " u "));
    const lines = ['{"id":1,"to":"t"}', '{"id":2,"v":"bad","to":"u"}', '{"id":3,"to":"t"}'];
    for (const table of ["t", "${payload:to}"]) {
      await db.query("DELETE FROM t");
      await load(db, lines, { columns: "auto", table }, { on_error: "fail" });
      expect(await db.query("SELECT id FROM t")).toEqual(["1"]);
    }
  });

  it("counts the rows that the statement skips as deduplicated", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a'), (2, 'b')");
    const insert_query =
      server === "mariadb"
        ? INSERT.insert_query.replace("INSERT", "INSERT IGNORE")
        : `${INSERT.insert_query} ON CONFLICT (id) DO NOTHING`;
    const lines = [1, 2, 3].map((id) => `{"id":${id},"v":"new"}`);
    expect((await load(db, lines, { insert_query })).accounting).toMatchObject({ delivered: 1, deduplicated: 2 });
    expect((await load(db, lines, { insert_query })).accounting).toMatchObject({ delivered: 0, deduplicated: 3 });
  });

  it("suggests key for a duplicate", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a')");
    const { error } = await load(db, ['{"id":1}'], { columns: "auto" }, { on_error: "fail" });
    expect(describeError(error)).toContain("set key");
  });

  it("reads a table whole unless it has exactly the columns of a queue", async () => {
    const source = await createDatabase(
      server,
      "CREATE TABLE t (id int PRIMARY KEY, topic text, payload text, locked_until timestamp NULL)",
      "INSERT INTO t VALUES (1, 'orders', 'x', NULL)",
    );
    await using dir = await TempDir.create();
    const output = { file: { path: dir.file("out"), format: "raw" } };
    await run({ input: { sqlx: { url: source.url, table: "t" } }, output });
    expect(await readFile(dir.file("out"), "utf8")).toBe(
      '{"id":1,"topic":"orders","payload":"x","locked_until":null}\n',
    );
  });
});

describe.each(["postgres", "mariadb"] as const)("a mirror of %s", (server) => {
  const createSource = (rows: string) =>
    createDatabase(
      server,
      TABLE,
      `INSERT INTO t VALUES ${rows}`,
      ...(server === "postgres" ? ["CREATE PUBLICATION p FOR TABLE t"] : []),
    );

  it.each(["capture_all", "mirror"])("stops at a rejected row in every run until it is repaired: %s", async (mode) => {
    await using dir = await TempDir.create();
    const source = await createSource("(1, 'a'), (2, 'bad'), (3, 'c')");
    const target = await createDatabase("postgres", TABLE);
    const route = {
      input:
        mode === "mirror" && server === "postgres"
          ? {
              postgres_cdc: {
                url: source.url,
                tables: ["t"],
                slot_name: source.name,
                checkpoint_store: `file://${dir.file("c.json")}`,
              },
            }
          : cdcInput(source, dir, "c", { consume: mode }),
      output: { sqlx: { url: target.url, table: "t", columns: "auto", apply_changes: true } },
      batch_size: 2,
    };
    async function failTwiceAndRepair(value: string, ids: readonly string[]) {
      await target.query(`ALTER TABLE t ADD CONSTRAINT valid CHECK (v <> '${value}')`);
      for (let i = 0; i < 2; i++) {
        const { outcome, error } = await run(route);
        expect([outcome, describeError(error)]).toEqual(["failed", expect.stringContaining("check constraint")]);
        expect(await target.query("SELECT id FROM t ORDER BY id")).toEqual(ids);
      }
      await target.query("ALTER TABLE t DROP CONSTRAINT valid");
      expect(await run(route)).toMatchObject({ outcome: "completed" });
      expect(await target.query(ALL)).toEqual(await source.query(ALL));
    }
    // A mirror's copy is atomic.
    await failTwiceAndRepair("bad", mode === "mirror" ? [] : ["1"]);
    for (const sql of ["DELETE FROM t WHERE id = 1", "INSERT INTO t VALUES (4, 'worse')", "DELETE FROM t WHERE id = 2"])
      await source.query(sql);
    await failTwiceAndRepair("worse", ["2", "3"]);
  });

  it("appends the events that it dead-letters to a table", async () => {
    await using dir = await TempDir.create();
    const source = await createSource("(1, 'bad')");
    const target = await createDatabase("sqlite", LIMITED, "CREATE TABLE letters (id int, v text)");
    const sqlx = (table: string) => ({ sqlx: { url: target.url, table, columns: "auto" } });
    const output = { ...sqlx("t"), middlewares: [{ dlq: { endpoint: sqlx("letters") } }] };
    const route = { input: cdcInput(source, dir), output };
    await run(route);
    await source.query("UPDATE t SET id = 2");
    expect(await run(route)).toMatchObject({ outcome: "completed" });
    expect(await target.query("SELECT * FROM letters")).toEqual(["1|bad", "2|bad"]);
  });
});

it("rejects a message whose columns exceed the row size of a new MariaDB table", async () => {
  const sink = await openSink(await createDatabase("mariadb"), CREATES);
  expect(await sink.send(JSON.stringify(manyFields(900, "text")))).toEqual([rejected('"f899".*Row size')]);
  expect(await sink.send('{"id":1}')).toEqual(["ok"]);
});

it("rejects only the row for which a PostgreSQL trigger raises an exception", async () => {
  const db = await createDatabase(
    "postgres",
    TABLE,
    "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE EXCEPTION 'invalid'; END$$",
    "CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.id = 1) EXECUTE FUNCTION f()",
  );
  expect(await (await openSink(db)).send('{"id":1}', '{"id":2}')).toEqual([rejected("P0001"), "ok"]);
});

it("counts the events that the journal lists as deduplicated", async () => {
  const { url } = await createDatabase("sqlite", TABLE);
  const events = [change("insert", { id: 1 }), change("insert", { id: 2 })];
  await (await openSink({ url }, { columns: "auto", apply_changes: true })).send(events[0]!);
  const sink = await openSink({ url }, { columns: "auto", apply_changes: true });
  expect(await sink.send(...events)).toEqual(["deduplicated", "ok"]);
});

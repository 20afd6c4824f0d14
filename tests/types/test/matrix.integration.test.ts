import { Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import pg from "pg";
import { afterAll, describe, expect, it } from "vitest";
import { faultsOf, Matrix } from "../src/matrix.ts";
import { exampleLine, readPage } from "../src/pages.ts";
import { drain, replay } from "../src/routes.ts";
import { stepFaultsOf } from "../src/steps.ts";
import type { Column, Database, System } from "../src/system.ts";
import { mariadb } from "../src/systems/mysql.ts";
import { postgres } from "../src/systems/postgres.ts";
import { sqlite } from "../src/systems/sqlite.ts";

const matrix = await Matrix.open();
afterAll(() => matrix[Symbol.asyncDispose]());

/** The hand-made columns that are most likely to misread a value. The nightly test has all of them, and all readers. */
const TARGETS = new Map([
  [postgres, ["integer", "bit(12)", "text"]],
  [mariadb, ["bit(12)", "char(5)", "binary(4)", "datetime"]],
  [sqlite, ["INTEGER"]],
]);
const SYSTEMS = [...TARGETS.keys()].map((system) => [system.name, system] as const);

describe.each(SYSTEMS)("a scan of %s", (_, system) => {
  it.each(SYSTEMS)("stores the same value in %s, or is rejected", async (_, sink) => {
    const source = await matrix.source(system, ["scan"]);
    const created = await matrix.intoCreated(source, sink, source.rows);
    const prepared = await matrix.intoPrepared(source, sink, TARGETS.get(sink));
    expect(faultsOf([...created, ...prepared])).toEqual([]);
  });

  it("emits values that a filter, edit and aggregate understand", async () => {
    const source = await matrix.source(system, ["scan"]);
    const { faults, checked } = await stepFaultsOf(source);
    expect(faults).toEqual([]);
    expect(checked).toBeGreaterThanOrEqual(source.rows.length * 3);
  });

  it("emits the JSON that docs/types shows", async () => {
    const source = await matrix.source(system, ["scan"]);
    const page = await readPage(system);
    expect(source.examples.map((row) => exampleLine(source, row)).filter((line) => !page.includes(line))).toEqual([]);
  });
});

let tables = 0;

it("keeps the change events whose transaction MariaDB repeats after creating their table", async () => {
  const database = await matrix.database(mariadb);
  const metadata = {
    "mqb.change.operation": "insert",
    "mqb.change.table": "public.source",
    "mqb.change.key": '{"id":1}',
    "mqb.change.position": "0/10#0",
    "mqb.change.order": "0000000000000010-0000000000000001-0000000000000000",
  };
  const messages = [new Message('{"id":1}', metadata)];
  await replay({ messages, tables: [], changes: true }, database.output("repeated", false));
  expect([...(await database.read("repeated")).rows.keys()]).toEqual([1]);
});

describe.each([
  ["through the COPY pipe", true],
  ["as JSON", false],
])("every PostgreSQL value %s", (_, isPiped) => {
  it.each([
    ["scan", "created"],
    ["scan", "prepared"],
    ["snapshot", "created"],
    ["snapshot", "prepared"],
  ])("has the same text after a %s into a %s table", async (reader, kind) => {
    const { columns, rows } = await matrix.source(postgres, ["scan"]);
    const database = await matrix.database(postgres);
    const [from, table] = [`example${tables++}`, `example${tables++}`];
    // Only the pipe preserves this line break.
    const mark = { id: 0, column: { name: "mark", type: "json" }, literal: "E'[\\n]'" };
    const all = [...columns, mark.column];
    await database.create(from, all);
    await database.insert(from, [...rows, mark]);
    if (kind === "prepared") await database.create(table, all);
    const { sqlx } = database.output(table, kind === "prepared") as { sqlx: { url: string } };
    const snapshot = { postgres_cdc: { url: sqlx.url, tables: from, consume: "snapshot" } };
    const input = reader === "scan" ? database.inputs(from)["scan"] : snapshot;
    await drain({ input, output: { sqlx: { ...sqlx, ...(!isPiped && { bulk_copy: false }) } } });
    const texts = async (name: string) => {
      const list = all.map((column) => `${column.name}::text`).join();
      const client = new pg.Client(sqlx.url);
      await client.connect();
      try {
        return (await client.query({ text: `SELECT ${list} FROM ${name} ORDER BY id`, rowMode: "array" })).rows;
      } finally {
        await client.end();
      }
    };
    const [marked, ...stored] = await texts(table);
    expect(stored).toEqual((await texts(from)).slice(1));
    expect(marked!.at(-1)).toBe(isPiped ? "[\n]" : "[ ]");
  });
});

async function createTable(system: System, type: string, literals: readonly string[] = []) {
  const database = await matrix.database(system);
  const table = `example${tables++}`;
  const column: Column = { name: "v", type };
  await database.create(table, [column]);
  const rows = literals.map((literal, id) => ({ id, column, literal }));
  if (rows.length > 0) await database.insert(table, rows);
  return { database, table };
}

async function valuesOf(database: Database, table: string): Promise<unknown[]> {
  const rows = [...(await database.read(table)).rows].sort(([a], [b]) => a - b);
  return rows.map(([, row]) => (row.get("v") as { text?: string } | null)?.text);
}

// The matrix accepts a rejection by a hand-made column. These copies must succeed.
it.each([
  ["bit(8)", "integer", mariadb, postgres, ["16", "32", "5", "255"], ["16", "32", "5", "255"]],
  ["bit(8)", "INTEGER", mariadb, sqlite, ["16", "53"], ["16", "53"]],
  ["bit(8)", "int", mariadb, mariadb, ["16", "53"], ["16", "53"]],
  ["bit(8)", "bit(12)", mariadb, postgres, ["16", "5"], ["000000010000", "000000000101"]],
  ["bit(12)", "text", mariadb, postgres, ["16"], ["000000010000"]],
  ["bit(1)", "integer", mariadb, postgres, ["1", "0"], ["1", "0"]],
  ["bit(4)", "int", postgres, mariadb, ["'1010'"], ["10"]],
  ["numeric", "bit(12)", postgres, mariadb, ["5"], ["101"]],
  ["blob", "text", mariadb, postgres, ["'é10'"], ["é10"]],
  ["uuid", "binary(16)", postgres, mariadb, [`'${"0f".repeat(16)}'`], ["0f".repeat(16)]],
  ["float", "numeric(10,2)", mariadb, postgres, ["19.99"], ["19.99"]],
  ["char(5)", "char(9)", postgres, mariadb, ["'ab'"], ["ab"]],
])("copies %s into %s", async (from, to, system, sink, literals, expected) => {
  const source = await createTable(system, from, literals);
  const target = await createTable(sink, to);
  await drain({
    input: source.database.inputs(source.table)["scan"],
    output: target.database.output(target.table, true),
  });
  expect(await valuesOf(target.database, target.table)).toEqual(expected);
});

describe.each([
  ["PostgreSQL", postgres, "timestamp without time zone", "text"],
  ["MariaDB", mariadb, "datetime(6)", "longtext"],
])("Parquet timestamps in nanoseconds into %s", (_, sink, timestamp, text) => {
  const MICROSECONDS = "2024-01-02 03:04:05.678901";
  const NANOSECONDS = "2024-01-02 03:04:05.123456789";

  it.each([
    ["get a timestamp column if they fit", [MICROSECONDS], timestamp],
    ["get a text column otherwise", [NANOSECONDS, MICROSECONDS], text],
    ["widen the column if a later batch needs it", [MICROSECONDS, NANOSECONDS], text],
  ])("%s", async (_, times, type) => {
    const database = await matrix.database(sink);
    const table = `example${tables++}`;
    await using dir = await TempDir.create();
    const input = { file: { path: dir.file("times.parquet"), format: "parquet" } };
    const messages = times.map((v, id) => new Message(JSON.stringify({ id, v })));
    const columns = [
      { name: "id", type: { kind: "integer", bits: 32 }, nullable: false },
      { name: "v", type: { kind: "timestamp", precision: 9, utc: false }, nullable: true },
    ] as const;
    const output = { file: { ...input.file, infer_types: true } };
    await replay({ messages, tables: [{ columns, primaryKey: [] }], changes: false }, output);
    await drain({ input, output: database.output(table, false), batch_size: 1, concurrency: 1 });
    expect((await database.read(table)).types.get("v")).toBe(type);
    expect((await valuesOf(database, table)).map((time) => String(time).replace(/000$/, ""))).toEqual(times);
  });
});

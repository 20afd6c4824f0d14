import { writeFile } from "node:fs/promises";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, describeError, endOfInput, type InputCapabilities, Message, systemClock } from "@mqb/sdk";
import type { ColumnType, TableDescription } from "@mqb/sdk/tables";
import { fakeContext, fakePlugin, recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { createTable, dropAfterTest, openOutput, sql, testBridge, URL_MAIN as url } from "./servers.ts";

/** The input's type and value, and the resulting type and value. */
const COLUMNS: [ColumnType, string, string, string][] = [
  [{ kind: "integer", bits: 64, unsigned: true }, "18446744073709551615", "UInt64", "18446744073709551615"],
  [{ kind: "boolean" }, '"\\u0001"', "Nullable(Bool)", "true"],
  [{ kind: "float", bits: 64 }, "0.1", "Nullable(Float64)", "0.1"],
  [
    { kind: "decimal", precision: 30, scale: 2 },
    '"12345678901234567890.25"',
    "Nullable(Decimal(30, 2))",
    "12345678901234567890.25",
  ],
  [{ kind: "decimal" }, '"1.50"', "Nullable(Decimal(65, 30))", "1.5"],
  [{ kind: "binary" }, '"\\\\x6162"', "Nullable(String)", "ab"],
  [{ kind: "date" }, '"1931-04-05"', "Nullable(Date32)", "1931-04-05"],
  [
    { kind: "timestamp", precision: 6, utc: true },
    '"2031-04-05 08:07:08.123456+02"',
    "Nullable(DateTime64(6, \\'UTC\\'))",
    "2031-04-05 06:07:08.123456",
  ],
  [{ kind: "json" }, '"1"', "Nullable(String)", '"1"'],
  [{ kind: "array", element: { kind: "integer", bits: 32 } }, "[1,null]", "Nullable(String)", "[1,null]"],
];

it("creates a table from the input's description, and describes it again", async () => {
  const table = dropAfterTest();
  const description: TableDescription = {
    columns: COLUMNS.map(([type], i) => ({ name: `c${i}`, type, nullable: true })),
    primaryKey: ["c0"],
  };
  const rows = [new Message(`{${COLUMNS.map(([, json], i) => `"c${i}":${json}`).join(",")}}`)];
  const consumer = {
    async receive() {
      if (rows.length === 0) throw endOfInput();
      return { batch: batchOf(rows.splice(0)), commit: async () => {} };
    },
    describe: async () => [description],
    close: async () => {},
  };
  const registry = createRegistry([plugin, fakePlugin({ rows: { consumer } })]);
  const route = createBridge({ registry, log: recordingLogger() }).route("r", {
    input: { rows: {} },
    output: { clickhouse: { url, table, auto_create_table: true } },
    exit_on_empty: true,
    startup_timeout_ms: 60_000,
  });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed", accounting: { delivered: 1 } });
  expect((await sql(`DESCRIBE ${table}`)).map((line) => line.split("\t")[1])).toEqual(
    COLUMNS.map(([, , type]) => type),
  );
  expect((await sql(`SELECT * FROM ${table}`))[0]!.split("\t")).toEqual(COLUMNS.map(([, , , value]) => value));

  const source = await testBridge().bridge.openConsumer({ clickhouse: { url, table, cursor_column: "c0" } });
  onTestFinished(() => source.close());
  const [described] = await source.describe!();
  expect(described!.columns.map(({ type }) => type.kind).join(" ")).toBe(
    "integer boolean float decimal decimal binary date timestamp json json",
  );
});

it("creates one table from the rows of a cursor, even if a flush overtakes them", async () => {
  const table = dropAfterTest();
  const { schema, output } = plugin.endpoints!["clickhouse"]!;
  const parsed = await schema["~standard"].validate({ url, table, auto_create_table: true });
  const context = fakeContext({
    side: "output",
    clock: systemClock,
    routeInput: { rereadsRows: true } as InputCapabilities,
    tables: { describeInput: async () => [{ columns: [], fields: ["id", "n"], primaryKey: ["id"] }] },
  });
  const publisher = await output!.open((parsed as { value: never }).value, context);
  onTestFinished(() => publisher.close());
  const send = (n: number) => publisher.send(batchOf([new Message(`{"id":1,"n":${n}}`)]), context.signal);
  await Promise.all([publisher.flush!(), send(1)]);
  await send(2);
  expect(await structure(table)).toEqual(["id Int64", "n Nullable(Int64)"]);
  expect(await sql(`SELECT n FROM ${table} FINAL`)).toEqual(["2"]);
});

const structure = (table: string) =>
  sql(`SELECT concat(name, ' ', type) FROM system.columns WHERE table = '${table}' ORDER BY position FORMAT TSVRaw`);

async function load(
  table: string,
  format: "csv" | "raw",
  lines: readonly string[],
  options: { input?: object; output?: object } = {},
) {
  await using dir = await TempDir.create();
  await writeFile(dir.file("in"), `${lines.join("\n")}\n`);
  const { drain, log } = testBridge();
  const { accounting, error } = await drain({
    input: { file: { path: dir.file("in"), format, ...options.input } },
    output: { clickhouse: { url, table, auto_create_table: true, ...options.output } },
    batch_size: 2,
  });
  return { ...accounting, error, warnings: log.at("warn") };
}

it("creates a table from CSV", async () => {
  const table = dropAfterTest();
  const lines = [
    ",zip,price,day,at,ok,note",
    "1,10115,9223372036854775807,2031-04-05,2031-04-05 06:07:08.5,true,",
    "2,,,,,,x",
    "3,01067,0.125,soon,2031-04-05T06:07:08,false,007",
  ];
  expect(await load(table, "csv", lines)).toMatchObject({ delivered: 3 });
  expect(await structure(table)).toEqual([
    "_unnamed Nullable(Int64)",
    "zip Nullable(String)",
    "price Nullable(Decimal(38, 3))",
    "day Nullable(String)",
    "at Nullable(DateTime64(6, 'UTC'))",
    "ok Nullable(Bool)",
    "note Nullable(String)",
  ]);
  expect(await sql(`SELECT * FROM ${table} ORDER BY _unnamed`)).toEqual([
    "1\t10115\t9223372036854775807\t2031-04-05\t2031-04-05 06:07:08.500000\ttrue\t",
    "2\t\t\\N\t\t\\N\t\\N\tx",
    "3\t01067\t0.125\tsoon\t2031-04-05 06:07:08.000000\tfalse\t007",
  ]);
});

it("creates a table from JSON Lines, and adds columns in a later run too", async () => {
  const table = dropAfterTest();
  const lines = [
    '{"id":1,"v":1.10,"doc":{"a":[1]}}',
    '{"id":2,"doc":"1"}',
    '{"id":3,"added":true}',
    '{"id":4,"v":"1.1.0"}',
    '{"id":5,"other":1,"a\\u0000":1}',
  ];
  expect(await load(table, "raw", lines)).toMatchObject({ delivered: 4, deadLettered: 1 });
  expect(await load(table, "raw", ['{"id":6,"late":1}', '{"id":6.5}'])).toMatchObject({
    delivered: 2,
    deadLettered: 0,
  });
  expect(await sql(`SELECT * FROM ${table} ORDER BY id`)).toEqual([
    '1\t1.10\t{"a":[1]}\t\\N\t\\N',
    '2\t\\N\t"1"\t\\N\t\\N',
    "3\t\\N\t\\N\ttrue\t\\N",
    "4\t1.1.0\t\\N\t\\N\t\\N",
    "6\t\\N\t\\N\t\\N\t1",
    "6.5\t\\N\t\\N\t\\N\t\\N",
  ]);
});

it.each([
  ["standard", { deadLettered: 1 }, []],
  ["mq_bridge", { delivered: 1, warnings: [expect.stringContaining('no column for "late"')] }, ["1"]],
])("adds no columns to the user's table with value_format: %s", async (value_format, result, rows) => {
  const table = await createTable("id UInt8");
  expect(await load(table, "raw", ['{"id":1,"late":1}'], { output: { value_format } })).toMatchObject(result);
  expect(await sql(`SELECT * FROM ${table}`)).toEqual(rows);
});

it.each([
  ["TRUE", "maybe", "String", "true"],
  ["5", "0.25", "Decimal(15, 2)", "5"],
  ["5", "007", "String", "5"],
  ["9007199254740993", "0.5", "Decimal(38, 1)", "9007199254740993"],
  ["999999999999999", "0.5", "Float64", "999999999999999"],
  [".097", "0.30000000000000004", "Float64", "0.097"],
  ["2.5e-05", "0.1234567890123456789", "Decimal(38, 19)", "0.000025"],
  ["1.25", "n/a", "String", "1.25"],
  ["5.8733053128353465e-21", "9007199254740993", "String", "5.8733053128353465e-21"],
  ["1000-04-05", "soon", "String", "1000-04-05"],
  ["06:07:08", "noon", "String", "06:07:08"],
  ["2031-04-05T08:10+02:00", "2031-04-05 06:07:08", "String", "2031-04-05T06:10:00Z"],
  ["2031-04-05T06:07:08.05", "2031-04-05T06:07:08Z", "String", "2031-04-05T06:07:08.05"],
])("widens a column with %s for %s in a later run", async (first, late, type, stored) => {
  const table = dropAfterTest();
  await load(table, "csv", ["id,v", `1,${first}`, "2,"]);

  const { warnings } = await load(table, "csv", ["id,v", `3,${late}`]);
  expect(warnings).toEqual([expect.stringContaining(`\`v\` Nullable(${type})`)]);
  expect(await sql(`SELECT v FROM ${table} ORDER BY id`)).toEqual([stored, "\\N", late]);
});

it("adds and widens the columns of a live input", async () => {
  const table = dropAfterTest();
  const send = await openOutput({ table, auto_create_table: true });
  await send('{"id":1,"at":"2031-04-05T06:07:08Z","n":1}');
  await send('{"id":2,"at":{"a":1},"n":[2],"added":true}');

  expect(await sql(`SELECT * FROM ${table} ORDER BY id`)).toEqual([
    '1\t"2031-04-05T06:07:08Z"\t1\t\\N',
    '2\t{"a":1}\t[2]\ttrue',
  ]);
});

it("widens inferred columns when it replaces the rows, and for csv.text", async () => {
  const table = dropAfterTest();
  await load(table, "csv", ["a,b", "1,1"]);
  await load(table, "csv", ["a,b", "1.5,2"], { input: { csv: { text: "b" } }, output: { load_mode: "replace" } });

  expect(await structure(table)).toEqual(["a Nullable(Decimal(15, 1))", "b Nullable(String)"]);
  expect(await sql(`SELECT * FROM ${table}`)).toEqual(["1.5\t2"]);
});

it.each(["ORDER BY id", "PARTITION BY id ORDER BY tuple()"])("stops at a misfit in %s", async (key) => {
  const table = await createTable("id Int64 COMMENT 'mqb:inferred'", `MergeTree ${key}`);
  const { error, dropped, deadLettered } = await load(table, "csv", ["id", "A7"]);

  expect([dropped, deadLettered]).toEqual([0, 0]);
  expect(describeError(error)).toContain('the column "id", which cannot be widened');
});

it("shortens long headers with one warning, and finds their columns again", async () => {
  const table = dropAfterTest();
  const header = ["a", "b"].map((end) => "Wie häufig? ".repeat(30) + end).join();

  expect((await load(table, "csv", [header, "1,x"])).warnings).toEqual([expect.stringContaining("shortened 2")]);
  await load(table, "csv", [header, "2.5,y"]);
  expect(await sql(`SELECT * FROM ${table} ORDER BY 1`)).toEqual(["1\tx", "2.5\ty"]);
});

it("reads CSV cells by the types of an existing table", async () => {
  const table = await createTable("id UInt8, n Nullable(Int32), tags Array(String), flag UInt8");
  const lines = ["id,n,tags,flag", '1,,"[""a""]",true', "2,007,[],0", ",1,[],0"];
  expect(await load(table, "csv", lines, { output: { value_format: "standard" } })).toMatchObject({
    delivered: 1,
    deadLettered: 2,
  });
  expect(await sql(`SELECT * FROM ${table}`)).toEqual(["1\t\\N\t['a']\t1"]);
});

it("stores an instant as that instant in a column of another time zone", async () => {
  const table = await createTable("t DateTime('Asia/Tokyo')");
  const input = { clickhouse: { url, query: "SELECT toDateTime(1700000000, 'UTC') AS t" } };
  await testBridge().drain({ input, output: { clickhouse: { url, table } } });
  expect(await sql(`SELECT toUInt32(t) FROM ${table}`)).toEqual(["1700000000"]);
});

import { describeError } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createTable, dropAfterTest, openOutput, sql, testBridge, URL_MAIN as url } from "./servers.ts";

/** A type, an SQL value, its JSON, and the described kind. */
const VALUES = [
  ["Int64", "-9223372036854775808", "-9223372036854775808", "integer"],
  ["UInt256", `'${2n ** 256n - 1n}'`, `${2n ** 256n - 1n}`, "decimal"],
  [
    "Decimal(38, 10)",
    "'1234567890123456789012345678.0123456789'",
    "1234567890123456789012345678.0123456789",
    "decimal",
  ],
  ["Float32", "0.1", "0.1", "float"],
  ["Array(Nullable(Float64))", "[nan, -inf, inf, NULL]", '["NaN","-Infinity","Infinity",null]', "array"],
  ["LowCardinality(Nullable(String))", "'nan'", '"nan"', "string"],
  ["DateTime('UTC')", "4294967295", '"2106-02-07 06:28:15"', "timestamp"],
  ["DateTime64(9, 'Asia/Tokyo')", "'2024-01-02 09:00:00.123456789'", '"2024-01-02T00:00:00.123456789Z"', "timestamp"],
  ["Array(DateTime('UTC'))", "[1]", '["1970-01-01T00:00:01Z"]', "array"],
  ["Date32", "'1900-01-01'", '"1900-01-01"', "date"],
  ["Enum8('a,b' = -1)", "-1", '"a,b"', "string"],
  ["FixedString(3)", "'ab'", '"ab\\u0000"', "string"],
  ["FixedString(2) COMMENT 'mqb:binary'", "'ab'", '"6162"', "binary"],
  ["UUID", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", '"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"', "uuid"],
  ["IPv4", "'1.2.3.4'", '"1.2.3.4"', "string"],
  ["IPv6", "'::1'", '"::1"', "string"],
  ["Map(UInt8, Float32)", "map(1, nan)", '{"1":"NaN"}', "json"],
  ["Tuple(a Int8, `b c` String)", "(1, 'é😀')", '{"a":1,"b c":"é😀"}', "json"],
  ["String", "unhex('c3a9ff225c756463383000e280a8')", '"c3a9ff225c756463383000e280a8"', "binary"],
  ["Map(String, Array(String))", "map('k', [unhex('80')])", '{"6b":["80"]}', "json"],
] as const;
const BINARY = ["c18", "c19"];

async function everyType(): Promise<string> {
  const table = await createTable(VALUES.map(([type], i) => `c${i} ${type}`).join());
  await sql(`INSERT INTO ${table} VALUES (${VALUES.map(([, value]) => value).join()})`);
  return table;
}

async function read(options: object): Promise<string[]> {
  const { drain, texts } = testBridge();
  expect(await drain({ input: { clickhouse: { url, ...options } } })).toMatchObject({ outcome: "completed" });
  return texts();
}

async function describeInput(options: object) {
  const source = await testBridge().bridge.openConsumer({ clickhouse: { url, ...options } });
  onTestFinished(() => source.close());
  return (await source.describe!())[0]!;
}

it("gives a row the same JSON in a scan, a cursor, a query and a lookup", async () => {
  const table = await everyType();
  const expected = [`{${VALUES.map(([, , json], i) => `"c${i}":${json}`).join()}}`];
  const query = `SELECT * FROM ${table} -- all`;
  expect(await read({ table })).toEqual(expected);
  expect(await read({ table, cursor_column: "c0" })).toEqual(expected);
  expect(await read({ query, binary_columns: ["c12", ...BINARY] })).toEqual(expected);
  expect(await (await openOutput({ table, lookup_query: query, binary_columns: BINARY }))("{}")).toEqual(expected);
  expect((await describeInput({ table })).columns.map(({ type }) => type.kind)).toEqual(VALUES.map((row) => row[3]));
});

it("copies every type into a table that it creates", async () => {
  const [table, copy] = [await everyType(), dropAfterTest()];
  const output = { clickhouse: { url, table: copy, auto_create_table: true } };
  await testBridge().drain({ input: { clickhouse: { url, table } }, output });
  const dump = (name: string) => sql(`SELECT hex(formatRow('RowBinaryWithNamesAndTypes', *)) FROM ${name}`);
  expect(await dump(copy)).toEqual(await dump(table));
});

it("names a text column with other bytes, if it cannot search for them first", async () => {
  await using dir = await TempDir.create();
  const table = await createTable("id UInt8, s String");
  await sql(`INSERT INTO ${table} VALUES (1, 'é'), (2, unhex('ff'))`);
  const problem = /"s" has bytes that are not UTF-8; list it in binary_columns/;
  const cursor = { cursor_column: "id", cursor_id: "c", checkpoint_store: `file://${dir.file("c.json")}` };
  const done = await testBridge().drain({ input: { clickhouse: { url, table, ...cursor } } });
  expect(describeError(done.error)).toMatch(problem);
  const send = await openOutput({ lookup_query: `SELECT * FROM ${table} WHERE id IN (\${payload:id})` });
  expect(await send('{"id":1}', '{"id":2}')).toEqual(['{"id":1,"s":"é"}', expect.stringMatching(problem)]);
});

it("reads the rows whose cursor is NULL, unless a later run would duplicate them", async () => {
  await using dir = await TempDir.create();
  const table = await createTable("id UInt8, at Nullable(UInt8)");
  await sql(`INSERT INTO ${table} VALUES (1, 1), (2, NULL)`);
  const cursor = { table, cursor_column: "at" };
  expect(await read(cursor)).toEqual(['{"id":2,"at":null}', '{"id":1,"at":1}']);
  const stored = { ...cursor, cursor_id: "c", checkpoint_store: `file://${dir.file("c.json")}` };
  const done = await testBridge().drain({ input: { clickhouse: { url, ...stored } } });
  expect(describeError(done.error)).toContain("cursor_column at is NULL");
  expect(await read({ ...stored, cursor_nulls: "reread" })).toHaveLength(2);
  expect(await read({ ...stored, cursor_nulls: "reread" })).toEqual(['{"id":2,"at":null}']);
});

it("reads the current rows of a ReplacingMergeTree, and describes only its sorting key as a key", async () => {
  const columns = "a UInt8, `b, c` UInt8, v UInt8, gone UInt8";
  const table = await createTable(columns, "ReplacingMergeTree(v, gone) PARTITION BY v ORDER BY (a, `b, c`)");
  await sql(`INSERT INTO ${table} VALUES (1, 1, 1, 0), (2, 1, 1, 0), (1, 1, 2, 0), (2, 1, 2, 1)`);
  for (const options of [{ table }, { table, cursor_column: "a" }])
    expect(await read(options)).toEqual(['{"a":1,"b, c":1,"v":2,"gone":0}']);
  expect((await describeInput({ table })).primaryKey).toEqual(["a", "b, c"]);
  expect((await describeInput({ table, select_columns: "a, v" })).primaryKey).toEqual([]);
  expect((await describeInput({ table: await createTable(columns, "MergeTree ORDER BY a") })).primaryKey).toEqual([]);
});

it("reads a result of several pages, and completes the route without a drain", async () => {
  const { drain, texts } = testBridge();
  const query = "SELECT number AS n, repeat('x', if(n = 7, 1000000, 500)) AS a, a AS b FROM numbers(3000);";
  expect(await drain({ input: { clickhouse: { url, query } }, exit_on_empty: false })).toMatchObject({
    outcome: "completed",
  });
  expect(texts().map((text) => (JSON.parse(text) as { n: number }).n)).toEqual([...Array(3000).keys()]);
});

it.each([
  [{ query: "SELECT missing FROM numbers(1)" }, /query or select_columns is invalid.*missing/s],
  [{ table: "no_such_table" }, /invalid configuration.*does not exist/],
  [{ query: "DROP TABLE t" }, /query or select_columns is invalid/],
  [{ query: "SELECT 1 AS a", binary_columns: ["a"] }, /binary_columns lists "a"/],
])("rejects %j before it reads", async (options, message) => {
  expect(await describeInput(options).catch(describeError)).toMatch(message);
});

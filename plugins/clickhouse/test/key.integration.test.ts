import { writeFile } from "node:fs/promises";
import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, describeError, endOfInput, Message } from "@mqb/sdk";
import { CHANGE_METADATA, type TableDescription } from "@mqb/sdk/tables";
import { fakeContext, fakePlugin, recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { schema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { sink } from "../src/sink.ts";
import { createTable, dropAfterTest, openOutput, sql, testBridge, URL_MAIN as url } from "./servers.ts";

const structure = async (table: string): Promise<string[]> =>
  sql(`SELECT name || ' ' || type FROM system.columns WHERE table = '${table}' ORDER BY position FORMAT TSVRaw`);
const engineOf = (table: string): Promise<string[]> =>
  sql(`SELECT engine, sorting_key FROM system.tables WHERE name = '${table}'`);
const rowsOf = (table: string): Promise<string[]> => sql(`SELECT * FROM ${table} FINAL ORDER BY ALL`);

/** Returns the error with which an output fails to open. */
function openingError(config: object): Promise<string> {
  return openOutput(config).then(() => "opened", describeError);
}

/** Drains batches of rows that have a description into a table. */
async function drainDescribed(description: TableDescription, batches: string[][], config: object) {
  const consumer = {
    async receive() {
      const rows = batches.shift();
      if (!rows) throw endOfInput();
      return { batch: batchOf(rows.map((row) => new Message(row))), commit: async () => {} };
    },
    describe: async () => [description],
    close: async () => {},
  };
  const log = recordingLogger();
  const route = createBridge({ registry: createRegistry([plugin, fakePlugin({ rows: { consumer } })]), log }).route(
    "r",
    {
      input: { rows: {} },
      output: { clickhouse: { url, auto_create_table: true, ...config } },
      exit_on_empty: true,
      startup_timeout_ms: 60_000,
    },
  );
  await route.start();
  return { ...(await route.done), log };
}

it("creates a table for totals per window, and widens the columns outside the key", async () => {
  const table = dropAfterTest();
  const description: TableDescription = {
    columns: [
      { name: "window_start", type: { kind: "timestamp", precision: 3, utc: true }, nullable: false },
      { name: "n", type: { kind: "integer", bits: 64 }, nullable: false },
    ],
    fields: ["window_start", "country", "n", "total"],
    primaryKey: ["window_start", "country"],
    partial: true,
  };
  const row = (minute: number, country: string, n: number, total: string): string =>
    `{"window_start":"2027-01-09T00:0${minute}:00Z","country":"${country}","n":${n},"total":${total}}`;
  const batches = [
    [row(1, "DE", 3, "20.0"), row(1, "FR", 1, "7.0"), row(2, "DE", 1, "1.0")],
    [row(1, "DE", 4, "20.25")],
    [row(2, "DE", 2, "0.30000000000000004"), row(2, "FR", 1, "null"), row(3, "FR", 1, "1e21")],
  ];

  const result = await drainDescribed(description, batches, { table, key: "window_start, country" });
  expect(result, describeError(result.error)).toMatchObject({ outcome: "completed", accounting: { delivered: 7 } });
  expect(await engineOf(table)).toEqual(["ReplacingMergeTree\twindow_start, country"]);
  expect((await structure(table)).slice(0, 3)).toEqual([
    "window_start DateTime64(3, 'UTC')",
    "country String",
    "n Int64",
  ]);
  expect(await rowsOf(table)).toEqual([
    "2027-01-09 00:01:00.000\tDE\t4\t20.25",
    "2027-01-09 00:01:00.000\tFR\t1\t7",
    "2027-01-09 00:02:00.000\tDE\t2\t0.30000000000000004",
    "2027-01-09 00:02:00.000\tFR\t1\t\\N",
    "2027-01-09 00:03:00.000\tFR\t1\t1e21",
  ]);
});

it("widens a total that began as an integer, without restoring replaced rows", async () => {
  const table = dropAfterTest();
  const send = await openOutput({ table, key: "id", auto_create_table: true });
  for (const row of ['{"id":1,"v":20}', '{"id":1,"v":21}', '{"id":2,"v":0.5}', '{"id":3,"v":0.30000000000000004}'])
    expect(await send(row)).toEqual(["ok"]);
  expect(await rowsOf(table)).toEqual(["1\t21", "2\t0.5", "3\t0.30000000000000004"]);
});

it.each(["1", "0"])("keeps the last row of a key in a large batch, with optimize_on_insert=%s", async (setting) => {
  const table = dropAfterTest();
  const config = { url: `${url}?optimize_on_insert=${setting}`, table, key: "id", auto_create_table: true };
  const rows = Array.from({ length: 30_000 }, (_, n) => `{"id":${n % 3},"v":${(n * 7919) % 30_011}}`);
  await (await openOutput(config))(...rows);

  const expected = rows.slice(-3).map((row) => Object.values(JSON.parse(row) as object).join("\t"));
  expect(await rowsOf(table)).toEqual(expected);
  await sql(`OPTIMIZE TABLE ${table} FINAL`);
  expect(await rowsOf(table)).toEqual(expected);
});

it.each([false, true])(
  "returns to an earlier value although the table deduplicates inserts, async: %s",
  async (isAsync) => {
    const engine = "ReplacingMergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 100";
    const table = await createTable("id Int64, v String", engine);
    const send = await openOutput({ table, key: "id", async_insert: isAsync });
    for (const value of ["A", "B", "A"]) await send(`{"id":1,"v":"${value}"}`);
    expect(await rowsOf(table)).toEqual(["1\tA"]);
  },
);

it("rejects rows without their key, and infers no types from them", async () => {
  const table = dropAfterTest();
  const send = await openOutput({ table, key: "id", auto_create_table: true });
  expect(await send('{"v":"x"}')).toEqual([expect.stringMatching(/^permanent: .*the key field "id" is missing/)]);
  expect(await send('{"id":null,"v":"x"}', '{"id":1,"v":2}')).toEqual([
    expect.stringMatching(/^permanent: .*the key field "id" is null/),
    "ok",
  ]);
  expect(await structure(table)).toEqual(["id Int64", "v Nullable(Int64)"]);
  expect(await rowsOf(table)).toEqual(["1\t2"]);
});

it("does not let the server store the default for an empty key cell", async () => {
  const table = await createTable("id Int64, v String", "ReplacingMergeTree ORDER BY id");
  await using dir = await TempDir.create();
  await writeFile(dir.file("rows.csv"), "id,v\n0,kept\n,lost\n");
  const { drain, log } = testBridge();
  const { accounting } = await drain({
    input: { file: { path: dir.file("rows.csv"), format: "csv" } },
    output: { clickhouse: { url, table, key: "id", value_format: "mq_bridge" } },
  });
  expect(accounting).toMatchObject({ delivered: 1, deadLettered: 1 });
  expect(log.text()).toMatch(/the key field \W+id\W+ is null/);
  expect(await rowsOf(table)).toEqual(["0\tkept"]);
});

it.each([
  ["MergeTree ORDER BY (a, b)", "its engine is MergeTree"],
  ["SummingMergeTree ORDER BY (a, b)", "its engine is SummingMergeTree"],
  ["ReplacingMergeTree ORDER BY a", "it is ordered by (a)"],
  ["ReplacingMergeTree ORDER BY (a, b, v)", "it is ordered by (a, b, v)"],
  ["ReplacingMergeTree ORDER BY (a, intDiv(b, 2))", "it is ordered by (a, intDiv(b, 2))"],
  ["ReplacingMergeTree PARTITION BY v ORDER BY (a, b)", 'it is partitioned by the column "v"'],
  ["ReplacingMergeTree(at) ORDER BY (a, b)", 'it keeps the row with the greatest "at", which the rows lack'],
])("does not open a table with the engine %s", async (engine, cause) => {
  const table = await createTable("a Int64, b Int64, v UInt64, at DateTime MATERIALIZED now()", engine);
  for (const auto_create_table of [true, false])
    expect(await openingError({ table, key: "a,b", auto_create_table })).toContain(
      `does not replace rows by the key (a, b), because ${cause}`,
    );
});

it("writes to a table that is ordered and partitioned by the key's columns", async () => {
  const table = await createTable(
    "`a b` Int64, c Int64, v Int64",
    "ReplacingMergeTree PARTITION BY c % 2 ORDER BY (c, `a b`)",
  );
  await (await openOutput({ table, key: "a b,c" }))('{"a b":1,"c":1,"v":2}', '{"a b":1,"c":1,"v":1}');
  expect(await rowsOf(table)).toEqual(["1\t1\t1"]);
});

it("needs the version column of a table in the rows", async () => {
  const table = await createTable("id Int64, `my version` UInt64", "ReplacingMergeTree(`my version`) ORDER BY id");
  const send = await openOutput({ table, key: "id" });
  expect(await send('{"id":1}')).toEqual([
    expect.stringMatching(/^config: .*greatest "my version", which the rows lack/),
  ]);

  expect(await send('{"id":1,"my version":2}', '{"id":1,"my version":1}')).toEqual(["ok", "ok"]);
  expect(await send('{"id":2}')).toEqual([
    expect.stringMatching(/^permanent: .*version field "my version" is missing/),
  ]);
  expect(await rowsOf(table)).toEqual(["1\t2"]);
  expect(await openingError({ table, key: "id", columns: { id: "${payload:id}" } })).toContain("which the rows lack");
});

it("checks each table of a template", async () => {
  const [created, plain] = [dropAfterTest(), await createTable("t String, id Int64")];
  const send = await openOutput({ table: "t${payload:t}", key: "id", auto_create_table: true });
  const rowFor = (table: string): string => `{"t":"${table.slice(1)}","id":1}`;
  expect(await send(rowFor(created), rowFor(created))).toEqual(["ok", "ok"]);
  expect(await rowsOf(created)).toHaveLength(1);
  expect(await send(rowFor(plain))).toEqual([expect.stringMatching(/^config: .*its engine is MergeTree/)]);
});

it("replaces rows that columns fills", async () => {
  const table = await createTable("id Int64, v String", "ReplacingMergeTree ORDER BY id");
  const send = await openOutput({ table, key: "id", columns: { id: "${payload:order.id}", v: "${payload:v}" } });
  expect(await send('{"order":{"id":0},"v":"a"}', '{"order":{"id":0},"v":"b"}', '{"v":"c"}')).toEqual([
    "ok",
    "ok",
    expect.stringContaining('the key field "id" is missing'),
  ]);
  expect(await rowsOf(table)).toEqual(["0\tb"]);
});

it("prefers the key to those of a ClickHouse source, also in a load", async () => {
  const source = await createTable("id Int64, site Nullable(String)", "MergeTree PARTITION BY id ORDER BY id");
  await sql(`INSERT INTO ${source} VALUES (1, 'a'), (2, 'a'), (3, 'b')`);
  const table = dropAfterTest();
  for (let run = 0; run < 2; run++) {
    const { outcome, error } = await testBridge().drain({
      input: { clickhouse: { url, table: source } },
      output: { clickhouse: { url, table, key: "site", auto_create_table: true, load_mode: "replace" } },
    });
    expect(outcome, describeError(error)).toBe("completed");
  }
  expect(await engineOf(table)).toEqual(["ReplacingMergeTree\tsite"]);
  expect(await sql(`SELECT site FROM ${table} FINAL ORDER BY site`)).toEqual(["a", "b"]);
});

it("warns if rows of the source can share the key", async () => {
  const description: TableDescription = { columns: [], fields: ["id", "site"], primaryKey: ["id"], partial: true };
  const { log } = await drainDescribed(description, [['{"id":1,"site":"a"}']], { table: dropAfterTest(), key: "site" });
  expect(log.at("warn")).toEqual([expect.stringContaining("key (site) is not known to be unique")]);
});

it("applies change events only by their own key", async () => {
  const event = (operation: string, id: number): Message =>
    new Message(`{"id":${id},"v":"a"}`, {
      [CHANGE_METADATA.operation]: operation,
      [CHANGE_METADATA.key]: `{"id":${id}}`,
    });
  const config = { table: dropAfterTest(), auto_create_table: true, apply_changes: true };
  expect(await (await openOutput({ ...config, key: "v" }))(event("insert", 1))).toEqual([
    expect.stringMatching(/^config: .*key differs from the key \(id\) of the change events/),
  ]);

  await (await openOutput({ ...config, key: "id" }))(event("insert", 1), event("insert", 2));
  await (await openOutput({ ...config, key: "id" }))(event("delete", 1));
  expect(await sql(`SELECT id FROM ${config.table} FINAL`)).toEqual(["2"]);
  expect(await openingError({ table: config.table, key: "id" })).toContain('greatest "_version", which the rows lack');
});

it("lets a cursor repeat rows, because they replace themselves", async () => {
  const source = await createTable("id Int64, at Nullable(Int64)");
  await sql(`INSERT INTO ${source} VALUES (1, 1), (2, NULL)`);
  await using dir = await TempDir.create();
  const position = { cursor_id: "c", checkpoint_store: `file://${dir.file("cursors.json")}` };
  const table = dropAfterTest();
  const { outcome, error } = await testBridge().drain({
    input: { clickhouse: { url, table: source, cursor_column: "at", cursor_nulls: "auto", ...position } },
    output: { clickhouse: { url, table, key: "id", auto_create_table: true } },
  });
  expect(outcome, describeError(error)).toBe("completed");
  expect(await rowsOf(table)).toEqual(["1\t1", "2\t\\N"]);
});

it.each([
  [{}, false],
  [{ key: "window_start,country" }, { key: ["payload:window_start", "payload:country"], values: ["payload"] }],
  [
    { key: "id", table: "t_${metadata:tenant}", columns: { id: "${payload:order.id}", v: "${metadata:v}", s: "x" } },
    { key: ["payload:order", "metadata:tenant"], values: ["payload:order", "metadata:v"] },
  ],
])("declares what a repeated write does with %j", (config, idempotent) => {
  const capabilities = sink.capabilities(schema.parse({ url, table: "t", ...config }), fakeContext() as never);
  expect(capabilities.idempotent).toEqual(idempotent);
});

it.each([
  [{ key: " , " }, "key names no column"],
  [{ key: "id", columns: { v: "${payload:v}" } }, 'columns omits the key column "id"'],
  [{ key: "id", async_insert: true, wait_for_async_insert: false }, "can be stored out of order"],
  [{ key: "id", lookup_query: "SELECT 1" }, "key cannot be combined with lookup_query"],
])("rejects the options %j", async (config, message) => {
  expect(await openingError({ table: "t", ...config })).toContain(message);
});

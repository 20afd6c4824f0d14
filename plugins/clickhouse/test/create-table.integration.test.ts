import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, type ColumnType, endOfInput, Message, type TableDescription } from "@mqb/sdk";
import { fakePlugin, recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { sql, testBridge, uniqueName, URL_MAIN as url } from "./servers.ts";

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
  [{ kind: "decimal" }, '"1.50"', "Nullable(String)", "1.50"],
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
  const table = uniqueName();
  onTestFinished(async () => void (await sql(`DROP TABLE IF EXISTS ${table} SYNC`)));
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
    "integer boolean float decimal string binary date timestamp json json",
  );
});

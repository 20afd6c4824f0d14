import type { ColumnType, TableDescription } from "@mqb/sdk/tables";
import { expect, it } from "vitest";
import { MergedDescription } from "../src/read/merge-descriptions.ts";
import { Partitions } from "../src/read/partitions.ts";

const table = (type: ColumnType): TableDescription => ({
  columns: [{ name: "c", type, nullable: false }],
  primaryKey: [],
});

function merge(...tables: TableDescription[]): TableDescription | undefined {
  const merged = new MergedDescription();
  for (const [index, one] of tables.entries()) merged.add(`file${index}`, one);
  return merged.value;
}

it.each<[ColumnType, ColumnType, ColumnType | undefined]>([
  [
    { kind: "integer", bits: 32, unsigned: true },
    { kind: "integer", bits: 8 },
    { kind: "integer", bits: 64 },
  ],
  [
    { kind: "integer", bits: 64, unsigned: true },
    { kind: "integer", bits: 8 },
    { kind: "decimal", precision: 20, scale: 0 },
  ],
  [
    { kind: "integer", bits: 32 },
    { kind: "float", bits: 32 },
    { kind: "float", bits: 64 },
  ],
  [{ kind: "integer", bits: 64 }, { kind: "float", bits: 64 }, undefined],
  [{ kind: "decimal", precision: 38, scale: 0 }, { kind: "decimal", precision: 5, scale: 2 }, { kind: "decimal" }],
  [
    { kind: "timestamp", precision: 3, utc: true },
    { kind: "timestamp", precision: 6, utc: true },
    { kind: "timestamp", precision: 6, utc: true },
  ],
  [{ kind: "timestamp", precision: 3, utc: true }, { kind: "timestamp", precision: 3, utc: false }, { kind: "string" }],
  [{ kind: "boolean" }, { kind: "string" }, undefined],
])("merges %j and %j", (a, b, expected) => {
  expect(merge(table(a), table(b))?.columns[0]?.type).toEqual(expected);
  expect(merge(table(b), table(a))?.columns[0]?.type).toEqual(expected);
});

it("claims no type for a field that a CSV or JSON file may have too", () => {
  const typed = table({ kind: "date" });
  const csv = { columns: [], fields: ["c"], primaryKey: [], untyped: true };
  const json = { columns: [], primaryKey: [], partial: true };
  for (const tables of [
    [typed, csv],
    [csv, typed],
    [typed, json],
    [json, typed],
  ])
    expect(merge(...tables)?.columns ?? []).toEqual([]);
});

it("rejects a column that is binary in only some files", () => {
  expect(() => merge(table({ kind: "binary" }), table({ kind: "string" }))).toThrow(/file1.*column c.*file0/);
});

it.each([
  ["-9223372036854775808", "integer"],
  ["9223372036854775808", "string"],
  ["-0", "string"],
  ["+1", "string"],
  ["", "string"],
  ["2024-02-29", "date"],
  ["2023-02-29", "string"],
  ["2023-13-01", "string"],
  ["2023-1-1", "string"],
  ["0000-01-01", "string"],
])("the partition value %j has the type %s", (value, kind) => {
  const partitions = new Partitions();
  partitions.add([`a=${value}`, "a=__HIVE_DEFAULT_PARTITION__"]);
  expect(partitions.columns[0]!.type.kind).toBe(kind);
});

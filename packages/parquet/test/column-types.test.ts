import type { ColumnType } from "@mqb/sdk/tables";
import { expect, it } from "vitest";
import { ParquetReader } from "../src/index.ts";
import { encode } from "./helpers.ts";

async function roundTrip(type: ColumnType, json: string): Promise<[ColumnType, string]> {
  const { file } = await encode([`{"v":${json}}`, '{"v":null}'], undefined, new Map([["v", type]]));
  const reader = await ParquetReader.open({
    name: "test",
    size: file.length,
    read: async (start, end) => file.subarray(start, end),
  });
  return [reader.description.columns[0]!.type, (await reader.read(0, 1))!.at(0).text().slice('{"v":'.length, -1)];
}

const STRING = { kind: "string" } as const;

it.each<[type: ColumnType, written: string, read?: string, storedAs?: ColumnType]>([
  [{ kind: "boolean" }, '"\\u0001"', "true"],
  [{ kind: "integer", bits: 8 }, '"-128"', "-128"],
  [{ kind: "integer", bits: 32, unsigned: true }, "4294967295"],
  [{ kind: "integer", bits: 64, unsigned: true }, "18446744073709551615"],
  [{ kind: "float", bits: 32 }, "0.10000000149011612", "0.1"],
  [{ kind: "float", bits: 64 }, '"-Infinity"'],
  [{ kind: "decimal", precision: 10, scale: 2 }, '"-0.50"', "-0.50"],
  [{ kind: "decimal" }, '"1.125"', "1.125", { kind: "decimal", precision: 38, scale: 3 }],
  [{ kind: "decimal", precision: 2, scale: -3 }, '"12000"', "12000", { kind: "decimal", precision: 38, scale: 0 }],
  [{ kind: "binary" }, '"\\\\x00ff"', '"00ff"'],
  [{ kind: "uuid" }, '"0190b7c4-1111-7222-8333-444455556666"'],
  [{ kind: "date" }, '"0001-01-01"'],
  [{ kind: "date" }, '"0044-03-15 BC"', '"-0043-03-15"'],
  [{ kind: "time", precision: 6 }, '"06:07:08.500"'],
  [{ kind: "timestamp", precision: 6, utc: true }, '"1970-01-01 01:59:59.999999+02"', '"1969-12-31T23:59:59.999999Z"'],
  [{ kind: "timestamp", precision: 9, utc: false }, '"2031-04-05T06:07:08.123456789"'],
  [{ kind: "json" }, '{"a":1.10}'],
  [{ kind: "array", element: { kind: "date" } }, '["2031-04-05",null]'],
  // A value that does not fit changes the column's type, never the value.
  [{ kind: "date" }, '"2031-02-30"', '"2031-02-30"', STRING],
  [{ kind: "timestamp", precision: 6, utc: true }, '"infinity"', '"infinity"', STRING],
  [{ kind: "decimal", precision: 10, scale: 2 }, '"1.125"', '"1.125"', STRING],
  [{ kind: "integer", bits: 8 }, "128", "128", { kind: "integer", bits: 64 }],
])("%j stores %s", async (type, written, read = written, storedAs = type) => {
  expect(await roundTrip(type, written)).toEqual([storedAs, read]);
});

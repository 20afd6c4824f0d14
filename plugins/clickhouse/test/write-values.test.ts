import { describeError } from "@mqb/sdk";
import { type ColumnDescription, type ColumnType, parseRowObject } from "@mqb/sdk/tables";
import { expect, it } from "vitest";
import { writeRow } from "../src/row.ts";
import { rowConverter } from "../src/write-values.ts";

const DOUBLE: ColumnType = { kind: "float", bits: 64 };
const BITS = { type: { kind: "string" }, native: { system: "postgres", type: "bit(4)" } } as const;

it.each<[Pick<ColumnDescription, "type" | "native">, string, string, string | RegExp]>([
  [{ type: DOUBLE }, "0.1", "Float32", "0.1"],
  [{ type: DOUBLE }, '"NaN"', "Float32", '"NaN"'],
  [{ type: DOUBLE }, "0.123456789012", "Float32", /more digits/],
  [{ type: { kind: "decimal" } }, '"0.12345678901234567"', "Float64", /more digits/],
  [{ type: { kind: "decimal" } }, '"-1.50"', "Float64", '"-1.50"'],
  [{ type: { kind: "string" } }, '"ab"', "FixedString(4)", /padded/],
  [BITS, '"1010"', "Int64", "10"],
  [BITS, '"1010"', "String", '"1010"'],
  [{ type: { kind: "binary", latin1: true } }, '"\\u0001\\u0010"', "UInt16", "272"],
  [{ type: { kind: "binary" } }, '"10"', "UInt16", /it is binary/],
  [{ type: { kind: "binary" } }, '"ff22"', "FixedString(2)", '"\xff\\""'],
  [{ type: { kind: "binary" } }, '"ff"', "FixedString(2)", /it has 1 bytes/],
  [{ type: { kind: "json" } }, '"1"', "String", '"\\"1\\""'],
  [{ type: { kind: "json", serialized: true } }, '"[1]"', "Array(UInt8)", "[1]"],
  [{ type: { kind: "string" } }, '"+49"', "Int32", /plus sign/],
])("converts %j %s for %s", (described, json, type, expected) => {
  const column = { name: "v", type, nullable: false, validate: () => undefined };
  const table = {
    name: "t",
    columns: new Map([["v", column]]),
    skipsUnknownFields: false,
    isLenient: false,
    settings: {},
    timezone: "UTC",
  };
  const source = { columns: [{ name: "v", nullable: false, ...described }], primaryKey: [] };
  let result: string;
  try {
    result = writeRow(rowConverter(source, table, undefined, "t")(parseRowObject(`{"v":${json}}`)!)).toString("latin1");
  } catch (error) {
    result = describeError(error);
  }
  expect(result).toEqual(typeof expected === "string" ? `{"v":${expected}}` : expect.stringMatching(expected));
});

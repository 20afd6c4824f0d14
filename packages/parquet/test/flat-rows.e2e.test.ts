import { writeJson } from "@mqb/json";
import type { StringRule } from "@mqb/sdk/tables";
import { describe, expect, it } from "vitest";
import type { ScalarType } from "../src/field-type.ts";
import {
  formatFields,
  loadParquetWriter,
  parseDeclaration,
  parseRow,
  RowSchema,
  splitLines,
  toLines,
} from "../src/index.ts";
import { leafOf } from "../src/leaf.ts";
import { decode } from "./helpers.ts";

const LITERALS = [
  "0",
  "-0",
  "-7",
  "300",
  "1.0",
  "10.4",
  "1e3",
  "2.5e-05",
  "0.30000000000000004",
  "9007199254740993",
  "18446744073709551616",
  "0.12345678901234567891",
  "1e400",
  "true",
];
const STRINGS = [
  ...LITERALS,
  ...["", "007", ".5", "5.", "12E3", "TRUE", "é", "\\ud800", "\\u0031", "03:04:05"],
  ...["2024-02-29", "2023-02-29", "1900-03-01", "2000-03-01", "2024-13-01", "1000-01-01", "9999-12-31"],
  ...["", "Z", "+00", ".5Z", ".Z", ".123456", ".1234567Z", "+02:00"].map((end) => `1969-12-31T23:59:59${end}`),
  ...["2024-01-02 24:00:00", "9999-01-02T03:04:05.000001Z", "2024-01-02T03:04"],
];
const VALUES = [...LITERALS, ...STRINGS.map((text) => `"${text}"`), "null", "[]", "[1]", '{"a":""}'];
const begin = await loadParquetWriter(undefined);

/** Returns the types and the rows that are read back. In a folder, the first row fixes the types. */
async function write(payloads: readonly string[], rule: StringRule, isFolder: boolean, usesFinder: boolean) {
  const schema = new RowSchema(undefined, isFolder ? { stored: new Map(), onRescue() {} } : undefined);
  const origin = { type: undefined, rule, columns: new Map(), omitted: [] };
  const rows: Uint8Array[] = [];
  for (const batch of splitLines(toLines(payloads.map((payload) => Buffer.from(payload))), Infinity)) {
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      const isFlat = usesFinder && schema.addFlat(batch, index, origin);
      rows.push(isFlat ? payload : writeJson(schema.add(parseRow(payload), origin)));
      if (isFolder && index === 0) schema.fix();
    }
  }
  const columns = schema.fix(!isFolder);
  const file = begin(columns);
  return [formatFields(columns), await decode(Buffer.concat([file.write(toLines(rows)), file.finish()]))];
}

describe.each(["cells", "times"] as const)("with the string rule %s", (rule) => {
  it.each(VALUES)("%s and any other value are written alike with and without parsing", async (first) => {
    for (const isFolder of [false, true]) {
      for (const second of VALUES) {
        const rows = [first, first, second, first].map((value) => `{"v":${value}}`);
        expect(await write(rows, rule, isFolder, true), rows.join()).toEqual(await write(rows, rule, isFolder, false));
      }
    }
  });
});

it.each(['{"a": 1, "b": 2}', '{"a":1,"":2}', '{ "\\u0061" : 1,"c":2}', '{"b":1,"a":2}\n'])(
  "finds every key of %j",
  async (row) => {
    const rows = ['{"a":1,"b":2}', row, row, row];
    expect(await write(rows, "times", false, true)).toEqual(await write(rows, "times", false, false));
  },
);

it.each(["boolean", "uint8", "int64", "double", "date", "timestamp(3)", "timestamp", "local_timestamp(9)"])(
  "the plain reader of %s agrees with its converter",
  (name) => {
    const { read, convert } = leafOf(parseDeclaration({ v: name }).get("v") as ScalarType);
    const readPlain = (text: string) => read?.(Buffer.from(`"${text}"`), 1, Buffer.byteLength(text) + 1);
    const plain = STRINGS.filter((text) => readPlain(text) !== undefined);
    expect(plain).not.toEqual([]);
    expect(plain.map(readPlain)).toEqual(plain.map(convert));
  },
);

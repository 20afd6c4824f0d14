import { expect, it, vi } from "vitest";
import type { ScalarType } from "../src/field-type.ts";
import { formatFields, parseDeclaration, RowSchema } from "../src/index.ts";
import { leafOf } from "../src/leaf.ts";
import { Scalar } from "../src/scalar.ts";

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

const TYPES = ["boolean", "uint8", "int64", "double", "date", "timestamp(3)", "timestamp", "local_timestamp(9)"];

function scalarType(name: string): ScalarType {
  return parseDeclaration({ v: name }).get("v") as ScalarType;
}

/** Returns the types and the rows to write for each pair of values. In a folder, the first row fixes the types. */
function inferPairs(rule: "cells" | "times", isFolder: boolean): string[] {
  const origin = { type: undefined, rule, columns: new Map(), omitted: [] };
  return VALUES.flatMap((first) =>
    VALUES.map((second) => {
      const schema = new RowSchema(undefined, isFolder ? { stored: new Map(), onRescue() {} } : undefined);
      const rows = [first, first, second, first].map((value, index) => {
        const row = schema.add(Buffer.from(`{"v":${value}}`), origin);
        if (isFolder && index === 0) schema.fix();
        return Buffer.from(row).toString();
      });
      return `${rows.join()} ${formatFields(schema.fix(!isFolder))}`;
    }),
  );
}

it.each([
  ["cells", false],
  ["cells", true],
  ["times", false],
  ["times", true],
] as const)("infers the same types if every value is decoded, with the rule %s (folder: %s)", (rule, isFolder) => {
  const plain = inferPairs(rule, isFolder);
  const fitsPlainly = vi.spyOn(Scalar.prototype, "fitsPlainly").mockReturnValue(false);
  try {
    expect(inferPairs(rule, isFolder)).toEqual(plain);
  } finally {
    fitsPlainly.mockRestore();
  }
});

it.each(TYPES)("the plain reader of %s agrees with its converter", (name) => {
  const { read, convert } = leafOf(scalarType(name));
  const readPlain = (text: string) => read?.(Buffer.from(`"${text}"`), 1, Buffer.byteLength(text) + 1);
  const plain = STRINGS.filter((text) => readPlain(text) !== undefined);
  expect(plain).not.toEqual([]);
  // An INT64 is a number or a bigint.
  expect(plain.map(readPlain).map(String)).toEqual(plain.map(convert).map(String));
});

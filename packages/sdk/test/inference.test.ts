import { JsonNumber, parseJson, writeJson } from "@mqb/json";
import { fakeContext } from "@mqb/testkit";
import { expect, it } from "vitest";
import { batchOf, Message } from "../src/index.ts";
import {
  type ColumnType,
  INFERRED_TYPES,
  InferredType,
  readPrefix,
  toInferredValue,
  valueFitsInferred,
} from "../src/tables.ts";
import { shortenName } from "../src/unstable.ts";

const { BOOLEAN, DATE, DOUBLE, INSTANT, INTEGER, JSON_VALUE, LOCAL_TIME, STRING, TIME } = INFERRED_TYPES;
const decimal = (precision: number, scale: number): ColumnType => ({ kind: "decimal", precision, scale });

it.each<[string, ColumnType]>([
  ["1|-2||9223372036854775807", INTEGER],
  ["1|9223372036854775808", decimal(38, 0)],
  ["9.5|.097|-.5|5.|-0.0", decimal(15, 3)],
  ["9.5|2.5e-05|1E3", decimal(15, 6)],
  ["9.5|10.50|9.10", decimal(15, 2)],
  ["0.30000000000000004|7", DOUBLE],
  ["1e-300|6.02e+23", DOUBLE],
  ["0.5|9007199254740993", decimal(38, 1)],
  ["0.10000000000000001", decimal(38, 17)],
  ["1.5|1e+400", STRING],
  ["12345|01234", STRING],
  ["1|+4930123", STRING],
  ["1234|12E3", STRING],
  ["3|3.9|3.10|3.11", STRING],
  ["1|-", STRING],
  ["1|.", STRING],
  ["1|1.2.3", STRING],
  ["TRUE|False|true|", BOOLEAN],
  ["true|1", STRING],
  ["2032-02-29", DATE],
  ["2031-02-29", STRING],
  ["06:07:08|23:59:59.5", TIME],
  ["12:30", STRING],
  ["2031-04-05 06:07|2031-04-05T06:07:08.123456000", LOCAL_TIME],
  ["2031-04-05T06:07:08Z|2031-04-05 06:07:08-03:30", INSTANT],
  ["2031-04-05T06:07:08Z|2031-04-05T06:07:08", STRING],
  ["2031-04-05T06:07:08.123456789Z", STRING],
  ["|", STRING],
])("infers the cells %s in any order", (text, expected) => {
  const cells = text.split("|");
  for (const ordered of [cells, cells.toReversed()]) {
    const inferred = new InferredType("cells");
    for (const cell of ordered) inferred.addValue(cell);
    expect(inferred.type).toEqual(expected);
  }
  expect(cells.filter((cell) => !valueFitsInferred(expected, "cells", cell))).toEqual([]);
});

it.each([
  ['"2031-04-05" null', "times", DATE],
  ['"2031-04-05" ""', "times", STRING],
  ['"2031-04-05"', "text", STRING],
  ['"1" "2"', "times", STRING],
  ['1 "a"', "times", STRING],
  ['"a" [1] 2', "times", JSON_VALUE],
] as const)("infers the JSON values %s by the rule %s", (text, rule, expected) => {
  const inferred = new InferredType(rule);
  for (const json of text.split(" ")) inferred.addValue(parseJson(Buffer.from(json)));
  expect(inferred.type).toEqual(expected);
});

it.each<[string, ColumnType, string]>([
  ["-.5", decimal(15, 1), "-0.5"],
  ["2.5e-05", decimal(15, 6), "0.000025"],
  ["0.12E+4", decimal(15, 1), "1200"],
  ["5.e300", DOUBLE, "5e300"],
  ["True", BOOLEAN, "true"],
  ["", DATE, "null"],
  ["", STRING, '""'],
  ["2031-01-01T01:00+0200", INSTANT, '"2030-12-31T23:00:00Z"'],
])("converts the cell %s", (cell, type, json) => {
  expect(writeJson(toInferredValue(type, cell)).toString()).toBe(json);
});

it("never widens a long decimal to a double", () => {
  const inferred = InferredType.of(decimal(38, 20), "times");
  inferred.addValue(new JsonNumber("1e20"));
  expect(inferred.type).toEqual(decimal(65, 20));
});

it("cuts the prefix inside a large batch", async () => {
  const batch = batchOf(Array.from({ length: 10_001 }, () => new Message("{}")));
  expect(await readPrefix(fakeContext(), batch)).toHaveLength(10_000);
});

it("shortens names between characters, and keeps them distinct", () => {
  const [first, second] = ["a", "b"].map((end) => shortenName(`x${"ü".repeat(40)}${end}`, 63));
  expect(first).toMatch(/^xü{26}_[0-9a-f]{8}$/);
  expect(second).not.toBe(first);
});

import { JsonNumber } from "@mqb/json";
import { expect, it } from "vitest";
import {
  compileConverter,
  InvalidValue,
  readBoolean,
  readBytes,
  readDate,
  readDecimal,
  readFloat,
  readInteger,
  readJson,
  readTimestamp,
  toRfc3339,
} from "../src/tables.ts";

it.each([
  ["2024-01-02 03:04:05+00", "2024-01-02T03:04:05Z"],
  ["2024-01-02 03:04:00", "2024-01-02T03:04:00Z"],
  ["2024-01-02T00:04:10.250+01:30", "2024-01-01T22:34:10.25Z"],
  ["1969-12-31 23:59:59.123456789Z", "1969-12-31T23:59:59.123456789Z"],
  ["0044-03-15 12:00:00+00 BC", "-0043-03-15T12:00:00Z"],
])("formats %s as RFC 3339", (text, expected) => {
  expect(toRfc3339(text)).toBe(expected);
});

it("reads every form of a value exactly", () => {
  expect([new JsonNumber("1"), "\u0000", true].map(readBoolean)).toEqual([true, false, true]);
  expect(readInteger("18446744073709551615")).toBe(2n ** 64n - 1n);
  expect(["1.50", new JsonNumber("1e3")].map((value) => readDecimal(value).toString())).toEqual(["1.50", "1000"]);
  expect([readBytes("\\x00FF"), readBytes("00", { kind: "binary", latin1: true })]).toEqual([
    Buffer.of(0, 255),
    Buffer.from("00"),
  ]);
  expect([true, false].map((serialized) => readJson("[]", { kind: "json", serialized }))).toEqual([[], "[]"]);
  const convert = compileConverter({ kind: "array", element: { kind: "boolean" } }, () => readBoolean);
  expect(convert([["1", null], ["0"]])).toEqual([[true, null], [false]]);
});

it.each([
  () => readTimestamp("2024-01-02 03:04:05.0001", 3),
  () => readTimestamp("2024-01-02 25:00:00", 3),
  () => readTimestamp("2024-01-02 03:61:00", 3),
  () => readDate("2023-02-29"),
  () => readDate("0000-00-00"),
  () => readBoolean(new JsonNumber("2")),
  () => readInteger(new JsonNumber("1.5")),
  () => readFloat("1e999"),
  () => readDecimal("NaN"),
  () => readDecimal("1e999999999"),
  () => readBytes("abc"),
])("rejects instead of changing a value: %s", (read) => {
  expect(read).toThrow(InvalidValue);
});

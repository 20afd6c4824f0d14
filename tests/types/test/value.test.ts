import { expect, it } from "vitest";
import { isSame, parse, type ScalarKind } from "../src/value.ts";

type Case = [from: ScalarKind | "json", value: string, to: ScalarKind | "json", same: string, other: string];

it.each<Case>([
  ["bits", "10000", "number", "16", "10"],
  ["bytes", "6162", "text", "ab", "6162"],
  ["number", "10", "bytes", "3130", "10"],
  ["number", "1.50", "float64", "1.5", "1.5000000000000002"],
  ["number", "9007199254740993", "text", "9007199254740993.0", "9007199254740992"],
  ["float32", "0.1", "float64", "0.10000000149011612", "0.100000001"],
  ["text", "a ", "string", "a ", "a"],
  ["char", "a  ", "text", "a", " a"],
  ["timestamp", "2024-01-02 03:04:05.5+02", "text", "2024-01-02T01:04:05.500Z", "2024-01-02 03:04:05.5"],
  ["timestamp", "0044-03-15 BC", "timestamp", "-000043-03-15T00:00:00Z", "0044-03-15"],
  ["time", "03:04:05.10", "time", "03:04:05.1", "03:04:05"],
  ["json", '{"a":"1"}', "text", '{ "a": "1" }', '{"a":1}'],
])("%s %s as %s is %s, but not %s", (from, value, to, same, other) => {
  expect([same, other].map((text) => isSame(parse(from, value), parse(to, text)))).toEqual([true, false]);
});

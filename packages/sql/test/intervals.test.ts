import { expect, it } from "vitest";
import { intervalOf } from "../src/sink/intervals.ts";

it.each([
  ["0", "microseconds", "00:00:00"],
  ["-0", "seconds", "00:00:00"],
  ["10", "seconds", "00:00:10"],
  ["-1.500", "milliseconds", "-00:00:00.0015"],
  ["86400.0", "seconds", "1 day"],
  ["-90000000001", "microseconds", "-1 days -01:00:00.000001"],
  ["9223372036854775807", "microseconds", "106751991 days 04:00:54.775807"],
  ["3 days", "seconds", undefined],
] as const)("converts %s %s to an interval", (text, unit, expected) => {
  expect(intervalOf(text, unit, "c")).toBe(expected);
});

it.each(["1.5", "1e3"])("rejects %s microseconds, which PostgreSQL would read as seconds", (text) => {
  expect(() => intervalOf(text, "microseconds", "c")).toThrow("column c");
});

import { describe, expect, it } from "vitest";
import type { Dialect } from "../src/contract/dialect.ts";
import type { Coercion, ColumnInfo } from "../src/contract/table.ts";
import { kindAt } from "../src/sink/rows/members.ts";
import { conversionsOf, convertValue } from "../src/sink/values/unstorable.ts";
import { adaptValue, type ValueContext } from "../src/sink/values/values.ts";
import { isDaysOld } from "../src/source/overlap.ts";
import { cursorUnitOf } from "../src/source/unix-time.ts";

const DATE: Coercion = { type: "date" };
const TIMESTAMP: Coercion = { type: "time", scale: 6, dropsZone: true, dropsDate: false };
const TIME: Coercion = { ...TIMESTAMP, dropsDate: true };
const CONTEXT: ValueContext = {
  jsonStrings: () => undefined,
  decodesHex: false,
  isLenient: false,
  report() {},
  rounded() {
    throw new Error("rounded");
  },
};

/** Returns the string that the server receives. */
function written(coercion: Coercion, text: string): unknown {
  const bytes = Buffer.from(JSON.stringify(text));
  const field = adaptValue({ name: "at", coercion } as ColumnInfo, kindAt(bytes, 0), bytes, 0, bytes.length, CONTEXT);
  return JSON.parse(String(field?.bytes ?? bytes));
}

describe("a column without a zone", () => {
  it.each([
    ["2026-01-02 10:00:00", TIMESTAMP, "2026-01-02 10:00:00"],
    ["2026-01-02T00:30:00.123456+01:00", TIMESTAMP, "2026-01-01 23:30:00.123456"],
    ["2026-01-02 10:00+00", TIMESTAMP, "2026-01-02 10:00:00"],
    ["1890-01-02 10:00:00+00:53:28", TIMESTAMP, "1890-01-02 09:06:32"],
    ["2026-1-2 9:00:00,5 -05", TIMESTAMP, "2026-01-02 14:00:00.5"],
    ["20260102T100000+0200", TIMESTAMP, "2026-01-02 08:00:00"],
    ["0000-01-02T10:00:00Z", TIMESTAMP, "0000-01-02 10:00:00"],
    ["0001-01-02 10:00:00+00 BC", TIMESTAMP, "0001-01-02 10:00:00+00 BC"],
    ["10000-01-02 10:00:00+00", TIMESTAMP, "10000-01-02 10:00:00+00"],
    ["2026-01-02T00:00:00.000Z", DATE, "2026-01-02"],
    ["2026-01-02 00:00:00 +0000 UTC", DATE, "2026-01-02"],
    ["0000-00-00 00:00:00", DATE, "0000-00-00"],
    ["0044-03-15 00:00:00 BC", DATE, "0044-03-15 BC"],
  ])("stores %s", (text, coercion, expected) => {
    expect(written(coercion, text)).toBe(expected);
  });

  it.each([
    ["2026-02-30T10:00:00+02:00", TIMESTAMP, "it has a time zone"],
    ["2026-01-02T10:00:00+24:00", TIMESTAMP, "it has a time zone"],
    ["2026-01-02 10:00:00 PST", TIMESTAMP, "it has a time zone"],
    ["2026-01-02 10:00:00,1234567Z", TIMESTAMP, "rounded"],
    ["20260102T100000.1234567Z", TIMESTAMP, "rounded"],
    ["2026-01-02 00:00:00.001", DATE, "it has a time of day"],
    ["2026-01-02 10:00:00 PST", DATE, "it has a time of day"],
    ["2026-1-2 9:00", DATE, "it has a time of day"],
    ["20260102T100000", DATE, "it has a time of day"],
    ["2026-1-2 9:00Z", TIME, "it has a date"],
    ["20260102T100000Z", TIME, "it has a date"],
  ])("does not silently drop a part of %s", (text, coercion, reason) => {
    expect(() => written(coercion, text)).toThrow(reason);
  });
});

it.each([
  ["timestamp", "2024-02-31 10:00:00", "2024-02-29 10:00:00"],
  ["timestamp", "2026-00-00", "2026-01-01"],
  ["timestamp", "2026-01-31", "2026-01-31"],
  ["timestamp", "0001-01-01 00:00:00 +0000 UTC", "1970-01-01 00:00:01"],
  ["timestamp", "2026-01-02 BC", "1970-01-01 00:00:01"],
  ["timestamp", "10000-01-01 00:00:00+00", "2038-01-19 03:14:07"],
  ["time", "-1:00", "00:00:00"],
  ["time", "24:00:00", "24:00:00"],
  ["time", "24:00:00.000001", "24:00:00"],
  ["time", "838:59:59", "24:00:00"],
  ["time", "noon", "noon"],
])("clamps the %s %s to %s", (kind, text, expected) => {
  const dialect: Pick<Dialect, "dateRange"> = { dateRange: () => ["1970-01-01 00:00:01", "2038-01-19 03:14:07"] };
  const conversions = conversionsOf({ invalid_dates: "clamp", invalid_times: "clamp" }, dialect as Dialect);
  const conversion = conversions?.({ name: "at", neutral: { kind } } as ColumnInfo);
  expect(conversion && convertValue(conversion, text, true)).toBe(expected);
});

describe("a cursor column", () => {
  const now = Date.UTC(2026, 0, 10);

  it.each([
    ["1767312000", "s"],
    ["1767312000123", "ms"],
    ["1767312000123456", "us"],
    ["1767312000123456789", "ns"],
    ["999999999", undefined],
    ["17673120001", undefined],
  ])("whose greatest value is %s has the unit %s", (greatest, unit) => {
    expect(cursorUnitOf(greatest, now, false)).toBe(unit);
  });

  it.each([
    ["2026-01-02 10:00:00 +0000 UTC", {}, true],
    ["2026-01-09 10:00:00+00", {}, false],
    ["infinity", {}, false],
    ["1767312000123456", { unit: "us" }, true],
    [String(now), { unit: "ms" }, false],
  ] as const)("at %s is recognized as idle or not", (value, column, expected) => {
    expect(isDaysOld(value, column, now)).toBe(expected);
  });
});

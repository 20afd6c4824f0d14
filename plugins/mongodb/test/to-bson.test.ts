import { parseJson } from "@mqb/json";
import type { ColumnType } from "@mqb/sdk/tables";
import { BSON } from "mongodb";
import { expect, it } from "vitest";
import { ColumnConverter } from "../src/columns.ts";
import type { Config } from "../src/config.ts";
import { parseFilter } from "../src/query.ts";
import { toBson } from "../src/to-bson.ts";

const convert = (value: unknown): unknown => toBson(parseJson(Buffer.from(JSON.stringify(value))));
const binary = (base64: string): unknown => convert({ $binary: { base64, subType: "00" } });
const INSTANT = new Date("2026-01-02T10:00:00Z");

it.each(["2026-01-02T10:00Z", "2026-01-02T10:00:00.000000Z", "2026-01-02T12:00:00+0200"])(
  "reads the date %s only in a wrapper",
  (text) => {
    expect(convert({ $date: text })).toEqual(INSTANT);
    expect(convert(text)).toBe(text);
  },
);

it.each([
  "2026-02-30T10:00:00Z",
  "2026-01-02",
  "2026-01-02T10:00:00",
  "2026-01-02 10:00:00 UTC",
  "2026-01-02T10:00:00.0001Z",
])("rejects the date %s in a wrapper", (text) => {
  expect(() => convert({ $date: text })).toThrow("invalid or out-of-range $date");
});

it("rejects Base64 that would lose a character", () => {
  expect(binary("QUJD")).toEqual(new BSON.Binary(Buffer.from("ABC")));
  expect(binary("-_8")).toEqual(new BSON.Binary(Buffer.from([0xfb, 0xff])));
  expect(() => binary("QUJDR")).toThrow("invalid or out-of-range $binary");
});

it.each([
  ["2026-01-02", new Date("2026-01-02T00:00:00Z")],
  ["2026-01-02T10:00", INSTANT],
  ["2026-01-02T12:00:00+02:00", INSTANT],
  ["2026-01-02 10:00:00+00", INSTANT],
])("reads ISODate(%j) in a query", (text, expected) => {
  expect(toBson(parseFilter(`{at: ISODate("${text}")}`))).toEqual(new Map([["at", expected]]));
});

it.each([
  ["timestamp", "2026-01-02 10:00:00+00", INSTANT],
  ["timestamp", "2026-01-02T10:00", INSTANT],
  ["timestamp", "2026-01-02", "2026-01-02"],
  ["timestamp", "2026-01-02 10:00:00 UTC", "2026-01-02 10:00:00 UTC"],
  ["date", "2026-01-02", new Date("2026-01-02T00:00:00Z")],
  ["date", "2026-1-2", "2026-1-2"],
])("gives the %s key %s the _id that earlier releases stored", (kind, text, expected) => {
  const columns = [{ name: "at", type: { kind, precision: 6, utc: false } as ColumnType, nullable: false }];
  const converter = new ColumnConverter({ columns, primaryKey: ["at"] }, { typed_values: true } as Config);
  expect(converter.toKey("at", text)).toEqual(expected);
});

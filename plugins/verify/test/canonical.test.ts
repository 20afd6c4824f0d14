import type { ColumnInfo } from "@mqb/sql/unstable";
import { expect, it } from "vitest";
import { columnCanonicalizer } from "../src/verify/canonical.ts";

const column = { neutral: { kind: "timestamp", precision: 6, utc: true } } as ColumnInfo;

it.each([
  ["2026-02-01 12:00:00+00", "2026-02-01T12:00:00"],
  ["2026-02-01T17:30:00.250000+0530", "2026-02-01T12:00:00.25"],
  ["2026-02-01 12:00:00.000 UTC", "2026-02-01T12:00:00"],
  ["2026-02-01", "2026-02-01T00:00:00"],
  ["0000-00-00 00:00:00.000000", "0000-00-00"],
  ["infinity", "infinity"],
])("compares the timestamp %s as %s", (value, canonical) => {
  expect(columnCanonicalizer(column, column)(value)).toBe(canonical);
});

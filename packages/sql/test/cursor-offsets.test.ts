/** Targets store these offsets. The expected values are those of the earlier releases, and must never change. */
import type { SourcePartition } from "@mqb/sdk";
import { expect, it } from "vitest";
import type { TableInfo } from "../src/contract/table.ts";
import { CursorOffsets } from "../src/source/cursor-offsets.ts";

const EPOCH_OFFSET = 1n << 255n;
const INFO: TableInfo = {
  sql: "t",
  columns: [
    { name: "at", type: "DATETIME", generated: false, neutral: { kind: "timestamp", precision: 6, utc: false } },
  ],
  uniqueKeys: [["at"]],
};

function offsetOf(value: string): bigint {
  const offsets = new CursorOffsets({} as SourcePartition, { info: INFO, cursor: ["at"], hasTies: false }, "t");
  return offsets.offsetAfter(`str:${value}`) - 1n;
}

it.each([
  ["2026-01-02", 1767312000000000000n],
  ["2026-01-02 10:20:30", 1767349230000000000n],
  ["2026-01-02T10:20:30.123456789Z", 1767349230123456789n],
  ["2026-01-02 10:20:30.5+00", 1767349230500000000n],
  ["2026-01-02 10:20:30-0530", 1767369030000000000n],
  ["2026-01-02T10:20:30+05:30", 1767329430000000000n],
  ["1969-12-31 23:59:59.25", -750000000n],
  ["0001-01-01 00:00:00", -62135596800000000000n],
  ["9999-12-31 23:59:59.999999", 253402300799999999000n],
  ["2026-02-31", 1772496000000000000n],
  ["2026-02-29 10:20:30", 1772360430000000000n],
  ["2026-12-31 24:00:00", 1798761600000000000n],
  ["2026-01-02 10:20:30+01:", 1767345630000000000n],
])("ranks %s by its nanoseconds since 1970", (value, nanoseconds) => {
  expect(offsetOf(value)).toBe(EPOCH_OFFSET + nanoseconds);
});

it.each([
  "2026-01-02 10:20",
  "2026-01-02 10:20:30 UTC",
  "2026-01-02 10:20:30 +02",
  "2026-01-02t10:20:30z",
  "2026-01-02 10:20:30,5",
  "2026-01-02 10:20:30.1234567891",
  "2026-01-02 23:59:60",
  "2026-01-02 24:00:01",
  "2026-01-02 10:20:30+00:53:28",
  "2026-01-02 10:20:30+24",
  "2026-1-2",
  " 2026-01-02",
  "2026-01-02 BC",
  "10000-01-01",
  "0000-00-00",
  "2026-13-01",
  "infinity",
])("ranks %j by its first 64 bytes", (value) => {
  expect(offsetOf(value)).toBe(BigInt(`0x${Buffer.from(value).toString("hex").padEnd(128, "0")}`));
});

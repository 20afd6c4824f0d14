import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writeOrders } from "../demo/orders.mjs";
import { classifyRecords, csvRecords, jsonLines, type Order } from "../demo/read.mjs";
import { compareRows, compareTotals, computeTotals } from "../demo/verify.mjs";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "mqb-demo-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const order: Order = {
  ...{ id: "9007199254740993", ordered_at: "2026-01-02", customer: "Li Na" },
  ...{ cents: 12990n, paid: true, coupon: null, note: "" },
};
const next: Order = { ...order, id: "9007199254740994" };

describe("the demo's verification", () => {
  it("accepts unchanged rows", () => {
    expect(() => compareRows([order, next], [{ ...order }, { ...next }])).not.toThrow();
    expect(() => compareTotals(computeTotals([order]), computeTotals([{ ...order }]), "it")).not.toThrow();
  });

  const wrong: Record<string, [Order[], RegExp]> = {
    "a lost row": [[order], /order 9007199254740994 is missing from the export/],
    "a duplicate row": [[order, next, next], /1 extra orders/],
    "reordered rows": [[next, order], /id was 9007199254740993, but was exported as 9007199254740994/],
    "an id that was rounded": [[{ ...order, id: "9007199254740992" }, next], /id was/],
    "an amount that is a cent off": [[order, { ...next, cents: 12991n }], /cents was 12990, but was exported as 12991/],
    "an empty string for null": [[order, { ...next, coupon: "" }], /coupon was null/],
    "null for an empty string": [[order, { ...next, note: null as unknown as string }], /note was/],
  };
  it.each(Object.entries(wrong))("finds %s", (_, [after, pattern]) => {
    expect(() => compareRows([order, next], after)).toThrow(pattern);
  });

  it("detects a table total that differs", () => {
    const totals = computeTotals([order, next]);
    expect(totals).toEqual({ rows: 2n, cents: 25980n, ids: 3n, noCoupon: 2n, emptyNotes: 2n });
    expect(() => compareTotals(totals, { ...totals, noCoupon: 1n }, "the table")).toThrow(
      "the table: noCoupon is 1, expected 2",
    );
  });
});

describe("the demo's readers", () => {
  it("parse CSV with quotes and line breaks", () => {
    writeFileSync(join(folder, "a.csv"), 'a,b,c\n1,"two ""2""\nlines, it is",\n,,"3"\n');
    expect([...csvRecords(join(folder, "a.csv"))]).toEqual([
      ["1", 'two "2"\nlines, it is', ""],
      ["", "", "3"],
    ]);
  });

  it("classify each order into one of three outcomes", () => {
    writeOrders(join(folder, "orders.csv"), 250);
    const { rows, filtered, rejected, accepted } = classifyRecords(csvRecords(join(folder, "orders.csv")));
    expect({ rows, filtered, rejected }).toEqual({ rows: 250, filtered: 5, rejected: 8 });
    expect(accepted).toHaveLength(250 - 5 - 8);
    expect(accepted.some(({ note }) => note.includes("\n"))).toBe(true);
  });

  it("preserve every digit of ids and amounts", () => {
    const line =
      '{"id":9007199254740993,"ordered_at":"2026-01-02","customer":"Li Na","amount":129.9,"paid":1,"coupon":null,"note":""}';
    writeFileSync(join(folder, "a.jsonl"), `${line}\n`);
    expect(jsonLines(join(folder, "a.jsonl"))).toEqual([order]);
  });
});

import { describe, expect, it } from "vitest";
import { describeViolations } from "../src/chaos-test.ts";
import { verifyLastValues } from "../src/last-values.ts";
import { KEYS, rowNumber, rowText, verifyRows } from "../src/verify.ts";

const ROWS = 20;
const all = Array.from({ length: ROWS }, (_, n) => rowText(n));
const without = (n: number): string[] => all.toSpliced(n, 1);

describe("row verification", () => {
  it("accepts rows delivered once and in order", () => {
    const rowCounts = verifyRows(ROWS, all, "all");
    expect(rowCounts).toEqual({ rows: ROWS, lost: 0, duplicates: 0, corrupt: 0, reordered: 0, examples: [] });
    expect(describeViolations(rowCounts, 0)).toEqual([]);
  });

  it("detects lost rows, including the last", () => {
    expect(verifyRows(ROWS, without(4), "all")).toMatchObject({ lost: 1, examples: ["lost: 4"] });
    expect(verifyRows(ROWS, without(ROWS - 1), "all")).toMatchObject({ lost: 1 });
    expect(describeViolations(verifyRows(ROWS, without(4), "all"), 1000)).toEqual(["1 rows lost", "lost: 4"]);
  });

  it("counts each duplicate and accepts them up to the limit", () => {
    const rowCounts = verifyRows(ROWS, [...all, rowText(3), rowText(3), rowText(9)], "all");
    expect(rowCounts).toMatchObject({ lost: 0, duplicates: 3, reordered: 0 });
    expect(describeViolations(rowCounts, 3)).toEqual([]);
    expect(describeViolations(rowCounts, 2)).toEqual(["3 duplicates exceed the limit of 2 (rows 3 to 9)"]);
  });

  it.each([
    ["an unknown line", "hello"],
    ["a row number out of range", rowText(ROWS)],
    ["a row with a changed string", rowText(5).replace("abc", "abd")],
    ["a truncated row", rowText(5).slice(0, -1)],
    ["two rows in one line", rowText(5) + rowText(6)],
    ["an empty line", ""],
  ])("finds %s", (_, line) => {
    const rowCounts = verifyRows(ROWS, [...all, line], "none");
    expect(rowCounts).toMatchObject({ corrupt: 1, lost: 0, duplicates: 0 });
    expect(describeViolations(rowCounts, 1000)).toHaveLength(2);
  });

  it("detects a first delivery that is out of order", () => {
    const late = [...without(5), rowText(5)];
    expect(verifyRows(ROWS, late, "all")).toMatchObject({ reordered: 1, lost: 0 });
    expect(verifyRows(ROWS, late, "key")).toMatchObject({ reordered: 1 });
    expect(verifyRows(ROWS, late, "none")).toMatchObject({ reordered: 0 });
    expect(describeViolations(verifyRows(ROWS, late, "all"), 0)).toEqual([
      "1 rows out of order",
      "reordered: 5 after 19",
    ]);
  });

  it("counts late redeliveries as duplicates, not as reordered", () => {
    expect(verifyRows(ROWS, [...all.slice(0, 10), ...all.slice(5)], "all")).toMatchObject({
      duplicates: 5,
      reordered: 0,
    });
  });

  it("checks only per-key order if that is the guarantee", () => {
    const swapped = all.with(0, rowText(1)).with(1, rowText(0));
    expect(verifyRows(ROWS, swapped, "all")).toMatchObject({ reordered: 1 });
    expect(verifyRows(ROWS, swapped, "key")).toMatchObject({ reordered: 0 });
    const sameKey = all.with(0, rowText(KEYS)).with(KEYS, rowText(0));
    expect(verifyRows(ROWS, sameKey, "key")).toMatchObject({ reordered: 1 });
  });

  it("generates recognizable rows of different lengths", () => {
    expect(new Set(all.map((row) => row.length)).size).toBeGreaterThan(10);
    expect(all.map(rowNumber)).toEqual(all.map((_, n) => n));
  });
});

describe("last value verification", () => {
  // Of 450 rows, 300 to 399 are the final versions of the first 100 records, and 400 to 449 start new records.
  const newest = Array.from({ length: 150 }, (_, i) => rowText(300 + i));

  it.each([
    ["accepts the newest versions", newest, []],
    [
      "detects an old value",
      newest.with(5, rowText(205)),
      ["1 rows out of order", "reordered: record 5 ends at row 205 instead of 305"],
    ],
    ["detects a missing record", newest.slice(0, -1), ["1 rows lost", "lost: record 149"]],
  ])("%s", (_, stored, violations) => {
    expect(describeViolations(verifyLastValues(450, stored), 0)).toEqual(violations);
  });
});

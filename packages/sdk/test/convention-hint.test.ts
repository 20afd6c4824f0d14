import { expect, it } from "vitest";
import { conventionHint } from "../src/tables.ts";

it.each([
  ["9,50", "number", "?csv.decimal=,"],
  ["1.234,56", "number", "?csv.decimal=,&csv.thousands=."],
  ["1 234", "number", "?csv.thousands=space"],
  ["1,234", "number", "?csv.thousands=, or ?csv.decimal=,"],
  ["31-Jan-2026", "time", "?csv.date_format=DD-MMM-YYYY"],
  ["01/02/26 14:30", "time", "?csv.date_format=DD/MM/YY or ?csv.date_format=MM/DD/YY"],
] as const)("names the option for %s in a %s column", (cell, column, options) => {
  expect(conventionHint("a", cell, column)).toBe(`add ${options} to the CSV source`);
});

it.each([
  ["1.234", "number"],
  ["1,2,3", "number"],
  ["31.01.2026", "number"],
  ["2026-01-31", "time"],
  ["2026/01/31", "time"],
] as const)("has none for %s in a %s column", (cell, column) => {
  expect(conventionHint("a", cell, column)).toBeUndefined();
});

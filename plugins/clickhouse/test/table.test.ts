import { expect, it } from "vitest";
import { type Column, type Table, validateRow } from "../src/table.ts";

it("suggests skipping unknown fields only if the row has a known one", () => {
  const table: Table = {
    name: "t",
    columns: new Map([["id", {} as Column]]),
    timezone: "UTC",
    skipsUnknownFields: false,
    isLenient: false,
    settings: {},
  };
  const hintFor = (...fields: string[]) => validateRow(table, new Map(fields.map((name) => [name, "1"])), "t")?.hint;
  expect(hintFor("id", "other")).toContain("input_format_skip_unknown_fields");
  expect(hintFor("column1")).toContain("csv.header=false&csv.columns=id ");
});

import { expect, it } from "vitest";
import { CellTypes } from "../src/tables.ts";

it.each([
  ["9.90 10.00 3.25 4", true],
  ["1.0 1.25 0.5", true],
  ["1.10 1.1", false],
  ["1.9 1.10 2.0", false],
  ["12345 01234", false],
  ["1 1234567890123456", false],
])("the cells %s are numbers: %s", (cells, areNumbers) => {
  const types = new CellTypes(15);
  const rows = cells.split(" ").map((cell) => new Map([["a", cell]]));
  for (const row of rows) types.observe(row);
  for (const row of rows) expect(typeof types.convert(row, []).get("a") !== "string").toBe(areNumbers);
});

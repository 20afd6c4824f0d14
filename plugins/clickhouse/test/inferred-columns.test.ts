import { InferredType } from "@mqb/sdk/tables";
import { expect, it } from "vitest";
import { inferStorable } from "../src/inferred-columns.ts";

it.each([
  ["1900-01-01", "date", "date"],
  ["1899-12-31", "string", "date"],
  ["2299-12-31T23:30:00-01:00", "string", "timestamp"],
])("%s is a %s on a server that clamps dates, and otherwise a %s", (cell, narrow, wide) => {
  const kindOn = (wideDates: boolean) => inferStorable(new InferredType("cells"), [cell, ""], wideDates).kind;
  expect([kindOn(false), kindOn(true)]).toEqual([narrow, wide]);
});

import { describe, expect, it } from "vitest";
import { Arenas } from "./fuzz/arenas.ts";
import { runFuzz } from "./fuzz/run.ts";

describe("both engines", () => {
  it("match the reference implementations for random input and chunk boundaries", () => {
    const { csv, split, text, rows, field } = runFuzz(600, 20_261_130, new Arenas());
    // Check that the inputs cover the intended cases.
    expect(csv.records).toBeGreaterThan(300);
    expect(Math.min(csv.ragged, csv.empty, csv.invalid, csv.backslash, csv.unterminated, csv.tooLong)).toBeGreaterThan(
      5,
    );
    expect(Math.min(split.records, split.oversize)).toBeGreaterThan(60);
    expect(Math.min(text.texts, text.rejected)).toBeGreaterThan(30);
    expect(Math.min(rows.rows, rows.rejected)).toBeGreaterThan(60);
    expect(Math.min(field.found, field.unsupported)).toBeGreaterThan(10);
  });
});

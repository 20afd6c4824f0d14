import { describe, expect, it } from "vitest";
import { Decimal } from "../src/index.ts";

describe("Decimal", () => {
  it.each([
    ["-1.50", -150n, 2],
    ["+5", 5n, 0],
    [".5", 5n, 1],
    ["5.", 5n, 0],
    ["1.5E3", 15n, -2],
    ["1e999999999", 1n, -999_999_999],
  ])("parses %s without expanding the exponent", (text, coefficient, scale) => {
    expect(Decimal.parse(text)).toMatchObject({ coefficient, scale });
  });

  it.each(["", ".", "-", "e5", "1e", " 1", "0x10", "NaN"])("rejects %j", (text) => {
    expect(Decimal.parse(text)).toBeUndefined();
  });

  it("expands, aligns and compares values of different scales", () => {
    const [large, small] = [new Decimal(15n, -2), new Decimal(-25n, 1)];
    expect(large.expand()).toMatchObject({ coefficient: 1500n, scale: 0 });
    expect(large.align(small)).toEqual([15_000n, -25n, 1]);
    expect([large.compare(small), small.compare(large), small.compare(new Decimal(-250n, 2))]).toEqual([1, -1, 0]);
  });
});

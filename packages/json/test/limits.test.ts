import { describe, expect, it } from "vitest";
import { depthError, isValidJson, peekJson, tryParse, ValueCounter } from "../src/index.ts";
import { heapLimits } from "../src/limits.ts";

const nested = (depth: number): Buffer => Buffer.from("[".repeat(depth) + "]".repeat(depth));

describe("JSON beyond a limit", () => {
  it("is not mistaken for text by tryParse", () => {
    expect(() => tryParse(nested(513))).toThrow("limit of 512 levels");
    expect(() => tryParse(Buffer.from("[1,2]"), { maxBytes: 4 })).toThrow("limit of 4");
    expect(tryParse(Buffer.from("plain text"), { maxBytes: 4 })).toBeUndefined();
    expect(peekJson(nested(513))).toBeUndefined();
  });

  it("is told apart from invalid JSON without parsing", () => {
    expect(isValidJson(nested(1024))).toBe(true);
    expect(depthError(nested(1025))?.message).toContain("limit of 1024 levels");
    expect(depthError(Buffer.alloc(2000, "x"))).toBeUndefined();
  });

  it("is counted alike for other formats", () => {
    const counter = new ValueCounter();
    counter.add(heapLimits().values);

    expect(() => counter.add(1)).toThrow(`limit of ${heapLimits().values} values`);
  });
});

import { describe, expect, it } from "vitest";
import { compilePattern, wildcardSource } from "../src/pattern.ts";

describe("compilePattern", () => {
  it("finishes on a text on which backtracking takes exponential time", () => {
    expect(compilePattern("^(a+)+$").test(`${"a".repeat(5000)}!`)).toBe(false);
  });

  it.each([
    ["^(?!a)", "lookaround is not supported"],
    ["(?<=a)b", "lookaround is not supported"],
    [String.raw`(a)\1`, "backreferences are not supported"],
    ["(", "missing closing )"],
  ])("names the cause for %s", (source, cause) => {
    expect(() => compilePattern(source)).toThrow(new SyntaxError(cause));
  });

  it("treats only * as a wildcard", () => {
    const pattern = compilePattern(`^${wildcardSource("a.(b)*")}$`);

    expect(["a.(b)", "a.(b)\nc", "ax(b)"].map((text) => pattern.test(text))).toEqual([true, true, false]);
  });
});

import picomatch from "picomatch";
import { expect, it } from "vitest";
import { loadGlobCompiler } from "../src/glob.ts";

const compile = await loadGlobCompiler();
const GLOBS =
  "* ** *.csv **/*.csv a/** a/**/b* .* *.* ?x[!a][[:digit:]] {a,b/c}* {1..3}x a+b$^* []a]* é* */* [[:punct:]]*";
const PATHS = "a a.csv a/b a/x/b.csv .a b/c1 2x 4x yxb1 yxa1 a+b$^c ]z été.csv a\nb.csv é/ü -x";

it.each(GLOBS.split(" "))("matches what picomatch matches for %s", (glob) => {
  const expected = picomatch(glob, { dot: true, nonegate: true, noextglob: true, posix: true, flags: "s" });
  const paths = PATHS.split(" ");

  expect(paths.filter(compile(glob))).toEqual(paths.filter((path) => expected(path)));
});

it("finishes on a name on which backtracking would take hours", () => {
  expect(compile("*-*-*-*-*-*-*.csv")("-".repeat(1000))).toBe(false);
});

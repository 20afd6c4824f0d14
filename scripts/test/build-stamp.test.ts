import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { isBuilt, startBuild } from "../build/stamp.cjs";

const FILES = { sources: ["source.ts"], outputs: ["output.js"] };

let root: string;
const setModified = (name: string, seconds: number) => utimesSync(join(root, name), seconds, seconds);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "mqb-stamp-"));
  for (const name of ["source.ts", "output.js"]) writeFileSync(join(root, name), "");
  setModified("source.ts", 1000);
});
afterEach(() => rmSync(root, { recursive: true }));

it("a build is current from its end until the next one starts", () => {
  expect(isBuilt(root)).toBe(false);
  startBuild(root)(FILES);
  expect(isBuilt(root)).toBe(true);
  startBuild(root);
  expect(isBuilt(root)).toBe(false);
});

it.each([
  ["a source is edited", () => writeFileSync(join(root, "source.ts"), "x")],
  ["a source is replaced by an older file", () => setModified("source.ts", 999)],
  ["a source is removed", () => rmSync(join(root, "source.ts"))],
  ["an output is removed", () => rmSync(join(root, "output.js"))],
])("it is stale after %s", (_, change) => {
  startBuild(root)(FILES);
  change();
  expect(isBuilt(root)).toBe(false);
});

it("it is stale if a source was edited while it ran", () => {
  const finish = startBuild(root);
  writeFileSync(join(root, "source.ts"), "x");
  finish(FILES);
  expect(isBuilt(root)).toBe(false);
});

it("a source that is dated in the future does not cause a build at every start", () => {
  setModified("source.ts", Date.now() / 1000 + 3600);
  startBuild(root)(FILES);
  expect(isBuilt(root)).toBe(true);
});

import { defineConfig } from "@mqb/core";
import { expect, it } from "vitest";
import type { FileOptions } from "../src/index.ts";

it("file options are type-checked in a TypeScript route", () => {
  const input: FileOptions = { path: "in.csv", format: "csv", csv: { separator: ";" } };
  const config = defineConfig({ routes: { r: { input: { file: input }, output: { file: { path: "out.jsonl" } } } } });
  expect(config.routes).toHaveProperty("r");
  // @ts-expect-error a field that does not exist
  const wrong: FileOptions = { path: "in.csv", seperator: ";" };
  expect(wrong.path).toBe("in.csv");
});

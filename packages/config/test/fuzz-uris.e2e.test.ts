import { createRegistry } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { expect, it } from "vitest";
import { fakePlugin } from "./fake-plugin.ts";
import { structural } from "./fake-structural.ts";
import { fuzzUris } from "./fuzz/uris.ts";

it.each([
  ["bundled plugins", [standard, file]],
  ["fakes", [fakePlugin, structural]],
])("no mutated URI crashes, hangs, shows a stack or changes a prototype: %s", (_, plugins) => {
  const registry = createRegistry(plugins);
  const { failures, rejected } = fuzzUris({ registry, count: 600, seed: 40_000 });
  expect(failures).toEqual([]);
  // The mutations must produce both valid and invalid input.
  expect(rejected).toBeGreaterThan(150);
  expect(rejected).toBeLessThan(600);
});

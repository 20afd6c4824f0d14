import { expect, it } from "vitest";
import { documentsOf, readExamples } from "./examples/example.ts";
import { fuzzDocuments } from "./fuzz/run.ts";
import { workspaceRegistry } from "./workspace.ts";

it("no mutated document crashes, leaks a stack trace, pollutes a prototype or loses its location", async () => {
  const registry = await workspaceRegistry();
  const documents = readExamples().flatMap(documentsOf);
  const { failures, rejected, count } = fuzzDocuments({
    registry,
    documents,
    count: process.env["MQB_TEST_NIGHTLY"] ? 1500 : 300,
    seed: 20_000,
  });
  expect(failures).toEqual([]);
  // The mutations must produce both valid and invalid input.
  expect(rejected).toBeGreaterThan(count / 5);
  expect(rejected).toBeLessThan(count);
});

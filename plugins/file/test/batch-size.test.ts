import type { CheckContext } from "@mqb/sdk";
import { expect, it } from "vitest";
import { type FileConfig, file } from "../src/index.ts";

it.each([
  [true, 4096],
  [false, 1024],
])("the default batch size for a source with orderedCommit: %s is %i", (orderedCommit, size) => {
  const context = { routeInput: { orderedCommit } } as CheckContext;
  expect(file.output!.hints!({ path: "out.jsonl" } as FileConfig, context).defaultBatchSize).toBe(size);
});

import { expect, it } from "vitest";
import { Workspace } from "./support.ts";

it.each([
  ["day[1-7].log", true],
  ["day?.log", true],
  ["{day1,day2}.log", true],
  ["day2.log", false],
])("a source that waits for %s explains patterns: %s", async (path, explainsPatterns) => {
  await using workspace = await Workspace.create();
  await workspace.dir.write("day1.log", "a\n");
  const warnings: string[] = [];
  const context = workspace.context();
  context.log.warn = (message) => void warnings.push(message);

  await workspace.source({ path, format: "raw" }, context);

  expect(warnings).toEqual([expect.stringContaining("waiting for it")]);
  expect(warnings[0]?.includes("add a * to it or use --drain")).toBe(explainsPatterns);
});

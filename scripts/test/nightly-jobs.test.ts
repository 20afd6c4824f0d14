import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { JOBS } from "../testing/nightly.mjs";

it("runs every job in the nightly workflow", () => {
  const workflow = readFileSync(new URL("../../.github/workflows/nightly.yml", import.meta.url), "utf8");
  expect(Array.from(workflow.matchAll(/^ {10}- ([\w-]+)$/gm), ([, job]) => job)).toEqual(Object.keys(JOBS));
});

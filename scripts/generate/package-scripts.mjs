import { posix } from "node:path";
import { testFiles } from "../workspace.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/**
 * The test scripts, derived from the package's files. scripts/build builds every package.
 * @param {WorkspacePackage} found
 * @returns {Record<string, string | undefined>}
 */
export function expectedScripts({ folder }) {
  const vitest = `node ${posix.relative(folder, "scripts/vitest.mjs")}`;
  const tiers = testFiles(folder).map(
    (file) => /\.(e2e|integration|serial|nightly)\.test\.ts$/.exec(file)?.[1] ?? "unit",
  );
  const script = (/** @type {string[]} */ ...projects) =>
    projects.some((project) => tiers.includes(project))
      ? [vitest, ...projects.map((project) => `--project=${project}`)].join(" ")
      : undefined;
  return {
    build: undefined,
    test: script("unit", "e2e"),
    "test:integration": script("integration", "serial"),
  };
}

/**
 * Writes those scripts to every package.json, and updates `manifest` for the generators that run later.
 * @param {import("./outputs.mjs").Outputs} outputs
 * @param {WorkspacePackage[]} packages
 */
export function generateScripts(outputs, packages) {
  for (const found of packages) {
    const expected = expectedScripts(found);
    // The first spread only determines the key order.
    const scripts = Object.entries({ ...expected, ...found.manifest.scripts, ...expected }).filter(([, line]) => line);
    if (scripts.length === 0) continue;
    found.manifest.scripts = Object.fromEntries(scripts);
    outputs.json(`${found.folder}/package.json`, found.manifest);
  }
}

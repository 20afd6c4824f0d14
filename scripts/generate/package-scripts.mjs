import { posix } from "node:path";
import { filesOfTier, TIER_TASKS } from "../testing/tiers.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/**
 * The scripts that Turborepo runs, derived from the package's files. A task that does not apply is `undefined`.
 * @param {WorkspacePackage} found
 */
export function expectedScripts({ name, folder, manifest }) {
  const node = (/** @type {string} */ script) => `node ${posix.relative(folder, script)}`;
  const hasBuild = manifest.exports !== undefined || name === "@mqb/ui";
  /** @type {Record<string, string | undefined>} */
  const scripts = { build: hasBuild ? node("scripts/build/task.mjs") : undefined };

  for (const [tier, task] of Object.entries(TIER_TASKS)) {
    const hasTests = filesOfTier(folder, tier).length > 0;
    scripts[task] = hasTests ? `${node("scripts/vitest.mjs")} ${tier}` : undefined;
  }
  return scripts;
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

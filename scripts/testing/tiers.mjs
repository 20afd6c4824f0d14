// Assigns test files to tiers by their names. CONTRIBUTING.md describes the tiers.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root, testFiles } from "../workspace.mjs";

/**
 * The Turborepo task of each tier that CI runs.
 * @type {Record<string, string>}
 */
export const TIER_TASKS = { unit: "test", e2e: "test:e2e", integration: "test:integration" };

/**
 * Returns the tier in a name such as `copy.e2e.test.ts`. Other files, smoke tests included, belong to `unit`.
 * @param {string} file
 */
export function tierOf(file) {
  return /\.(e2e|integration|nightly)\.test\.ts$/.exec(file)?.[1] ?? "unit";
}

/**
 * Returns a package's test files of one tier, relative to the root.
 * @param {string} folder
 * @param {string} tier
 */
export function filesOfTier(folder, tier) {
  return testFiles(folder).filter((file) => tierOf(file) === tier);
}

/**
 * Returns a package's files with tests that CI does not run: those of the nightly tier, and those that read
 * `MQB_TEST_NIGHTLY` to choose other cases or a larger size.
 * @param {string} folder
 */
export function nightlyFiles(folder) {
  return testFiles(folder).filter(
    (file) => tierOf(file) === "nightly" || readFileSync(join(root, file), "utf8").includes("MQB_TEST_NIGHTLY"),
  );
}

import { posix } from "node:path";
import { testFiles } from "../workspace.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/**
 * The Vitest projects of each test task. A file belongs to the project in its name, as in `copy.e2e.test.ts`, or to `unit`.
 * @type {Record<string, string[]>}
 */
const TEST_TASKS = {
  test: ["unit", "smoke"],
  "test:e2e": ["e2e"],
  "test:integration": ["integration", "serial"],
};

/**
 * The arguments that make Vitest run the projects of a test task.
 * @param {string} task
 */
export function projectArguments(task) {
  return (TEST_TASKS[task] ?? []).map((project) => `--project=${project}`);
}

/**
 * The scripts that Turborepo runs, derived from the package's files. A task that does not apply is `undefined`.
 * @param {WorkspacePackage} found
 */
export function expectedScripts({ name, folder, manifest }) {
  const node = (/** @type {string} */ script) => `node ${posix.relative(folder, script)}`;
  const hasBuild = manifest.exports !== undefined || name === "@mqb/ui";
  /** @type {Record<string, string | undefined>} */
  const scripts = { build: hasBuild ? node("scripts/build/task.mjs") : undefined };

  const usedProjects = testFiles(folder).map(
    (file) => /\.(smoke|e2e|integration|serial|nightly)\.test\.ts$/.exec(file)?.[1] ?? "unit",
  );
  for (const [task, projects] of Object.entries(TEST_TASKS)) {
    const hasTests = projects.some((project) => usedProjects.includes(project));
    scripts[task] = hasTests ? [node("scripts/vitest.mjs"), ...projectArguments(task)].join(" ") : undefined;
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

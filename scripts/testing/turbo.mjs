import { execFileSync } from "node:child_process";
import { basename } from "node:path";
import { tryRun } from "../bootstrap.mjs";
import { expectedScripts } from "../generate/package-scripts.mjs";
import { root, workspacePackages } from "../workspace.mjs";
import { resultsFile } from "./results.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/**
 * The packages that have tests for a task.
 * @param {string} task
 * @param {string[]} names package names, directories or directory names; empty selects all
 * @param {{ affected: boolean }} options
 * @param {NodeJS.ProcessEnv} env
 * @throws if a name matches no such package
 */
export function selectPackages(task, names, { affected }, env) {
  const all = workspacePackages().filter((found) => expectedScripts(found)[task] !== undefined);
  const named = names.map((name) => {
    const match = all.find((found) => [found.name, found.folder, basename(found.folder)].includes(name));
    if (match) return match;
    throw new Error(
      `"${name}" has no ${task} task; choose from ${all.map(({ folder }) => basename(folder)).join(", ")}`,
    );
  });
  const selected = names.length > 0 ? [...new Set(named)] : all;
  if (!affected) return selected;
  const plan = execFileSync("turbo", ["run", task, "--affected", "--dry=json"], { cwd: root, env, maxBuffer: 1 << 28 });
  /** @type {{ tasks: { taskId: string }[] }} */
  const { tasks } = JSON.parse(plan.toString());
  return selected.filter(({ name }) => tasks.some(({ taskId }) => taskId === `${name}#${task}`));
}

/**
 * Runs a test task in these packages, continuing after failures, and adds the counts to `results`.
 * @param {string} task
 * @param {WorkspacePackage[]} packages
 * @param {{ force: boolean }} options
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runTask(task, packages, { force }, env, results) {
  if (packages.length === 0) return;
  for (const found of packages) {
    if (found.manifest.scripts?.[task] === expectedScripts(found)[task]) continue;
    results.fail(`the "${task}" script of ${found.name} is missing or outdated: run \`npm run generate\``);
  }
  const args = ["run", task, "--continue=dependencies-successful", ...packages.map(({ name }) => `--filter=${name}`)];
  // Packages share servers, and a serial test needs its server to itself. Files within a package still run in parallel.
  if (task === "test:integration") args.push("--concurrency=1");
  // Turborepo's own --force would also rebuild packages while the tests of others are running.
  const cacheKey = force ? { MQB_TEST_RUN: crypto.randomUUID() } : {};
  const files = packages.map(({ folder }) => resultsFile(folder, task));
  results.collect(files, () => tryRun("turbo", args, { ...env, ...cacheKey }));
}

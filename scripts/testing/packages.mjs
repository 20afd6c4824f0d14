import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { tryRun } from "../bootstrap.mjs";
import { expectedScripts } from "../generate/package-scripts.mjs";
import { root, testFiles, workspacePackages } from "../workspace.mjs";
import { resultsFile, runVitest } from "./results.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/** Packages tested at the same time. More than there are cores, because the tests mostly wait for servers. */
const INTEGRATION_CONCURRENCY = 4;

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
  const list = execFileSync("pnpm", ["--filter=...[main]", "list", "--depth=-1", "--json"], { cwd: root, env });
  /** @type {{ name: string }[]} */
  const changed = JSON.parse(list.toString() || "[]");
  return selected.filter(({ name }) => changed.some((found) => found.name === name));
}

/**
 * Runs the unit and end-to-end tests of these packages in one Vitest process, which loads shared modules only once.
 * @param {WorkspacePackage[]} packages
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runLocalTests(packages, env, results) {
  if (packages.length === 0) return;
  const folders = packages.map(({ folder }) => `${folder}/test/`);
  // One more than there are cores, because end-to-end tests also wait for timers and child processes.
  const withWorkers = { VITEST_MAX_WORKERS: `${availableParallelism() + 1}`, ...env };
  runVitest(["--project=unit", "--project=e2e", ...folders], resultsFile(".", "test"), withWorkers, results);
}

/**
 * Runs the `test:integration` script of these packages, continuing after failures. Each has its own Vitest process, so
 * that the serial tests of packages with different servers can overlap.
 * @param {WorkspacePackage[]} packages
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runIntegrationTests(packages, env, results) {
  const task = "test:integration";
  for (const found of packages) {
    if (found.manifest.scripts?.[task] === expectedScripts(found)[task]) continue;
    results.fail(`the "${task}" script of ${found.name} is missing or outdated: run \`npm run generate\``);
  }
  // Shared by the Vitest processes of this run, which would otherwise each transform core and the test kit again.
  const moduleCache = mkdtempSync(join(tmpdir(), "mqb-vitest-"));
  const options = ["--no-bail", "--no-sort", "--aggregate-output", "--reporter=append-only"];
  try {
    for (const group of groupByServers(packages)) {
      const filters = group.map(({ name }) => `--filter=${name}`);
      const args = [...filters, ...options, `--workspace-concurrency=${INTEGRATION_CONCURRENCY}`, "run", task];
      const files = group.map(({ folder }) => resultsFile(folder, task));
      results.collect(files, () => tryRun("pnpm", args, { ...env, MQB_VITEST_CACHE: moduleCache }));
    }
  } finally {
    rmSync(moduleCache, { recursive: true, force: true });
  }
}

/**
 * Splits packages into groups that run one after another. Within a group, a package with serial tests shares no server
 * with any other package, because those tests restart servers or depend on server-wide state.
 * @param {WorkspacePackage[]} packages
 * @param {(found: WorkspacePackage) => boolean} [isExclusive]
 */
export function groupByServers(packages, isExclusive = hasSerialTests) {
  /** @type {(a: WorkspacePackage, b: WorkspacePackage) => boolean} */
  const conflict = (a, b) =>
    (isExclusive(a) || isExclusive(b)) &&
    (a.manifest.testServices ?? []).some((/** @type {string} */ name) => b.manifest.testServices?.includes(name));
  /** @type {WorkspacePackage[][]} */
  const groups = [];
  for (const found of [...packages.filter(isExclusive), ...packages.filter((other) => !isExclusive(other))]) {
    const group = groups.find((members) => !members.some((member) => conflict(member, found)));
    if (group) group.push(found);
    else groups.push([found]);
  }
  return groups;
}

/** @param {WorkspacePackage} found */
function hasSerialTests({ folder }) {
  return testFiles(folder).some((file) => file.endsWith(".serial.test.ts"));
}

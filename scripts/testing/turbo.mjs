import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { tryRun } from "../bootstrap.mjs";
import { expectedScripts } from "../generate/package-scripts.mjs";
import { root, testFiles, workspacePackages } from "../workspace.mjs";
import { resultsFile } from "./results.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/** Packages tested at the same time. Each runs several test files at once (vitest.config.ts). */
const UNIT_CONCURRENCY = 3;
/** Higher, because integration tests spend much of their time waiting for servers. */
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
  // Turborepo's own --force would also rebuild packages while the tests of others are running.
  const cacheKey = force ? { MQB_TEST_RUN: crypto.randomUUID() } : {};
  // Shared by the Vitest processes of this run, which would otherwise each transform core and the test kit again.
  const moduleCache = mkdtempSync(join(tmpdir(), "mqb-vitest-"));
  const taskEnv = { ...env, ...cacheKey, MQB_VITEST_CACHE: moduleCache };
  const integration = task === "test:integration";
  const concurrency = integration ? INTEGRATION_CONCURRENCY : UNIT_CONCURRENCY;
  try {
    for (const group of integration ? groupByServers(packages) : [packages]) {
      const filters = group.map(({ name }) => `--filter=${name}`);
      const args = ["run", task, "--continue=dependencies-successful", `--concurrency=${concurrency}`, ...filters];
      const files = group.map(({ folder }) => resultsFile(folder, task));
      results.collect(files, () => tryRun("turbo", args, taskEnv));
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

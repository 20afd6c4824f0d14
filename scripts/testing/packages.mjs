import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { runQuietly, tryRun } from "../bootstrap.mjs";
import { expectedScripts, projectArguments } from "../generate/package-scripts.mjs";
import { testFiles, workspacePackages } from "../workspace.mjs";
import { resultsFile, runVitest } from "./results.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/** Packages tested at the same time. More than there are cores, because the tests mostly wait for servers. */
const INTEGRATION_CONCURRENCY = 4;

/**
 * The packages for which Turborepo would run a test task.
 * @param {string} task
 * @param {string[]} names package names, directories or directory names; empty selects all
 * @param {{ affected: boolean }} options `affected` keeps the packages with a changed input, according to turbo.json
 * @param {NodeJS.ProcessEnv} env
 * @throws if a name matches no package with that task, or a package has tests that its scripts would not run
 */
export function selectPackages(task, names, { affected }, env) {
  const packages = workspacePackages();
  const outdated = packages.find((found) => found.manifest.scripts?.[task] !== expectedScripts(found)[task]);
  if (outdated) {
    throw new Error(`the "${task}" script of ${outdated.name} is missing or outdated: run \`npm run generate\``);
  }

  const candidates = packages.filter(({ manifest }) => manifest.scripts?.[task] !== undefined);
  const args = names.map((name) => {
    const match = candidates.find((found) => [found.name, found.folder, basename(found.folder)].includes(name));
    if (match) return `--filter=${match.name}`;
    const choices = candidates.map(({ folder }) => basename(folder));
    throw new Error(`"${name}" has no ${task} task; choose from ${choices.join(", ")}`);
  });
  if (affected) args.push("--affected");
  if (args.length === 0) return candidates;

  /** @type {{ tasks: { taskId: string }[] }} */
  const plan = JSON.parse(runQuietly("turbo", ["run", task, ...args, "--dry=json"], env));
  return candidates.filter(({ name }) => plan.tasks.some(({ taskId }) => taskId === `${name}#${task}`));
}

/**
 * Runs a task that needs no servers in one Vitest process. A process per package would load the shared modules each time.
 * @param {string} task
 * @param {WorkspacePackage[]} packages
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runLocalTests(task, packages, env, results) {
  if (packages.length === 0) return;
  const args = [...projectArguments(task), ...packages.map(({ folder }) => `${folder}/test/`)];
  if (task === "test") args.push("--reporter=minimal", "--reporter=./scripts/testing/summary-reporter.ts");

  // More than there are cores, because tests also wait for timers and child processes, end-to-end tests most of all.
  const workers = availableParallelism() + (task === "test" ? 1 : 2);
  const withWorkers = { VITEST_MAX_WORKERS: `${workers}`, ...env };
  runVitest(args, resultsFile(".", task), withWorkers, results);
}

/**
 * Runs the `test:integration` task of these packages, continuing after failures. Each has its own Vitest process, so
 * that the serial tests of packages with different servers can overlap.
 * @param {WorkspacePackage[]} packages
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runIntegrationTests(packages, env, results) {
  const task = "test:integration";
  // Shared by the Vitest processes of this run, which would otherwise each transform core and the test kit again.
  const moduleCache = mkdtempSync(join(tmpdir(), "mqb-vitest-"));
  // With --only, Turborepo does not restore builds, which are up to date, while tests are running them.
  const options = ["--only", "--continue=always", "--log-order=grouped", `--concurrency=${INTEGRATION_CONCURRENCY}`];
  try {
    for (const group of groupByServers(packages)) {
      const filters = group.map(({ name }) => `--filter=${name}`);
      const args = ["run", task, ...filters, ...options];
      const files = group.map(({ folder }) => resultsFile(folder, task));
      results.collect(files, () => tryRun("turbo", args, { ...env, MQB_VITEST_CACHE: moduleCache }));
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

// Runs test tiers on a fresh or an existing clone. The last line is `N passed, N failed, N skipped`.
import { availableParallelism } from "node:os";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { bootstrap } from "./bootstrap.mjs";
import { JOBS, runNightly } from "./testing/nightly.mjs";
import { selectPackages } from "./testing/packages.mjs";
import { Results, runVitest } from "./testing/results.mjs";
import { withServices } from "./testing/services.mjs";
import { filesOfTier, TIER_TASKS } from "./testing/tiers.mjs";

const USAGE = `usage: npm test [PACKAGE…] [-- --affected]
       npm run test:e2e [PACKAGE…] [-- --affected]
       npm run test:integration [PACKAGE…] [-- --affected]
       npm run test:nightly [PATTERN…]

  PACKAGE     kafka, @mqb/kafka or plugins/kafka
  PATTERN     part of a test file's path, or a job: ${Object.keys(JOBS).join(", ")}
  --affected  only packages whose tests read a file that differs from the main branch, or from TURBO_SCM_BASE
`;

const QUIET = ["--reporter=minimal", "--reporter=./scripts/testing/summary-reporter.ts"];

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tier: { type: "string", multiple: true, default: ["unit"] },
    affected: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
if (options.help) {
  process.stdout.write(USAGE);
  process.exit(0);
}

const results = new Results();
try {
  main();
} catch (error) {
  results.fail(/** @type {Error} */ (error).message);
}
process.stdout.write(`\n${results.format()}\n`);
process.exitCode = results.failed === 0 ? 0 : 1;

function main() {
  const built = { ...bootstrap(), MQB_NO_BUILD: "1" };
  if (options.tier.includes("nightly")) runNightly(positionals, built, results);
  else runTiers(options.tier, built);
}

/**
 * Starts the servers that the selected packages need, and runs their files of these tiers in one Vitest process.
 * @param {string[]} tiers
 * @param {NodeJS.ProcessEnv} env
 */
function runTiers(tiers, env) {
  const suites = tiers.flatMap((tier) => selectSuites(tier, env));
  const names = new Set(suites.map(({ name }) => name));
  process.stdout.write(`mqb: testing ${[...names].join(", ") || "no package"}\n`);

  // Use more workers than cores, because tests also wait for timers, child processes and servers.
  const isUnitRun = tiers.every((tier) => tier === "unit");
  const workers = availableParallelism() + (isUnitRun ? 1 : 4);

  const allServers = suites.flatMap(({ servers }) => servers);
  const requiresServers = Boolean(env["CI"]) || positionals.length > 0;
  withServices(allServers, { VITEST_MAX_WORKERS: `${workers}`, ...env }, (serviceEnv, unavailable) => {
    const runnable = [];
    for (const { name, files, servers } of suites) {
      const missing = servers.filter((server) => unavailable.includes(server));
      if (missing.length === 0) runnable.push(...files);
      else results[requiresServers ? "fail" : "skip"](`${name}: could not install or start ${missing.join(", ")}`);
    }

    runVitest(runnable, serviceEnv, results, isUnitRun ? QUIET : []);
  });
}

/**
 * Returns, for each selected package, its files of a tier and the servers that they need.
 * @param {string} tier
 * @param {NodeJS.ProcessEnv} env
 * @returns {{ name: string, files: string[], servers: string[] }[]}
 */
function selectSuites(tier, env) {
  const task = TIER_TASKS[tier];
  if (task === undefined) throw new Error(`unknown tier "${tier}"\n${USAGE}`);

  return selectPackages(task, positionals, options, env).map(({ folder, manifest }) => ({
    name: basename(folder),
    files: filesOfTier(folder, tier),
    servers: tier === "integration" ? (manifest.testServices ?? []) : [],
  }));
}

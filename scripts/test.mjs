// Runs one test tier on a fresh or an existing clone. The last line is `N passed, N failed, N skipped`.
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { bootstrap } from "./bootstrap.mjs";
import { JOBS, runNightly } from "./testing/nightly.mjs";
import { runIntegrationTests, runLocalTests, selectPackages } from "./testing/packages.mjs";
import { Results } from "./testing/results.mjs";
import { withServices } from "./testing/services.mjs";

const USAGE = `usage: npm test [PACKAGE…] [-- --affected]
       npm run test:e2e [PACKAGE…] [-- --affected]
       npm run test:integration [PACKAGE…] [-- --affected]
       npm run test:nightly [PATTERN…]

  PACKAGE     kafka, @mqb/kafka or plugins/kafka
  PATTERN     part of a test file's path, or a job: ${Object.keys(JOBS).join(", ")}
  --affected  only packages whose tests read a file that differs from the main branch, or from TURBO_SCM_BASE
`;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tier: { type: "string" },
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
  if (options.tier === "nightly") runNightly(positionals, built, results);
  else if (options.tier === "integration") runIntegration(built);
  else runLocal(options.tier === "e2e" ? "test:e2e" : "test", built);
}

/**
 * @param {string} task
 * @param {NodeJS.ProcessEnv} env
 */
function runLocal(task, env) {
  const packages = selectPackages(task, positionals, options, env);
  process.stdout.write(`mqb: testing ${packages.map(({ folder }) => basename(folder)).join(", ") || "no package"}\n`);
  runLocalTests(task, packages, env, results);
}

/** @param {NodeJS.ProcessEnv} env */
function runIntegration(env) {
  const packages = selectPackages("test:integration", positionals, options, env);
  const required = Boolean(env["CI"]) || positionals.length > 0;
  const names = packages.flatMap(({ manifest }) => manifest.testServices ?? []);
  withServices(names, env, (serviceEnv, unavailable) => {
    const runnable = packages.filter(({ name, manifest }) => {
      const missing = unavailable.filter((service) => manifest.testServices?.includes(service));
      if (missing.length === 0) return true;
      results[required ? "fail" : "skip"](`${name}: could not install or start ${missing.join(", ")}`);
      return false;
    });
    runIntegrationTests(runnable, serviceEnv, results);
  });
}

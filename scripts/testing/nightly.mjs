import { run } from "../bootstrap.mjs";
import { workspacePackages } from "../workspace.mjs";
import { Results, runVitest } from "./results.mjs";
import { withServices } from "./services.mjs";
import { nightlyFiles, tierOf } from "./tiers.mjs";

const CHAOS_ROUNDS = 20;

/**
 * Each job takes less than an hour on two cores. It fails by throwing or by adding a failure to `results`.
 * @type {Record<string, (env: NodeJS.ProcessEnv, results: Results) => void>}
 */
export const JOBS = {
  "library-tests": (env, results) => runFiles((file) => !/^(plugins|tests)\//.test(file), env, results),
  "plugin-tests": (env, results) => runFiles((file) => file.startsWith("plugins/"), env, results),
  "mirror-tests": (env, results) => runFiles((file) => file.startsWith("tests/mirror/"), env, results),
  "sql-tests": (env, results) => runFiles((file) => /^tests\/(sql|types)\//.test(file), env, results),
  "system-tests": (env, results) => runFiles((file) => /^tests\/(?!(mirror|sql|types)\/)/.test(file), env, results),
  packages: (env) => run("pnpm", ["run", "check:packages"], env),
  release: (env) => run("pnpm", ["run", "release:rehearse"], env),
  image: (env) => run(process.execPath, ["scripts/testing/image.mjs"], env),
  fuzz: (env) => run("pnpm", ["--recursive", "--no-bail", "run", "fuzz"], env),
  chaos: (env) => run("pnpm", ["run", "test:chaos", "--install", `--rounds=${CHAOS_ROUNDS}`, "--minutes=1"], env),
  "mirror-fuzz": (env) => fuzzMirrors(["postgres", "mariadb", "mysql8"], [], env),
  "document-fuzz"(env) {
    const targets = ["mongodb", "elasticsearch", "opensearch", "meilisearch", "clickhouse"];
    fuzzMirrors(["postgres", "mariadb", ...targets], ["--source=postgres,mariadb", `--target=${targets.join()}`], env);
  },
  "steps-fuzz": (env) => fuzzMirrors(["postgres", "mariadb", "mongodb", "kafka"], ["--mode=steps"], env),
  "kafka-soak": (env) => soak("kafka", env),
  "nats-soak": (env) => soak("nats", env),
};

/**
 * Runs the named jobs, or all of them, one at a time. Any other pattern selects the nightly files whose path contains it.
 * @param {string[]} patterns
 * @param {NodeJS.ProcessEnv} env
 * @param {Results} results
 */
export function runNightly(patterns, env, results) {
  const parts = patterns.filter((pattern) => !Object.hasOwn(JOBS, pattern));
  runFiles((file) => parts.some((part) => file.includes(part)), env, results);
  if (parts.length > 0 && results.total === 0) results.fail(`nothing matches ${parts.join(", ")}`);
  for (const name of Object.keys(JOBS)) {
    if (patterns.length === 0 || patterns.includes(name)) results.add(runJob(name, env));
  }
}

/**
 * Runs a job and prints its result.
 * @param {string} name
 * @param {NodeJS.ProcessEnv} env
 */
function runJob(name, env) {
  const startedAt = Date.now();
  const results = new Results();
  try {
    JOBS[name]?.(env, results);
    if (results.total === 0) results.passed = 1;
  } catch (error) {
    results.fail(`${name}: ${/** @type {Error} */ (error).message}`);
  }
  const minutes = Math.ceil((Date.now() - startedAt) / 60_000);
  process.stdout.write(`\n${name}, ${minutes} min:\n${results.format()}\n\n`);
  return results;
}

/**
 * Runs the tests that CI does not run, one package at a time.
 * @param {(file: string) => boolean} isSelected
 * @param {NodeJS.ProcessEnv} env
 * @param {Results} results
 */
function runFiles(isSelected, env, results) {
  for (const { name, folder, manifest } of workspacePackages()) {
    const files = nightlyFiles(folder).filter(isSelected);
    if (files.length === 0) continue;
    const needsServers = files.some((file) => ["integration", "nightly"].includes(tierOf(file)));
    const services = needsServers ? [...(manifest.testServices ?? []), ...(manifest.nightlyServices ?? [])] : [];
    withServices(services, { ...env, MQB_TEST_NIGHTLY: "1" }, (serviceEnv, unavailable) => {
      if (unavailable.length > 0) results.fail(`${name}: could not install or start ${unavailable.join(", ")}`);
      else runVitest(files, serviceEnv, results);
    });
  }
}

/**
 * @param {string[]} services
 * @param {string[]} options
 * @param {NodeJS.ProcessEnv} env
 */
function fuzzMirrors(services, options, env) {
  withServices(services, env, (serviceEnv, unavailable) => {
    if (unavailable.length > 0) throw new Error(`could not install or start ${unavailable.join(", ")}`);
    const minutes = `--minutes=${env["MQB_FUZZ_MINUTES"] ?? 30}`;
    run("pnpm", ["run", "test:mirror", minutes, "--jobs=3", ...options], serviceEnv);
  });
}

/**
 * @param {string} broker
 * @param {NodeJS.ProcessEnv} env
 */
function soak(broker, env) {
  run("scripts/services", ["install", broker], env);
  run("pnpm", ["run", "test:soak", broker, `--minutes=${env["MQB_SOAK_MINUTES"] ?? 30}`], env);
}

import { delimiter, join } from "node:path";
import { run } from "../bootstrap.mjs";
import { root, testFiles, workspacePackages } from "../workspace.mjs";
import { resultsFile, runVitest } from "./results.mjs";
import { withServices } from "./services.mjs";

/**
 * Nightly work other than test files. Each job counts as one test and throws when it fails.
 * @type {Record<string, (env: NodeJS.ProcessEnv) => void>}
 */
const JOBS = {
  node24(env) {
    const prefix = join(root, ".cache", "node-24");
    run("npm", ["install", "--no-save", "--no-audit", "--no-fund", "--prefix", prefix, "node@24"], env);
    const PATH = [join(prefix, "node_modules", ".bin"), env["PATH"]].join(delimiter);
    run("vitest", ["run", "--project=unit", "--project=e2e"], { ...env, PATH });
  },
  packages: (env) => run("pnpm", ["run", "check:packages"], env),
  release: (env) => run("pnpm", ["run", "release:rehearse"], env),
  fuzz: (env) => run("pnpm", ["--recursive", "--no-bail", "run", "fuzz"], env),
  chaos(env) {
    run("scripts/services", ["install", "all"], env);
    run("pnpm", ["run", "test:chaos", "--rounds=20"], env);
  },
  "mirror-fuzz"(env) {
    withServices(["postgres", "mariadb", "mysql8"], env, (serviceEnv, unavailable) => {
      if (unavailable.length > 0) throw new Error(`could not install or start ${unavailable.join(", ")}`);
      run("pnpm", ["run", "test:mirror", `--minutes=${env["MQB_FUZZ_MINUTES"] ?? 30}`, "--jobs=3"], serviceEnv);
    });
  },
  "document-fuzz"(env) {
    const targets = ["mongodb", "opensearch", "meilisearch", "clickhouse"];
    withServices(["postgres", "mariadb", ...targets], env, (serviceEnv, unavailable) => {
      if (unavailable.length > 0) throw new Error(`could not install or start ${unavailable.join(", ")}`);
      const options = [`--minutes=${env["MQB_FUZZ_MINUTES"] ?? 30}`, "--jobs=3", "--source=postgres,mariadb"];
      run("pnpm", ["run", "test:mirror", ...options, `--target=${targets.join()}`], serviceEnv);
    });
  },
  soak(env) {
    run("scripts/services", ["install", "all"], env);
    run("pnpm", ["run", "test:soak"], env);
  },
};

/**
 * Runs the test files of every tier at full size, one package at a time and uncached, and then the jobs.
 * @param {string[]} patterns parts of file paths or job names; empty selects everything
 * @param {NodeJS.ProcessEnv} env
 * @param {import("./results.mjs").Results} results
 */
export function runNightly(patterns, env, results) {
  const matches = (/** @type {string} */ name) => patterns.length === 0 || patterns.some((part) => name.includes(part));
  for (const { name, folder, manifest } of workspacePackages()) {
    const files = testFiles(folder).filter(matches);
    if (files.length === 0) continue;
    const needsServers = files.some((file) => /\.(integration|serial|nightly)\.test\.ts$/.test(file));
    const services = needsServers ? [...(manifest.testServices ?? []), ...(manifest.nightlyServices ?? [])] : [];
    withServices(services, { ...env, MQB_TEST_NIGHTLY: "1" }, (serviceEnv, unavailable) => {
      if (unavailable.length > 0) results.fail(`${name}: could not install or start ${unavailable.join(", ")}`);
      else runVitest(files, resultsFile(folder, "test:nightly"), serviceEnv, results);
    });
  }
  for (const [name, job] of Object.entries(JOBS).filter(([name]) => matches(name))) {
    try {
      job(env);
      results.passed += 1;
    } catch (error) {
      results.fail(`${name}: ${/** @type {Error} */ (error).message}`);
    }
  }
  if (results.passed + results.failed + results.skipped === 0) results.fail(`nothing matches ${patterns.join(", ")}`);
}

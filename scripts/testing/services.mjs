import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { tryRun } from "../bootstrap.mjs";
import { root } from "../workspace.mjs";

const SERVICES = join(root, "scripts", "services");

/**
 * Installs and starts servers, calls `use`, and stops those that were not running before.
 * @param {string[]} names
 * @param {NodeJS.ProcessEnv} baseEnv
 * @param {(env: NodeJS.ProcessEnv, unavailable: string[]) => void} use receives the environment with the servers'
 *   addresses, and the names of the servers that could not be installed or started
 */
export function withServices(names, baseEnv, use) {
  const env = {
    // The servers start concurrently, so each takes much longer than it would alone.
    MQB_SERVICES_WAIT: "300",
    // In a broker that lives for minutes, the optimizing compiler uses more CPU time than it saves.
    MQB_SERVICES_JAVA_OPTIONS: "-XX:TieredStopAtLevel=1",
    ...baseEnv,
  };
  const wanted = [...new Set(names)].sort();
  const stopped = wanted.filter((name) => spawnSync(SERVICES, ["status", name], { env }).status !== 0);
  // One at a time, so that a server that cannot be installed does not affect the others.
  const installed = stopped.filter((name) => tryRun(SERVICES, ["install", name], env) === 0);
  try {
    const allStarted = installed.length === 0 || tryRun(SERVICES, ["up", ...installed], env) === 0;
    const started = allStarted ? installed : installed.filter((name) => tryRun(SERVICES, ["status", name], env) === 0);
    const unavailable = stopped.filter((name) => !started.includes(name));
    const running = wanted.filter((name) => !unavailable.includes(name));
    use({ ...env, ...variables(running, env), MQB_TEST_REQUIRE: running.join(",") }, unavailable);
  } finally {
    if (installed.length > 0) tryRun(SERVICES, ["down", ...installed], env);
  }
}

/**
 * Parses the shell assignments printed by `scripts/services env`.
 * @param {string[]} names
 * @param {NodeJS.ProcessEnv} env
 * @returns {Record<string, string>}
 */
function variables(names, env) {
  if (names.length === 0) return {};
  const lines = execFileSync(SERVICES, ["env", ...names], { env, encoding: "utf8" }).matchAll(
    /^export (\w+)='(.*)'$/gm,
  );
  return Object.fromEntries(Array.from(lines, ([, name, value = ""]) => [name, value.replaceAll("'\\''", "'")]));
}

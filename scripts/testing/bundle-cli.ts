import { buildPackages } from "../bootstrap.mjs";

/** Vitest global setup: builds, if needed, before the first test spawns the CLI. */
export function setup(): void {
  if (process.env["MQB_NO_BUILD"]) return;
  buildPackages(process.env);
  // Inherited by the tests: rebuilding would replace files that tests running in parallel are executing.
  process.env["MQB_NO_BUILD"] = "1";
}

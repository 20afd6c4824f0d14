import { run } from "../bootstrap.mjs";

/** Vitest global setup: bundles the CLI once, before the first test spawns it. */
export function setup(): void {
  if (process.env["MQB_NO_BUILD"]) return;
  run(process.execPath, ["apps/cli/scripts/bundle.mjs"], process.env);
  // Inherited by the tests: rebuilding would replace files that tests running in parallel are executing.
  process.env["MQB_NO_BUILD"] = "1";
}

import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { root } from "../workspace.mjs";
import { bundleCli } from "./cli.mjs";
import { bundlePackage, entryPoints } from "./package.mjs";

/** @import { BuildFiles } from "./package.mjs" */

/**
 * Builds the JavaScript of one package, without checking types. It reads only sources, so packages can be built in any
 * order. Turborepo's `build` task (task.mjs) and `./mqb` (run.mjs) both call it, and therefore write the same files.
 * @param {import("../workspace.mjs").WorkspacePackage} found
 * @returns {Promise<BuildFiles[]>} empty if the package has nothing to build
 */
export function buildJavaScript(found) {
  const steps = [];
  if (entryPoints(found).length > 0) steps.push(bundlePackage(found));
  if (found.name === "@mqb/cli") steps.push(bundleCli());
  if (found.name === "@mqb/ui") steps.push(buildConsole());
  return Promise.all(steps);
}

/**
 * Prints the error of a failed build, unless esbuild has printed it, and sets the exit code.
 * @param {unknown} error
 */
export function reportFailure(error) {
  const { errors, message } = /** @type {Error & { errors?: unknown }} */ (error);
  if (errors === undefined) process.stderr.write(`${message}\n`);
  process.exitCode = 1;
}

/** @returns {Promise<BuildFiles>} */
async function buildConsole() {
  const cwd = join(root, "apps/ui");
  // Vite selects React's development build if NODE_ENV has another value, as it does in tests.
  const env = { ...process.env, NODE_ENV: "production" };
  await promisify(execFile)(process.execPath, ["node_modules/vite/bin/vite.js", "build"], { cwd, env });
  return {
    sources: ["apps/ui/index.html", "apps/ui/vite.config.mjs", ...filesIn("apps/ui/src"), ...filesIn("apps/ui/public")],
    outputs: ["packages/admin/console/index.html"],
  };
}

/** @param {string} folder */
export function filesIn(folder) {
  return readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`);
}

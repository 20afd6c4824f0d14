// Builds the JavaScript of every package, the CLI and the console, without checking types. scripts/bootstrap.mjs runs it.
import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { GROUPS, root, workspacePackages } from "../workspace.mjs";
import { bundleCli } from "./cli.mjs";
import { bundlePackage, entryPoints } from "./package.mjs";
import { startBuild } from "./stamp.cjs";

const finishBuild = startBuild(root);
const packages = workspacePackages();
try {
  const libraries = packages.filter((found) => entryPoints(found).length > 0);
  const results = await Promise.all([buildConsole(), bundleCli(), ...libraries.map(bundlePackage)]);
  finishBuild({
    // The modification time of a group's directory reveals a new package.
    sources: [
      ...GROUPS,
      ...packages.map(({ folder }) => `${folder}/package.json`),
      ...filesIn("scripts/build"),
      "scripts/workspace.mjs",
      "pnpm-lock.yaml",
      "tsconfig.base.json",
      ...results.flatMap(({ sources }) => sources),
    ],
    outputs: results.flatMap(({ outputs }) => outputs),
  });
} catch (error) {
  // esbuild has printed its own errors.
  const { errors, message } = /** @type {Error & { errors?: unknown }} */ (error);
  if (errors === undefined) process.stderr.write(`${message}\n`);
  process.exitCode = 1;
}

/** @returns {Promise<import("./package.mjs").BuildFiles>} */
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
function filesIn(folder) {
  return readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`);
}

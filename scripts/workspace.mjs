import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The root of this checkout, without a trailing slash. */
export const root = fileURLToPath(new URL("..", import.meta.url)).replace(/[/\\]$/, "");

/** The folders that hold packages, one level deep; the same list as in pnpm-workspace.yaml. */
export const GROUPS = ["packages", "plugins", "apps", "templates", "tests"];

/** Folders that are packages themselves. */
const singles = ["examples", "scripts"];

/**
 * @typedef {object} WorkspacePackage
 * @property {string} folder relative to the root, with slashes: `plugins/file`
 * @property {string} name
 * @property {any} manifest the parsed package.json
 */

/**
 * Every package of the workspace, by folder.
 * @returns {WorkspacePackage[]}
 */
export function workspacePackages() {
  const inGroups = GROUPS.flatMap((group) => {
    const names = existsSync(join(root, group)) ? readdirSync(join(root, group)).sort() : [];
    return names.map((name) => `${group}/${name}`);
  });
  return [...inGroups, ...singles]
    .filter((folder) => existsSync(join(root, folder, "package.json")))
    .map((folder) => {
      const manifest = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8"));
      return { folder, name: manifest.name, manifest };
    });
}

/**
 * The package in the working directory, where a package manager runs its scripts.
 * @throws if the directory is not a package of the workspace
 */
export function currentPackage() {
  const found = workspacePackages().find(({ folder }) => join(root, folder) === process.cwd());
  if (!found) throw new Error(`${process.cwd()} is not a package of the workspace`);
  return found;
}

/**
 * The packages whose default export is a plugin.
 * @param {WorkspacePackage[]} packages
 */
export function pluginPackages(packages) {
  return packages.filter(({ folder, manifest }) => folder.startsWith("plugins/") || manifest.mqb !== undefined);
}

/**
 * The test files of a package, in every tier, relative to the root.
 * @param {string} folder
 */
export function testFiles(folder) {
  const directory = join(root, folder, "test");
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts") && !file.includes("node_modules"))
    .map((file) => `${folder}/test/${file.replaceAll("\\", "/")}`);
}

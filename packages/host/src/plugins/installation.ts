import { readdirSync } from "node:fs";
import { delimiter, join, sep } from "node:path";
import {
  dependenciesOf,
  installedDependencies,
  nearestPackage,
  type PackageFolder,
  readPackage,
} from "./package-folder.ts";

const CLI_PACKAGE = "@mqb/cli";

/** The packages in the directories of `MQB_PLUGIN_DIR`. The launcher of a clone points it at `plugins/`. */
export function packagesInPluginDirs(environment: NodeJS.ProcessEnv): PackageFolder[] {
  const directories = (environment["MQB_PLUGIN_DIR"] ?? "").split(delimiter);
  return directories.filter((directory) => directory !== "").flatMap(packagesIn);
}

/**
 * The packages that were installed together with the CLI, whose package is at `cliFolder`. Projects, pnpm, Yarn and npx
 * list them in a package.json. `npm install -g` does not, but it hoists nothing, so every neighbor was installed on purpose.
 */
export function packagesNextToCli(cliFolder: string): PackageFolder[] {
  const marker = `${sep}node_modules${sep}`;
  if (!cliFolder.includes(marker)) return [];
  const prefix = cliFolder.slice(0, cliFolder.indexOf(marker));
  const owner = nearestPackage(prefix);
  const isProject = owner !== undefined && (owner.folder === prefix || dependenciesOf(owner).includes(CLI_PACKAGE));
  return isProject ? installedDependencies(owner) : packagesIn(join(prefix, "node_modules"));
}

function packagesIn(directory: string): PackageFolder[] {
  return entriesOf(directory).flatMap((name) =>
    name.startsWith("@") ? packagesIn(join(directory, name)) : (readPackage(join(directory, name)) ?? []),
  );
}

function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory).sort();
  } catch {
    return [];
  }
}

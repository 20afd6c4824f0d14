import { realpathSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { type PluginManifest, readManifest } from "@mqb/core";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { packagesInPluginDirs, packagesNextToCli } from "./installation.ts";
import {
  entryOf,
  installedDependencies,
  installedPackage,
  isPath,
  nearestPackage,
  type PackageFolder,
  pluginAt,
  readPackage,
} from "./package-folder.ts";

/** Where a plugin was found; see `discoverPlugins`. */
type Origin = "listed" | "project" | "bundled" | "installed";

/** A discovered plugin. It has not been imported. */
export interface FoundPlugin {
  /** The package name, or the path of a single module. */
  readonly name: string;
  readonly version?: string;
  readonly origin: Origin;
  /** A directory or a file. */
  readonly location: string;
  /** Absent for a single module, and if `problem` is set. */
  readonly manifest?: PluginManifest;
  /** Why the manifest is invalid. It is thrown when the plugin is needed. */
  readonly problem?: Error;
  /** The names in an invalid manifest, so that a route that uses one reports `problem`. */
  readonly claims: readonly string[];
  import(): Promise<unknown>;
}

/**
 * Finds plugins by their manifests, without importing any. In order of precedence: those that the user listed, the direct
 * dependencies of the nearest package.json, those bundled with the CLI, and those in `MQB_PLUGIN_DIR` or installed next to the CLI.
 * @param folder The directory of the configuration.
 * @param configured The `plugins` of the configuration, relative to `folder`.
 * @throws A `config` error if a listed plugin does not exist.
 */
export function discoverPlugins(
  { cwd, environment, installation, plugins }: Pick<HostContext, "cwd" | "environment" | "installation" | "plugins">,
  folder = cwd,
  configured: readonly string[] = [],
): readonly FoundPlugin[] {
  const project = nearestPackage(folder);
  const application = readPackage(installation.folder);
  const installed = [...packagesInPluginDirs(environment), ...packagesNextToCli(installation.folder)];
  const { importPlugin } = installation;
  const bundled = pluginsAmong(application ? installedDependencies(application) : [], "bundled");
  return onePerPackage([
    ...plugins.map((plugin) => listedPlugin(plugin, cwd, installed)),
    ...configured.map((plugin) => listedPlugin(plugin, folder, installed)),
    ...pluginsAmong(project ? installedDependencies(project) : [], "project"),
    ...bundled.map((plugin) => (importPlugin ? { ...plugin, import: () => importPlugin(plugin.name) } : plugin)),
    ...pluginsAmong(installed, "installed"),
  ]);
}

function listedPlugin(plugin: string, from: string, installed: readonly PackageFolder[]): FoundPlugin {
  if (/\.(?:so|dylib|dll)$/i.test(plugin)) throw hostErrors.PLUGIN_NATIVE({ plugin });
  const found = isPath(plugin)
    ? pluginAt(plugin, from)
    : (installedPackage(plugin, from) ?? installed.find(({ json }) => json["name"] === plugin));
  if (!found) throw hostErrors.PLUGIN_MISSING({ plugin, from });
  if (!("file" in found)) return describe(found, "listed");
  const location = realpathSync(found.file);
  return { name: plugin, origin: "listed", location, claims: [], import: () => importFile(location) };
}

function pluginsAmong(packages: readonly PackageFolder[], origin: Origin): FoundPlugin[] {
  return packages.filter(({ json }) => json["mqb"] !== undefined).map((found) => describe(found, origin));
}

function describe(found: PackageFolder, origin: Origin): FoundPlugin {
  const { json } = found;
  const folder = realpathSync(found.folder);
  const name = typeof json["name"] === "string" ? json["name"] : folder;
  const version = typeof json["version"] === "string" ? { version: json["version"] } : {};
  const load = (): Promise<unknown> => importFile(entryOf({ folder, json }));
  const plugin = { name, origin, location: folder, import: load, ...version };
  try {
    const manifest = readManifest(json, name);
    return manifest ? { ...plugin, manifest, claims: [] } : { ...plugin, claims: [] };
  } catch (error) {
    return { ...plugin, problem: error as Error, claims: claimsOf(json["mqb"]) };
  }
}

function importFile(path: string): Promise<unknown> {
  return import(pathToFileURL(path).href);
}

function claimsOf(manifest: unknown): string[] {
  if (typeof manifest !== "object" || manifest === null) return [];
  return Object.values(manifest)
    .filter((value): value is unknown[] => Array.isArray(value))
    .flat()
    .filter((name): name is string => typeof name === "string");
}

/** A package can be found several times; the first occurrence wins. */
function onePerPackage(plugins: readonly FoundPlugin[]): FoundPlugin[] {
  return plugins.filter(
    (plugin, index) =>
      plugins.findIndex(({ name, location }) => name === plugin.name || location === plugin.location) === index,
  );
}

import { realpathSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { type PluginManifest, readManifest } from "@mqb/core";
import { cliErrors } from "../errors.ts";
import { ownPackage } from "../own-package.ts";
import { BUNDLED } from "./bundled.ts";
import { packagesInPluginDirs, packagesNextToCli } from "./installation.ts";
import {
  entryOf,
  installedDependencies,
  installedPackage,
  isPath,
  nearestPackage,
  type PackageFolder,
  pluginAt,
} from "./package-folder.ts";

/** Where a plugin was found; see `discoverPlugins`. */
type Origin = "listed" | "project" | "bundled" | "installed";

/** A plugin that was found; nothing of it has been imported. */
export interface FoundPlugin {
  /** The package's name, or the path of a lone file. */
  readonly name: string;
  readonly version?: string;
  readonly origin: Origin;
  /** Folder or file. */
  readonly location: string;
  /** What it says that it brings. Absent for a lone file, and when `problem` says why. */
  readonly manifest?: PluginManifest;
  /** Why its manifest cannot be used; thrown when the plugin is needed. */
  readonly problem?: Error;
  /** Names of the manifest that cannot be used, so that what needs the plugin learns why it is not there. */
  readonly claims: readonly string[];
  import(): Promise<unknown>;
}

export interface Discovery {
  /** Packages or paths that the user named, each with the folder that it is relative to. */
  readonly listed: readonly { readonly plugin: string; readonly from: string }[];
  /** The folder of the configuration. */
  readonly folder: string;
  readonly environment: NodeJS.ProcessEnv;
}

/**
 * Finds plugins by their manifests, without importing any. In order of precedence: those that the user listed, the direct
 * dependencies of the nearest package.json, those bundled with the CLI, and those in `MQB_PLUGIN_DIR` or installed next to the CLI.
 * @throws A `config` error if a listed plugin does not exist.
 */
export function discoverPlugins({ listed, folder, environment }: Discovery): readonly FoundPlugin[] {
  const project = nearestPackage(folder);
  const cli = ownPackage();
  const installed = [...packagesInPluginDirs(environment), ...packagesNextToCli(cli.folder)];
  return onePerPackage([
    ...listed.map(({ plugin, from }) => listedPlugin(plugin, from, installed)),
    ...pluginsAmong(project ? installedDependencies(project) : [], "project"),
    ...pluginsAmong(installedDependencies(cli), "bundled"),
    ...pluginsAmong(installed, "installed"),
  ]);
}

function listedPlugin(plugin: string, from: string, installed: readonly PackageFolder[]): FoundPlugin {
  if (/\.(?:so|dylib|dll)$/i.test(plugin)) throw cliErrors.PLUGIN_NATIVE({ plugin });
  const found = isPath(plugin)
    ? pluginAt(plugin, from)
    : (installedPackage(plugin, from) ?? installed.find(({ json }) => json["name"] === plugin));
  if (!found) throw cliErrors.PLUGIN_MISSING({ plugin, from });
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
  const load = (origin === "bundled" && BUNDLED[name]) || (() => importFile(entryOf({ folder, json })));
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

/** All names in a manifest, whatever is wrong with it. */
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

import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

type PackageJson = Readonly<Record<string, unknown>>;

/** A folder with a package.json. */
export interface PackageFolder {
  readonly folder: string;
  readonly json: PackageJson;
}

/** Returns `undefined` if the directory has no package.json that contains an object. */
export function readPackage(folder: string): PackageFolder | undefined {
  try {
    const json: unknown = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    return typeof json === "object" && json !== null ? { folder, json: json as PackageJson } : undefined;
  } catch {
    return undefined;
  }
}

/** The nearest package.json from `folder` upwards. */
export function nearestPackage(folder: string): PackageFolder | undefined {
  for (const at of upwards(folder)) {
    if (existsSync(join(at, "package.json"))) return readPackage(at);
  }
  return undefined;
}

/** Finds a package in the nearest `node_modules` that contains it, as Node does. */
export function installedPackage(name: string, folder: string): PackageFolder | undefined {
  for (const at of upwards(folder)) {
    const found = readPackage(join(at, "node_modules", name));
    if (found) return found;
  }
  return undefined;
}

/** The names of a package's direct dependencies of every kind. */
export function dependenciesOf({ json }: PackageFolder): string[] {
  const maps = ["dependencies", "optionalDependencies", "devDependencies"].map((key) => json[key] ?? {});
  return [...new Set(maps.flatMap((map) => Object.keys(map)))];
}

export function installedDependencies(owner: PackageFolder): PackageFolder[] {
  return dependenciesOf(owner).flatMap((name) => installedPackage(name, owner.folder) ?? []);
}

export function isPath(plugin: string): boolean {
  return /^(?:\.{1,2}(?:[/\\]|$)|file:)/.test(plugin) || isAbsolute(plugin);
}

/** Resolves a path to a package directory or a module file, if it exists. */
export function pluginAt(path: string, folder: string): PackageFolder | { readonly file: string } | undefined {
  const full = resolve(folder, path.startsWith("file:") ? fileURLToPath(path) : path);
  const stats = statSync(full, { throwIfNoEntry: false });
  if (!stats) return undefined;
  return stats.isDirectory() ? readPackage(full) : { file: full };
}

const CONDITIONS = ["node", "import", "module-sync", "default"];

/** The file that importing the package loads, according to its `exports` or `main`. */
export function entryOf({ folder, json }: PackageFolder): string {
  const exported = target(json["exports"]);
  const main = typeof json["main"] === "string" ? json["main"] : "index.js";
  return join(folder, exported ?? main);
}

function target(exports: unknown): string | undefined {
  if (typeof exports === "string") return exports;
  if (Array.isArray(exports)) return exports.map((one) => target(one)).find((one) => one !== undefined);
  if (typeof exports !== "object" || exports === null) return undefined;
  const map = exports as Record<string, unknown>;
  if ("." in map) return target(map["."]);
  for (const [condition, value] of Object.entries(map)) {
    if (!CONDITIONS.includes(condition)) continue;
    const found = target(value);
    if (found !== undefined) return found;
  }
  return undefined;
}

function* upwards(folder: string): Generator<string> {
  let at = resolve(folder);
  while (true) {
    yield at;
    const parent = dirname(at);
    if (parent === at) return;
    at = parent;
  }
}

import { formatPath, type Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { storeScheme } from "@mqb/sdk";
import type { DocumentProblem } from "./document/problem.ts";
import { type Path, valueAt } from "./document/source-map.ts";
import { configErrors } from "./errors.ts";

/** Formats the host's install command, such as `npm i @mqb/kafka`. */
export type Install = (packageName: string) => string;

const KIND_BY_CODE = { MQB_CONFIG_UNKNOWN_ENDPOINT: "endpoint", MQB_CONFIG_UNKNOWN_MIDDLEWARE: "middleware" } as const;
/** The packages that provide a missing expression compiler or scheduler, by core's error code. */
const PACKAGE_BY_CODE: Readonly<Record<string, string>> = {
  MQB_CORE_NO_EXPRESSIONS: "@mqb/expression",
  MQB_CONFIG_NO_SCHEDULER: "@mqb/schedule",
};
/** The errors of a URI and of the store of `retry`, whose hint names the package if that is what is missing. */
const HINTING_CODES: readonly string[] = [
  configErrors.URI_SCHEME.code,
  configErrors.URI_MIDDLEWARE.code,
  "MQB_CONFIG_VALUE",
];
const SQL_PACKAGES = ["@mqb/sqlite", "@mqb/postgres", "@mqb/mysql"];
/** Maximum number of locations in one message. */
const MAX_LOCATIONS = 20;

type NotInstalled = keyof typeof KIND_BY_CODE;

export function isNotInstalled(problem: Pick<DocumentProblem, "code" | "hint">): boolean {
  return (
    isUnknownName(problem) || (HINTING_CODES.includes(problem.code) && problem.hint?.startsWith("install ") === true)
  );
}

function isUnknownName(problem: { readonly code: string }): boolean {
  return Object.hasOwn(PACKAGE_BY_CODE, problem.code) || Object.hasOwn(KIND_BY_CODE, problem.code);
}

/** Adds the install command to a problem caused by a missing package. `path` is relative to the route. */
export function withInstall(
  problem: DocumentProblem,
  config: unknown,
  path: Path,
  registry: Registry,
  install: Install | undefined,
): DocumentProblem & { readonly package?: string } {
  if (problem.code === "MQB_CONFIG_VALUE" && formatPath(path) === "retry.store")
    return withStorePackages(problem, valueAt(config, path), registry, install);
  if (!isUnknownName(problem)) return problem;
  const provider = PACKAGE_BY_CODE[problem.code] ?? findProvider(problem.code as NotInstalled, config, path, registry);
  if (provider === undefined) return problem;
  const packages = provider.split(" or ");
  const hint = install ? packages.map(install).join(", or ") : `install ${provider}`;
  return { ...problem, hint, package: provider };
}

/** The store of `retry` needs two packages, and one error names both. */
function withStorePackages(
  problem: DocumentProblem,
  url: unknown,
  registry: Registry,
  install: Install | undefined,
): DocumentProblem & { readonly package?: string } {
  if (typeof url !== "string" || url === "") return problem;

  const scheme = storeScheme(url) ?? "file";
  const driver = registry.store(scheme) ? undefined : registry.packageFor("store", scheme);
  const packages = SQL_PACKAGES.filter((name) => name === driver);
  if (!registry.service("retry-store")) packages.unshift("@mqb/retry");
  if (packages.length === 0) return problem;

  const provider = packages.join(" and ");
  const hint = install ? install(packages.join(" ")) : `install ${provider}`;
  return { ...problem, message: `no plugin stores waiting messages in ${scheme}`, hint, package: provider };
}

/** Merges the problems of each missing package into the first one, which then lists all locations. */
export function onePerPackage(
  problems: readonly (DocumentProblem & { readonly package?: string })[],
): DocumentProblem[] {
  const first = new Map<string, number>();
  const others = new Map<string, DocumentProblem[]>();
  const merged: DocumentProblem[] = [];
  for (const { package: provider, ...problem } of problems) {
    if (provider === undefined) merged.push(problem);
    else if (!first.has(provider)) {
      first.set(provider, merged.length);
      merged.push(problem);
    } else others.set(provider, [...(others.get(provider) ?? []), problem]);
  }
  for (const [provider, also] of others) {
    const at = first.get(provider)!;
    const locations = also.slice(0, MAX_LOCATIONS).map(formatLocation);
    const more = also.length > MAX_LOCATIONS ? ` and ${also.length - MAX_LOCATIONS} more places` : "";
    const message = `${merged[at]!.message}; it is also needed at ${locations.join(", ")}${more}`;
    merged[at] = { ...merged[at]!, message, also: also.map(({ path, at: where }) => ({ path, at: where })) };
  }
  return merged;
}

function findProvider(code: NotInstalled, config: unknown, path: Path, registry: Registry): string | undefined {
  const name = nameAt(config, path);
  return name === undefined ? undefined : packageOf(KIND_BY_CODE[code], name, valueAt(config, path), registry);
}

/** `sqlx` has one package per database, selected by the URL. */
function packageOf(
  what: (typeof KIND_BY_CODE)[NotInstalled],
  name: string,
  config: unknown,
  registry: Registry,
): string | undefined {
  const provider = registry.packageFor(what, name);
  if (provider === undefined || !provider.includes(" or ") || !isMap(config)) return provider;
  const scheme = /^([a-z][a-z0-9+.-]*):/i.exec(String(config["url"]))?.[1];
  const exact = scheme === undefined ? undefined : registry.packageFor("scheme", scheme.toLowerCase());
  return exact !== undefined && provider.split(" or ").includes(exact) ? exact : provider;
}

function nameAt(config: unknown, path: Path): string | undefined {
  const last = path.at(-1);
  if (last === "config" && path.at(-2) === "custom") {
    const custom = valueAt(config, path.slice(0, -1));
    return isMap(custom) ? String(custom["name"]) : undefined;
  }
  if (typeof last === "string") return last;
  const entry = valueAt(config, path);
  return typeof entry === "string" ? entry : undefined;
}

function formatLocation({ path, at }: DocumentProblem): string {
  const { source, line, column } = at;
  return `${source.name}${line > 0 ? `:${line}:${column}` : ""} ${formatPath(path)}`;
}

import { isMap } from "@mqb/core/plugin";
import { isShortRoute } from "@mqb/core/unstable";
import { entriesOf } from "./document/source-map.ts";

/** The names used by a configuration, so that a host imports only the plugins it needs. May include false positives. */
export interface Names {
  readonly endpoints: ReadonlySet<string>;
  readonly middlewares: ReadonlySet<string>;
  /** Schemes of endpoint URIs. */
  readonly schemes: ReadonlySet<string>;
  /** URL schemes that may refer to state stores. */
  readonly stores: ReadonlySet<string>;
  /** Whether any expression is used. */
  readonly expressions: boolean;
  /** Set if a route has a schedule. */
  readonly scheduler?: true;
  /** Other services of plugins. */
  readonly services?: readonly string[];
}

/** Keys whose value is an expression. */
const EXPRESSION_KEYS = ["filter", "when", "expression", "compute"];
const SCHEME = /^([a-z][a-z0-9+._-]*):/i;
/** Keys whose value is a state store URL or a path. */
const STORE_KEYS = ["checkpoint_store", "store"];
/** A single letter is a Windows drive, not a scheme. */
const STORE_URL = /^[a-z][a-z0-9+._-]+:/i;

export interface MutableNames {
  readonly endpoints: Set<string>;
  readonly middlewares: Set<string>;
  readonly schemes: Set<string>;
  readonly stores: Set<string>;
  expressions: boolean;
  scheduler?: true;
  services?: readonly string[];
}

export function emptyNames(): MutableNames {
  return { endpoints: new Set(), middlewares: new Set(), schemes: new Set(), stores: new Set(), expressions: false };
}

/**
 * Collects names from unvalidated routes. No registry is available yet, so anything that looks like an endpoint counts.
 */
export function namesInRoutes(routes: readonly unknown[]): Names {
  const names = emptyNames();
  for (const route of routes) {
    if (!isMap(route)) continue;
    const schedule = route["schedule"] ?? undefined;
    if (schedule !== undefined) names.scheduler = true;
    if (isMap(schedule)) collectNames(schedule, names);
    const { handler } = route;
    if (isMap(handler) && typeof handler["key"] === "string") addService("keys", names);
    if (route["retry"] != null) collectRetry(route["retry"], names);
    if (isShortRoute(route)) {
      // Its other components are known only during its expansion, which the host repeats with the missing plugins.
      names.expressions = true;
      for (const key of ["from", "steps", "to", "dead_letter"]) collectNames(route[key], names);
      continue;
    }
    for (const side of ["input", "output"]) {
      const endpoint = route[side];
      if (isMap(endpoint)) collectNames(endpoint, names);
      else names.endpoints.add("null");
    }
    if (route["dead_letter"] != null) collectNames(route["dead_letter"], names);
  }
  return names;
}

function addService(name: string, names: MutableNames): void {
  names.services = [...new Set(names.services).add(name)];
}

/** The plugin of a database provides its driver together with its state store. */
function collectRetry(retry: unknown, names: MutableNames): void {
  addService("retry", names);

  const store = isMap(retry) ? retry["store"] : undefined;
  if (typeof store !== "string" || store === "none") return;
  addService("retry-store", names);
  collectNames(store, names);
}

/** A state store path implies the `file:` scheme. */
export function collectStorePath(key: string, value: unknown, names: MutableNames): void {
  if (STORE_KEYS.includes(key) && typeof value === "string" && !STORE_URL.test(value)) names.stores.add("file");
}

/** Treats every key as a possible endpoint type. False positives are harmless. */
export function collectNames(value: unknown, names: MutableNames): void {
  if (typeof value === "string") {
    const scheme = SCHEME.exec(value)?.[1];
    if (scheme !== undefined) names.stores.add(scheme.toLowerCase());
    return;
  }
  if (Array.isArray(value)) {
    for (const item of value) collectNames(item, names);
    return;
  }
  if (!isMap(value)) {
    if (value === null) names.endpoints.add("null");
    return;
  }
  const keys = Object.keys(value).filter((key) => key !== "middlewares");
  if (keys.length === 0) names.endpoints.add("null");
  for (const key of keys) {
    const inner = value[key];
    names.endpoints.add(key);
    if (key === "custom" && isMap(inner) && typeof inner["name"] === "string") names.endpoints.add(inner["name"]);
    if (EXPRESSION_KEYS.includes(key)) names.expressions = true;
    // The middleware's plugin also provides file encryption.
    if (key === "encryption") names.middlewares.add(key);
    collectStorePath(key, inner, names);
    collectNames(inner, names);
  }
  collectMiddlewares(value["middlewares"], names);
}

function collectMiddlewares(value: unknown, names: MutableNames): void {
  for (const [, entry] of entriesOf(value)) {
    if (typeof entry === "string") names.middlewares.add(entry);
    if (!isMap(entry)) continue;
    for (const [name, config] of Object.entries(entry)) {
      names.middlewares.add(name);
      if (name === "custom" && isMap(config) && typeof config["name"] === "string")
        names.middlewares.add(config["name"]);
      if (EXPRESSION_KEYS.includes(name)) names.expressions = true;
      collectNames(config, names);
    }
  }
}

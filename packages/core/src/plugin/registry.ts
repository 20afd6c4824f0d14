import { typeName } from "../util/value-type.ts";
import type { FindService } from "../contract/context.ts";
import type { EndpointDefinition, MiddlewareDefinition } from "../contract/definition.ts";
import { PLUGIN_BRAND, type Plugin, type StoreDefinition } from "../contract/plugin.ts";
import type { SchemeDefinition } from "../contract/uri.ts";
import { coreErrors } from "../errors/errors.ts";
import { checkApiVersion } from "./manifest.ts";

/** The kinds of named components in a registry. */
export type ComponentKind = "endpoint" | "middleware" | "store" | "scheme";

export interface RegistryOptions {
  /** Returns the package that provides a component, if known. Used for install hints. */
  readonly packageFor?: (what: ComponentKind, name: string) => string | undefined;
}

/** A definition with its canonical name and the name of its plugin. */
export interface Registered<D> {
  readonly name: string;
  readonly plugin: string;
  readonly definition: D;
}

/** The immutable set of endpoints, middlewares, stores and URI schemes available to a bridge. */
export interface Registry {
  readonly plugins: readonly Plugin[];
  /** By name or alias. */
  endpoint(name: string): Registered<EndpointDefinition> | undefined;
  middleware(name: string): Registered<MiddlewareDefinition> | undefined;
  store(scheme: string): Registered<StoreDefinition> | undefined;
  scheme(name: string): Registered<SchemeDefinition> | undefined;
  readonly service: FindService;
  /** Canonical names in alphabetical order. */
  names(what: ComponentKind): readonly string[];
  packageFor(what: ComponentKind, name: string): string | undefined;
}

/** Configuration keywords that cannot be component names. */
const RESERVED = ["middlewares", "custom"];

/**
 * Creates a registry from plugins, or from modules whose default export is a plugin.
 * @throws A `config` error for an invalid plugin, an unsupported API version or a duplicate name.
 */
export function createRegistry(plugins: readonly unknown[], options: RegistryOptions = {}): Registry {
  const tables = {
    endpoint: new Map<string, Registered<EndpointDefinition>>(),
    middleware: new Map<string, Registered<MiddlewareDefinition>>(),
    store: new Map<string, Registered<StoreDefinition>>(),
    scheme: new Map<string, Registered<SchemeDefinition>>(),
    service: new Map<string, Registered<object>>(),
  };
  const registered: Plugin[] = [];
  for (const value of plugins) {
    const plugin = asPlugin(value);
    if (registered.includes(plugin)) continue;
    enter(tables.endpoint, "endpoint", plugin, plugin.endpoints);
    enter(tables.middleware, "middleware", plugin, plugin.middlewares);
    enter(tables.store, "state store", plugin, plugin.stores);
    enter(tables.scheme, "URI scheme", plugin, plugin.schemes);
    // Register only the names, so that a service's properties are not mistaken for `aliases` or `shared`.
    const services = Object.keys(plugin.services ?? {}).map((name) => [name, {}] as const);
    enter(tables.service, "service", plugin, Object.fromEntries(services));
    registered.push(plugin);
  }
  const service: FindService = (name) => registered.find((plugin) => plugin.services?.[name])?.services?.[name];
  return Object.freeze({
    plugins: registered,
    endpoint: (name: string) => tables.endpoint.get(name),
    middleware: (name: string) => tables.middleware.get(name),
    store: (scheme: string) => tables.store.get(scheme),
    scheme: (name: string) => tables.scheme.get(name),
    service,
    names: (what: ComponentKind) => [...new Set([...tables[what].values()].map((entry) => entry.name))].sort(),
    packageFor: (what: ComponentKind, name: string) => options.packageFor?.(what, name),
  });
}

export function isPlugin(value: unknown): value is Plugin {
  return typeof value === "object" && value !== null && (value as { [PLUGIN_BRAND]?: unknown })[PLUGIN_BRAND] === true;
}

function asPlugin(value: unknown): Plugin {
  const plugin = isPlugin(value) ? value : (value as { default?: unknown } | null)?.default;
  if (!isPlugin(plugin)) throw coreErrors.NOT_A_PLUGIN({ what: nameOf(value) });
  checkApiVersion(plugin.name, plugin.apiVersion);
  return plugin;
}

type Entries<D> = Readonly<Record<string, D & Named>>;
type Named = Pick<EndpointDefinition, "aliases" | "shared">;

function enter<D extends object>(
  table: Map<string, Registered<D>>,
  what: string,
  plugin: Plugin,
  entries: Entries<D> = {},
): void {
  for (const [name, definition] of Object.entries(entries)) {
    const entry = { name, plugin: plugin.name, definition };
    for (const key of [name, ...(definition.aliases ?? [])]) {
      if (RESERVED.includes(key))
        throw coreErrors.BAD_PLUGIN({ plugin: plugin.name, reason: `"${key}" cannot be the name of its ${what}` });
      const other = table.get(key);
      const sharing = definition.shared && (other?.definition as Named | undefined)?.shared;
      if (other && !sharing)
        throw coreErrors.DUPLICATE_NAME({ what, name: key, first: other.plugin, second: plugin.name });

      // Schemas list the aliases of the registered definition, and a third party's copy of a shared one has none.
      const addsAliases = definition.aliases && !(other?.definition as Named | undefined)?.aliases;
      if (!other || addsAliases) table.set(key, entry);
    }
  }
}

function nameOf(value: unknown): string {
  const name = (value as { name?: unknown } | null | undefined)?.name;
  return typeof name === "string" && name !== "" ? `"${name}"` : typeName(value);
}

import { type Names, packageFor } from "@mqb/config";
import { coreErrors, createRegistry, isPlugin, type Plugin, type Registry } from "@mqb/core";
import { hostErrors } from "../errors.ts";
import type { FoundPlugin } from "./discover.ts";

export const COMPONENT_KINDS = ["endpoints", "middlewares", "stores", "schemes"] as const;
type Kind = (typeof COMPONENT_KINDS)[number];

const LABELS = { endpoints: "endpoint", middlewares: "middleware", stores: "state store", schemes: "URI scheme" };

/** The names that a route or URI uses. */
type UsedNames = Partial<Record<Kind | "services", Iterable<string>> & Pick<Names, "expressions" | "scheduler">>;

/**
 * Imports the listed plugins and those that provide the names. The registry also knows the names of the other plugins,
 * so that errors can suggest them.
 * @throws A `config` error if a required plugin is unusable, or if two plugins provide a name and neither is listed.
 */
export async function loadRegistry(found: readonly FoundPlugin[], ...names: readonly UsedNames[]): Promise<Registry> {
  const selected = selectPlugins(found, names);
  const plugins = await Promise.all(selected.map(importPlugin));
  const listed = plugins.filter((_, index) => selected[index]!.origin === "listed");
  const effective = plugins.map((plugin) => (listed.includes(plugin) ? plugin : withoutOverridden(plugin, listed)));
  const registry = createRegistry(effective, {
    // Installing a package again would not help, so only packages that are absent are suggested.
    packageFor(what, name) {
      const provider = packageFor(what, name);
      return found.some((plugin) => plugin.name === provider) ? undefined : provider;
    },
  });
  return {
    ...registry,
    names: (what) => [...new Set([...registry.names(what), ...declaredNames(found, `${what}s`)])].sort(),
  };
}

/**
 * Calls `use` with a registry for the names, and again with more plugins as long as it asks for components that are installed
 * but not imported. The expansion of a route adds components that the user has not named. `use` must have no side effects.
 * It can return early once `lacksPlugins` is true, because its result is then discarded.
 */
export async function loadOnDemand<T>(
  found: readonly FoundPlugin[],
  names: readonly UsedNames[],
  use: (registry: Registry, lacksPlugins: () => boolean) => T,
): Promise<{ readonly registry: Registry; readonly result: T }> {
  const registry = await loadRegistry(found, ...names);
  const missing: UsedNames[] = [];
  const recording =
    <Component>(kind: Kind, find: (name: string) => Component | undefined) =>
    (name: string): Component | undefined => {
      const component = find(name);
      if (!component) missing.push({ [kind]: [name] });
      return component;
    };

  const observed: Registry = {
    ...registry,
    endpoint: recording("endpoints", registry.endpoint),
    middleware: recording("middlewares", registry.middleware),
    scheme: recording("schemes", registry.scheme),
    store: recording("stores", registry.store),
    service: (name) => {
      const service = registry.service(name);
      if (!service) missing.push({ services: [name] });
      return service;
    },
  };
  const lacksPlugins = (): boolean =>
    selectPlugins(found, [...names, ...missing]).length > selectPlugins(found, names).length;

  const result = use(observed, lacksPlugins);
  return lacksPlugins() ? await loadOnDemand(found, [...names, ...missing], use) : { registry, result };
}

/** Imports every plugin that has a valid manifest or is listed. */
export function loadAll(found: readonly FoundPlugin[]): Promise<Registry> {
  const expressions = found.some((plugin) => plugin.manifest?.services.includes("expressions"));
  return loadRegistry(
    found,
    { expressions, scheduler: true },
    ...COMPONENT_KINDS.map((kind) => ({ [kind]: declaredNames(found, kind) })),
  );
}

export async function importPlugin(found: FoundPlugin): Promise<Plugin> {
  const module = await found.import().catch((cause: unknown) => {
    throw hostErrors.PLUGIN_LOAD({ plugin: found.name }, { cause });
  });
  const value = (module as { default?: unknown }).default;
  // `createRegistry` rejects this placeholder with an error that names the package.
  if (!isPlugin(value)) return { name: found.name } as Plugin;
  checkManifest(found, value);
  return value;
}

export function providersOfService(found: readonly FoundPlugin[], name: string): FoundPlugin[] {
  return found.filter(({ manifest, claims }) => (manifest?.services ?? claims).includes(name));
}

function declaredNames(found: readonly FoundPlugin[], kind: Kind): string[] {
  return found.flatMap((plugin) => plugin.manifest?.[kind] ?? []);
}

function selectPlugins(found: readonly FoundPlugin[], used: readonly UsedNames[]): readonly FoundPlugin[] {
  const selected = new Set(found.filter((plugin) => plugin.origin === "listed"));
  const select = (what: string, name: string, providers: readonly FoundPlugin[]): void => {
    // A shared name needs all its providers: each SQL plugin adds a driver to `sqlx`.
    const isShared = providers.every((plugin) => plugin.manifest?.shared.includes(name));
    const chosen = isShared ? providers : preferred(providers);
    const [first, second] = chosen;
    if (!isShared && first && second)
      throw coreErrors.DUPLICATE_NAME({ what, name, first: first.name, second: second.name });
    for (const plugin of chosen) selected.add(plugin);
  };
  for (const kind of COMPONENT_KINDS) {
    for (const name of used.flatMap((names) => [...(names[kind] ?? [])])) {
      const providers = found.filter(({ manifest, claims }) => (manifest?.[kind] ?? claims).includes(name));
      select(LABELS[kind], name, providers);
    }
  }
  const services = used.flatMap((names) => [...(names.services ?? [])]);
  if (used.some((names) => names.expressions)) services.push("expressions");
  if (used.some((names) => names.scheduler)) services.push("scheduler");
  for (const name of services) select("service", name, providersOfService(found, name));
  for (const plugin of selected) if (plugin.problem) throw plugin.problem;
  return found.filter((plugin) => selected.has(plugin));
}

/** Listed plugins take precedence, and those of the installation are the fallback. */
function preferred(providers: readonly FoundPlugin[]): readonly FoundPlugin[] {
  const listed = providers.filter((plugin) => plugin.origin === "listed");
  const local = providers.filter((plugin) => plugin.origin !== "installed");
  return [listed, local].find((group) => group.length > 0) ?? providers;
}

/**
 * Plugins are selected by their manifests, so a mismatch would surface as a misleading "not installed" error. A plugin
 * that the user listed is always imported and may have a manifest without any names.
 */
function checkManifest({ name: packageName, manifest, origin }: FoundPlugin, plugin: Plugin): void {
  if (!manifest || (origin === "listed" && COMPONENT_KINDS.every((kind) => manifest[kind].length === 0))) return;
  for (const kind of COMPONENT_KINDS) {
    const provided = Object.entries(plugin[kind] ?? {}).flatMap(([name, component]) => [
      name,
      ...((component as { aliases?: readonly string[] }).aliases ?? []),
    ]);
    const subject = { plugin: packageName, what: LABELS[kind] };
    const missing = manifest[kind].find((name) => !provided.includes(name));
    if (missing !== undefined) throw hostErrors.PLUGIN_MANIFEST({ ...subject, name: missing });
    const undeclared = provided.find((name) => !manifest[kind].includes(name));
    if (undeclared !== undefined) throw hostErrors.PLUGIN_UNDECLARED({ ...subject, name: undeclared, list: kind });
  }
}

/** Removes the components that a listed plugin also provides. */
function withoutOverridden(plugin: Plugin, listed: readonly Plugin[]): Plugin {
  if (listed.length === 0) return plugin;
  const components = COMPONENT_KINDS.map((kind) => {
    const overridden = listed.flatMap((other) => Object.keys(other[kind] ?? {}));
    return [
      kind,
      Object.fromEntries(Object.entries(plugin[kind] ?? {}).filter(([name]) => !overridden.includes(name))),
    ];
  });
  const { expressions: _, ...otherServices } = plugin.services ?? {};
  const services = listed.some((other) => other.services?.expressions) ? otherServices : plugin.services;
  return { ...plugin, ...Object.fromEntries(components), services } as Plugin;
}

import { type Names, packageFor } from "@mqb/config/uri";
import { createRegistry, isPlugin, type Plugin, type Registry } from "@mqb/core";
import { cliErrors } from "../errors.ts";
import type { FoundPlugin } from "./discover.ts";
import { selectPlugins } from "./select.ts";

type Kind = "endpoints" | "middlewares" | "stores" | "schemes";
const KINDS = {
  endpoints: "endpoint",
  middlewares: "middleware",
  stores: "state store",
  schemes: "URI scheme",
} as const;

/**
 * Imports the plugins that the names need and makes a registry of them. Names that are found but not loaded are still
 * known to it, so that a message can suggest them.
 */
export async function loadRegistry(found: readonly FoundPlugin[], names: Names): Promise<Registry> {
  const selected = selectPlugins(found, names);
  const loaded = await Promise.all(
    selected.map(async (plugin) => ({ found: plugin, plugin: await importPlugin(plugin) })),
  );
  // What the user listed takes a name away from whoever else brings it.
  const taken = loaded.filter((one) => one.found.origin === "listed").map((one) => one.plugin);
  const plugins = loaded.map((one) => (taken.includes(one.plugin) ? one.plugin : without(one.plugin, taken)));
  const registry = createRegistry(plugins, {
    // Installing a package again would not help, so only packages that are absent are suggested.
    packageFor(what, name) {
      const provider = packageFor(what, name);
      return found.some((plugin) => plugin.name === provider) ? undefined : provider;
    },
  });
  return { ...registry, names: (what) => [...new Set([...registry.names(what), ...offered(found, what)])].sort() };
}

async function importPlugin(found: FoundPlugin): Promise<Plugin> {
  let module: unknown;
  try {
    module = await found.import();
  } catch (error) {
    throw cliErrors.PLUGIN_LOAD({ plugin: found.name }, { cause: error });
  }
  const value = (module as { default?: unknown }).default;
  // createRegistry says what is wrong with a value that is no plugin; it needs a name to say it of.
  if (!isPlugin(value)) return { name: found.name } as Plugin;
  checkManifest(found, value);
  return value;
}

/**
 * Plugins are selected by their manifests, so a mismatch would surface as a misleading "not installed" error. A plugin
 * that the user listed is always imported and may have a manifest without any names.
 */
export function checkManifest(found: FoundPlugin, plugin: Plugin): void {
  const { manifest } = found;
  if (!manifest) return;
  const isEmpty = (Object.keys(KINDS) as Kind[]).every((kind) => manifest[kind].length === 0);
  if (isEmpty && found.origin === "listed") return;
  for (const [kind, what] of Object.entries(KINDS) as [Kind, string][]) {
    const brought = new Set(
      Object.entries(plugin[kind] ?? {}).flatMap(([name, one]) => [
        name,
        ...((one as { aliases?: readonly string[] }).aliases ?? []),
      ]),
    );
    const missing = manifest[kind].find((name) => !brought.has(name));
    if (missing !== undefined) throw cliErrors.PLUGIN_MANIFEST({ plugin: found.name, what, name: missing });
    const undeclared = [...brought].find((name) => !manifest[kind].includes(name));
    if (undeclared !== undefined)
      throw cliErrors.PLUGIN_UNDECLARED({ plugin: found.name, what, name: undeclared, list: kind });
  }
}

function without(plugin: Plugin, taken: readonly Plugin[]): Plugin {
  const kept = (kind: Kind): object => {
    const theirs = new Set(taken.flatMap((one) => Object.keys(one[kind] ?? {})));
    return Object.fromEntries(Object.entries(plugin[kind] ?? {}).filter(([name]) => !theirs.has(name)));
  };
  const reduced = {
    ...plugin,
    endpoints: kept("endpoints"),
    middlewares: kept("middlewares"),
    stores: kept("stores"),
    schemes: kept("schemes"),
    ...(taken.some((one) => one.expressions) ? { expressions: undefined } : {}),
  };
  return (taken.length === 0 ? plugin : reduced) as Plugin;
}

function offered(
  found: readonly FoundPlugin[],
  what: "endpoint" | "middleware" | "store" | "scheme",
): readonly string[] {
  return found.flatMap((plugin) => plugin.manifest?.[`${what}s`] ?? []);
}

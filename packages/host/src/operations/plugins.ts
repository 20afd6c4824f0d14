import { knownNames, packageFor } from "@mqb/config";
import { nearest, ROUTE_FIELDS } from "@mqb/core";
import * as z from "zod";
import { availablePlugins } from "../configuration/load.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, verbatim } from "../operation.ts";
import type { FoundPlugin } from "../plugins/discover.ts";
import { fieldSchema, fieldsOf, typeOf } from "../plugins/fields.ts";
import { COMPONENT_KINDS } from "../plugins/load.ts";
import { type ComponentSchema, mapValues, type PluginSchema, schemaOf } from "../plugins/schema.ts";

const SINGULAR_KINDS = ["endpoint", "middleware", "store", "scheme"] as const;
const CORE_KEYWORDS: readonly string[] = ["route", "routes", "middlewares", "consumers", "publishers", ...ROUTE_FIELDS];

const identitySchema = z.object({
  name: z.string(),
  version: z.string().nullable(),
  origin: z.enum(["listed", "project", "bundled", "installed"]),
  location: z.string(),
});

const componentSchema = z.object({
  description: z.string(),
  aliases: z.array(z.string()).readonly(),
  input: z.boolean(),
  output: z.boolean(),
  type: z.string().describe("The type of the whole configuration value"),
  fields: z.array(fieldSchema),
});

const names = z.array(z.string()).readonly();

function identityOf({ name, version, origin, location }: FoundPlugin): z.input<typeof identitySchema> {
  return { name, version: version ?? null, origin, location };
}

export const pluginsList = defineOperation({
  name: "plugins_list",
  description: "List the available plugins from their manifests, without importing them",
  mutates: false,
  input: z.strictObject({}),
  output: z.array(
    identitySchema.extend({
      endpoints: names,
      middlewares: names,
      stores: names,
      schemes: names,
      expressions: z.boolean(),
      problem: z.string().optional().describe("Why the manifest is unusable"),
    }),
  ),
  run: async (_, context) =>
    (await availablePlugins(context)).map((plugin) => {
      const { endpoints = [], middlewares = [], stores = [], schemes = [], services = [] } = plugin.manifest ?? {};
      const expressions = services.includes("expressions");
      const problem = plugin.problem && { problem: plugin.problem.message };
      return { ...identityOf(plugin), endpoints, middlewares, stores, schemes, expressions, ...problem };
    }),
});

export const pluginsInfo = defineOperation({
  name: "plugins_info",
  description: "Return the options of a plugin, or of one endpoint, middleware, store or URI scheme",
  mutates: false,
  input: z.strictObject({ name: z.string() }),
  output: z.array(
    identitySchema.extend({
      endpoints: verbatim(z.record(z.string(), componentSchema)),
      middlewares: verbatim(z.record(z.string(), componentSchema)),
      stores: verbatim(z.record(z.string(), z.object({ description: z.string(), durable: z.boolean() }))),
      schemes: verbatim(z.record(z.string(), z.object({ endpoint: z.string() }))),
    }),
  ),
  async run({ name }, context) {
    const found = await availablePlugins(context);
    const named = found.filter((plugin) => plugin.name === name);
    // A plugin without a manifest has to be imported to learn what it provides.
    const mayProvide = ({ manifest, problem }: FoundPlugin): boolean =>
      !problem && (!manifest || COMPONENT_KINDS.some((kind) => manifest[kind].includes(name)));
    const results = [];
    for (const plugin of named.length > 0 ? named : found.filter(mayProvide)) {
      const schema = named.length > 0 ? await schemaOf(plugin) : select(await schemaOf(plugin), name);
      if (named.length === 0 && COMPONENT_KINDS.every((kind) => Object.keys(schema[kind]).length === 0)) continue;
      const endpoints = mapValues(schema.endpoints, toComponent);
      results.push({
        ...identityOf(plugin),
        ...schema,
        endpoints,
        middlewares: mapValues(schema.middlewares, toComponent),
      });
    }
    if (results.length === 0) throw unknownName(name, found);
    return results;
  },
});

function toComponent({ schema, ...component }: ComponentSchema): z.input<typeof componentSchema> {
  return { ...component, type: schema ? typeOf(schema, schema) : "any", fields: schema ? fieldsOf(schema) : [] };
}

/** Keeps the components that have this name or alias. */
function select(schema: PluginSchema, name: string): PluginSchema {
  const filter = <T extends object>(components: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(
      Object.entries(components).filter(
        ([key, component]) => key === name || (component as Partial<ComponentSchema>).aliases?.includes(name),
      ),
    );
  const { endpoints, middlewares, stores, schemes } = schema;
  return {
    endpoints: filter(endpoints),
    middlewares: filter(middlewares),
    stores: filter(stores),
    schemes: filter(schemes),
  };
}

/** The error for a name that no available plugin provides. */
export function unknownName(name: string, found: readonly FoundPlugin[]): Error {
  const missingProvider = (component: string): string | undefined =>
    SINGULAR_KINDS.flatMap((kind) => packageFor(kind, component) ?? []).find(
      (provider) => !found.some((plugin) => plugin.name === provider),
    );
  const error = (hint: string, installable = false): Error => hostErrors.PLUGIN_UNKNOWN({ name, hint, installable });
  const provider = missingProvider(name);
  if (provider !== undefined) return error(`install ${provider}`, true);
  if (CORE_KEYWORDS.includes(name)) return error("it is a keyword of the configuration: see `mqb schema`");
  const available = found.flatMap((plugin) => [
    plugin.name,
    ...COMPONENT_KINDS.flatMap((kind) => plugin.manifest?.[kind] ?? []),
  ]);
  const candidates = [...available, ...SINGULAR_KINDS.flatMap((kind) => knownNames(kind))];
  const similar = nearest(
    name,
    candidates.filter((candidate) => candidate !== name),
  );
  if (similar === undefined) return error("see `mqb list`");
  const install = available.includes(similar) ? undefined : missingProvider(similar);
  return error(`did you mean "${similar}"? ${install === undefined ? "See `mqb list`" : `install ${install}`}`);
}

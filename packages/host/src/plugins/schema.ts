import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isPlugin, type Plugin } from "@mqb/core";
import { type ConfigSchema, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";
import { hostErrors } from "../errors.ts";
import type { FoundPlugin } from "./discover.ts";
import { importPlugin } from "./load.ts";

/** An endpoint or a middleware. */
export interface ComponentSchema {
  readonly description: string;
  readonly aliases: readonly string[];
  readonly input: boolean;
  readonly output: boolean;
  /** Absent if the plugin's schema library cannot produce JSON Schema. */
  readonly schema?: JsonSchema;
}

/** The contents of a plugin's schema.json. */
export interface PluginSchema {
  readonly endpoints: Readonly<Record<string, ComponentSchema>>;
  readonly middlewares: Readonly<Record<string, ComponentSchema>>;
  readonly stores: Readonly<Record<string, { readonly description: string; readonly durable: boolean }>>;
  readonly schemes: Readonly<Record<string, { readonly endpoint: string }>>;
}

/** Reads a plugin's schema.json, or imports the plugin if it has none. */
export async function schemaOf(found: FoundPlugin): Promise<PluginSchema> {
  if (found.problem) throw found.problem;
  if (found.manifest?.schema === undefined) return await importedSchema(found);
  const path = join(found.location, found.manifest.schema);
  try {
    const {
      endpoints = {},
      middlewares = {},
      stores = {},
      schemes = {},
    } = JSON.parse(readFileSync(path, "utf8")) as Partial<PluginSchema>;
    return { endpoints, middlewares, stores, schemes };
  } catch (cause) {
    throw hostErrors.PLUGIN_SCHEMA({ plugin: found.name, path }, { cause });
  }
}

async function importedSchema(found: FoundPlugin): Promise<PluginSchema> {
  const plugin: unknown = await importPlugin(found);
  if (!isPlugin(plugin))
    throw hostErrors.PLUGIN_LOAD({ plugin: found.name }, { cause: new Error("its default export is not a plugin") });
  return describe(plugin);
}

function describe({ endpoints, middlewares, stores, schemes }: Plugin): PluginSchema {
  return {
    endpoints: mapValues(endpoints, componentSchema),
    middlewares: mapValues(middlewares, componentSchema),
    stores: mapValues(stores, ({ description, durable }) => ({ description, durable })),
    schemes: mapValues(schemes, ({ endpoint }) => ({ endpoint })),
  };
}

function componentSchema(definition: {
  readonly description: string;
  readonly schema: ConfigSchema;
  readonly aliases?: readonly string[];
  readonly input?: unknown;
  readonly output?: unknown;
}): ComponentSchema {
  const schema = jsonSchemaOf(definition.schema);
  const { description, aliases = [], input, output } = definition;
  return { description, aliases, input: !!input, output: !!output, ...(schema ? { schema } : {}) };
}

export function mapValues<T, R>(record: Readonly<Record<string, T>> = {}, map: (value: T) => R): Record<string, R> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}

import type { Registered, Registry } from "@mqb/core";
import { type ConfigSchema, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";
import { type Field, fieldOf } from "./field.ts";

/** Caches the JSON Schemas of definitions for one check. Generating them costs more than the check itself. */
export interface Schemas {
  of(schema: ConfigSchema): JsonSchema;
  /** The root field of a configuration schema. */
  field(schema: ConfigSchema): Field;
}

export function createSchemas(): Schemas {
  const generated = new Map<ConfigSchema, JsonSchema>();
  const fields = new Map<ConfigSchema, Field>();
  const of = (schema: ConfigSchema): JsonSchema => memoize(generated, schema, () => jsonSchemaOf(schema) ?? {});
  return { of, field: (schema) => memoize(fields, schema, () => fieldOf(of(schema), of(schema))) };
}

/** Wraps a registry so that each JSON Schema is generated once. Use it in a host that validates repeatedly. */
export function withCachedSchemas(registry: Registry): Registry {
  const endpoints = new Map<string, ReturnType<Registry["endpoint"]>>();
  const middlewares = new Map<string, ReturnType<Registry["middleware"]>>();
  // Misses are not cached, because documents may contain arbitrary names.
  return {
    ...registry,
    endpoint: (name) => endpoints.get(name) ?? cacheIfFound(endpoints, name, withCachedSchema(registry.endpoint(name))),
    middleware: (name) =>
      middlewares.get(name) ?? cacheIfFound(middlewares, name, withCachedSchema(registry.middleware(name))),
  };
}

function withCachedSchema<D extends { readonly schema: ConfigSchema }>(
  found: Registered<D> | undefined,
): Registered<D> | undefined {
  if (!found) return undefined;
  const standard = found.definition.schema["~standard"];
  const { jsonSchema } = standard;
  if (!jsonSchema) return found;
  let generated: Record<string, unknown> | undefined;
  const input: typeof jsonSchema.input = (options) => {
    generated ??= jsonSchema.input(options);
    return generated;
  };
  const schema: ConfigSchema = { "~standard": { ...standard, jsonSchema: { input } } };
  return { ...found, definition: { ...found.definition, schema } };
}

function cacheIfFound<V>(map: Map<string, V>, name: string, value: V | undefined): V | undefined {
  if (value !== undefined) map.set(name, value);
  return value;
}

function memoize<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  if (map.has(key)) return map.get(key)!;
  const value = create();
  map.set(key, value);
  return value;
}

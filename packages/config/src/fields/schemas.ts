import { type ConfigSchema, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";
import { type Field, fieldOf } from "./field.ts";

/** The JSON Schemas of definitions and their fields. */
export interface Schemas {
  of(schema: ConfigSchema): JsonSchema;
  /** The root field of a configuration schema. */
  field(schema: ConfigSchema): Field;
}

export function createSchemas(): Schemas {
  const fields = new Map<ConfigSchema, Field>();
  const of = (schema: ConfigSchema): JsonSchema => jsonSchemaOf(schema) ?? {};
  return {
    of,
    field(schema) {
      const root = of(schema);
      if (!fields.has(schema)) fields.set(schema, fieldOf(root, root));
      return fields.get(schema)!;
    },
  };
}

import type { ConfigSchema, JsonSchema } from "@mqb/core/plugin";

/**
 * Allows a string in place of an object: `filter: "a > 1"` for `filter: { expression: "a > 1" }`. Errors come from the
 * object schema, so they name the field.
 */
export function withShorthand<C>(schema: ConfigSchema<C>, key: string, description: string): ConfigSchema<C> {
  const { validate, jsonSchema, vendor } = schema["~standard"];
  return {
    "~standard": {
      version: 1,
      vendor,
      validate: (value) => validate(typeof value === "string" ? { [key]: value } : value),
      ...(jsonSchema && {
        jsonSchema: {
          input: (options) => {
            const { $schema, ...object } = jsonSchema.input(options);
            const text = { ...annotationsOf((object as JsonSchema).properties?.[key]), type: "string", description };
            return { ...($schema === undefined ? {} : { $schema }), ...annotationsOf(object), anyOf: [text, object] };
          },
        },
      }),
    },
  };
}

/** The shorthand inherits the annotations of the field and of the object. */
function annotationsOf(schema: unknown): Record<string, unknown> {
  return Object.fromEntries(Object.entries(schema ?? {}).filter(([name]) => name.startsWith("x-mqb-")));
}

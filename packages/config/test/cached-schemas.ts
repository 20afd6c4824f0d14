import { type ConfigSchema, definePlugin, type Plugin } from "@mqb/core/plugin";

/** Caches a plugin's JSON Schemas, which would otherwise dominate tests that parse thousands of URIs. */
export function withCachedSchemas(plugin: Plugin): Plugin {
  const cached = <D extends { readonly schema: ConfigSchema }>(definitions: Readonly<Record<string, D>> = {}) =>
    Object.fromEntries(
      Object.entries(definitions).map(([name, definition]) => [
        name,
        { ...definition, schema: cachedSchema(definition.schema) },
      ]),
    );
  return definePlugin({
    ...plugin,
    endpoints: cached(plugin.endpoints),
    middlewares: cached(plugin.middlewares),
  });
}

function cachedSchema(schema: ConfigSchema): ConfigSchema {
  const standard = schema["~standard"];
  let generated: Record<string, unknown> | undefined;
  return {
    "~standard": {
      version: 1,
      vendor: standard.vendor,
      validate: (value) => standard.validate(value),
      jsonSchema: { input: (options) => (generated ??= standard.jsonSchema!.input(options)) },
    },
  };
}

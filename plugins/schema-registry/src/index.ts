import { API_VERSION, defineMiddleware, definePlugin, type Plugin } from "@mqb/sdk";
import { check, type SchemaRegistryConfig, schema } from "./config.ts";
import { input, output } from "./middleware.ts";

export type { SchemaRegistryConfig };

declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    schema_registry: SchemaRegistryConfig;
  }
}

/** The `schema_registry` middleware. */
const plugin: Plugin = definePlugin({
  name: "@mqb/schema-registry",
  apiVersion: API_VERSION,
  middlewares: {
    schema_registry: defineMiddleware({
      description: "Converts between JSON and Avro, Protobuf or JSON Schema messages in Confluent's wire format",
      schema,
      check,
      input,
      output,
    }),
  },
});
export default plugin;

import type { EndpointHints, InputCapabilities, OutputCapabilities } from "../../src/contract/capabilities.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import type { EndpointDefinition, MiddlewareDefinition } from "../../src/contract/definition.ts";
import type { Consumer, Publisher } from "../../src/contract/endpoint.ts";
import type { MaybePromise } from "../../src/contract/maybe-promise.ts";
import { API_VERSION, type Plugin, type PluginDefinition } from "../../src/contract/plugin.ts";
import type { ConfigSchema } from "../../src/contract/schema.ts";
import { definePlugin } from "../../src/plugin/define.ts";

export const INPUT: InputCapabilities = {
  redelivery: "durable",
  orderedCommit: false,
  replies: false,
  stableIds: false,
  positions: "none",
  bounded: true,
  changes: false,
  listener: false,
  advances: true,
};

export const OUTPUT: OutputCapabilities = {
  confirms: true,
  replies: false,
  ordered: false,
  idempotent: false,
};

/** A schema that accepts any configuration. */
export const anything: ConfigSchema = {
  "~standard": { version: 1, vendor: "fake", validate: (value) => ({ value }) },
};

/** A schema for a map with exactly these fields, of which the required ones are strings. Reports issues like zod. */
export function fields(names: readonly string[], required: readonly string[] = []): ConfigSchema {
  return {
    "~standard": {
      version: 1,
      vendor: "fake",
      validate: (value) => {
        if (typeof value !== "object" || value === null || Array.isArray(value))
          return { issues: [{ message: "expected a map", path: [] }] };
        const record = value as Record<string, unknown>;
        const invalid = required
          .filter((name) => typeof record[name] !== "string")
          .map((name) => ({ message: "expected a string", path: [name] }));
        const unknown = Object.keys(record).filter((key) => !names.includes(key));
        const issues = [...invalid, ...(unknown.length > 0 ? [{ message: "unknown", path: [], keys: unknown }] : [])];
        return issues.length > 0 ? { issues } : { value };
      },
      jsonSchema: {
        input: () => ({ type: "object", properties: Object.fromEntries(names.map((name) => [name, {}])) }),
      },
    },
  };
}

export function source(
  open: (config: unknown, context: OpenContext) => MaybePromise<Consumer>,
  capabilities: Partial<InputCapabilities> = {},
): EndpointDefinition {
  return { description: "", schema: anything, input: { capabilities: () => ({ ...INPUT, ...capabilities }), open } };
}

export function sink(
  open: (config: unknown, context: OpenContext) => MaybePromise<Publisher>,
  capabilities: Partial<OutputCapabilities> = {},
  hints: EndpointHints = {},
): EndpointDefinition {
  return {
    description: "",
    schema: anything,
    output: { capabilities: () => ({ ...OUTPUT, ...capabilities }), hints: () => hints, open },
  };
}

export function middleware(definition: Partial<MiddlewareDefinition>): MiddlewareDefinition {
  return { description: "", schema: anything, ...definition };
}

export function plugin(definition: Partial<PluginDefinition>): Plugin {
  return definePlugin({ name: "fake", apiVersion: API_VERSION, ...definition });
}

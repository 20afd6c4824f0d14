import type { Registered, Registry } from "@mqb/core";
import {
  type CheckContext,
  type EndpointDefinition,
  isMap,
  isMqbError,
  type JsonSchema,
  jsonSchemaOf,
  type MiddlewareDefinition,
  type Side,
} from "@mqb/core/plugin";
import { orVariable, ref } from "./node.ts";

export type Kind = "endpoint" | "middleware";
/** Whether a route is written with `input` and `output`, or with `from`, `steps` and `to`. */
export type Form = "long" | "short";
type Definition = EndpointDefinition | MiddlewareDefinition;

/** Endpoints that the specification calls structural although they contain no other endpoint. */
const SELF_CONTAINED = ["null", "response", "static", "stream_buffer"].map((name) => `endpoint.${name}`);

const SIDES: readonly Side[] = ["input", "output"];
const FORMS: readonly Form[] = ["long", "short"];

/** The schema of a nested endpoint. */
const NESTED = {
  long: { input: "inputEndpoint", output: "outputEndpoint" },
  short: { input: "source", output: "target" },
};

/** The schemas of all endpoints and middlewares, keyed by `definitionName`. */
export function definitionSchemas(registry: Registry): Readonly<Record<string, JsonSchema>> {
  const schemas: Record<string, JsonSchema> = {};
  for (const kind of ["endpoint", "middleware"] as const) {
    for (const side of SIDES) {
      for (const { name, definition } of availableDefinitions(registry, kind, side)) {
        for (const form of FORMS) {
          const key = definitionName(kind, name, definition, side, form);
          schemas[key] ??= definitionSchema(key, definition, side, form);
        }
      }
    }
  }
  return schemas;
}

/** The definitions available on a side, sorted by name. */
export function availableDefinitions(registry: Registry, kind: Kind, side: Side): readonly Registered<Definition>[] {
  return registry
    .names(kind)
    .map((name): Registered<Definition> | undefined => registry[kind](name))
    .filter((item) => item !== undefined)
    .filter((item) => item.definition[side] !== undefined);
}

/**
 * Both sides share a schema unless it contains an endpoint on the owner's side. Both forms share one unless it contains
 * any endpoint, or the short form requires fewer options.
 */
export function definitionName(kind: Kind, name: string, definition: Definition, side: Side, form: Form): string {
  const root = jsonSchemaOf(definition.schema) ?? {};
  const text = JSON.stringify(root);
  const isSided = text.includes('"x-mqb-endpoint":"same"');
  const requiresFewer = requiredOf(definition, form).length < requiredOf(definition, "long").length;
  const hasOwnForm = form === "short" && (requiresFewer || text.includes('"x-mqb-endpoint"'));
  return `${kind}.${name}${isSided ? `.${side}` : ""}${hasOwnForm ? ".short" : ""}`;
}

function requiredOf(definition: Definition, form: Form): readonly string[] {
  const required = (jsonSchemaOf(definition.schema)?.["required"] ?? []) as readonly string[];
  const defaults = defaultsOf(definition, form);
  return required.filter((name) => !Object.hasOwn(defaults, name));
}

/** The options that the expansion adds to a step that has none. */
function defaultsOf({ commands }: Definition, form: Form): object {
  if (form === "long" || typeof commands?.copy !== "function") return {};
  try {
    return Object(
      commands.copy({}, { movesRecords: false, mayHaveChanges: false, state: () => ({ name: "", path: undefined }) }),
    );
  } catch (error) {
    if (isMqbError(error)) return {};
    throw error;
  }
}

/** Whether the configuration may be omitted. */
export function hasOptionalConfig(definition: Definition, form: Form): boolean {
  const result = definition.schema["~standard"].validate(defaultsOf(definition, form));
  return !(result instanceof Promise) && !result.issues;
}

function definitionSchema(key: string, definition: Definition, side: Side, form: Form): JsonSchema {
  const root = jsonSchemaOf(definition.schema);
  // Without a JSON Schema, accept any value.
  if (!root) return { description: definition.description };
  const own = "required" in root ? { ...root, required: requiredOf(definition, form) } : root;
  const { $schema: _, ...schema } = embedded(own, `#/$defs/${key}`, side, form);
  const isStructural = ("structural" in definition && definition.structural) || SELF_CONTAINED.includes(key);
  const size = "open" in (definition.output ?? {}) ? batchSizeOf(definition as EndpointDefinition, root) : undefined;
  return {
    ...schema,
    description: definition.description,
    ...(isStructural && { format: "structural_endpoint" }),
    ...(size === undefined ? {} : { "x-mqb-default-batch-size": size }),
  };
}

/** Rebases a schema's references for embedding and points nested endpoints to the document's definitions. */
function embedded(schema: JsonSchema, base: string, side: Side, form: Form): JsonSchema {
  const nested = schema["x-mqb-endpoint"];
  if (typeof nested === "string") {
    const { description, examples } = schema;
    const target = ref(NESTED[form][nested === "same" ? side : (nested as Side)]);
    return { ...(description === undefined ? {} : { description }), ...(examples ? { examples } : {}), ...target };
  }
  const result: Record<string, unknown> = {};
  for (const [keyword, value] of Object.entries(schema)) {
    if (keyword === "$ref" && typeof value === "string") result[keyword] = value.replace(/^#/, base);
    else if (keyword === "secret") result["x-mqb-secret"] = value;
    else result[keyword] = embeddedValue(keyword, value, base, side, form);
  }
  return orVariable(result);
}

const IN_MAPS = ["properties", "patternProperties", "$defs", "dependentSchemas"];
const IN_LISTS = ["anyOf", "oneOf", "allOf", "prefixItems"];
const SINGLE = ["items", "additionalProperties", "propertyNames", "not", "contains"];

function embeddedValue(keyword: string, value: unknown, base: string, side: Side, form: Form): unknown {
  const inner = (item: unknown): unknown => (isMap(item) ? embedded(item, base, side, form) : item);
  if (IN_MAPS.includes(keyword) && isMap(value)) {
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, inner(item)]));
  }
  if (IN_LISTS.includes(keyword) && Array.isArray(value)) return value.map(inner);
  // Property names cannot be variables.
  return SINGLE.includes(keyword) && keyword !== "propertyNames" ? inner(value) : value;
}

/** The default batch size of a sink in its minimal configuration. */
function batchSizeOf(definition: EndpointDefinition, root: JsonSchema): number | undefined {
  const required = (root["required"] ?? []) as readonly string[];
  const minimal = Object.fromEntries(
    required.map((name) => [name, (root.properties?.[name]?.["examples"] as readonly unknown[] | undefined)?.[0]]),
  );
  const result = definition.schema["~standard"].validate(minimal);
  if (definition.children || result instanceof Promise || result.issues) return undefined;
  const context: CheckContext = {
    side: "output",
    route: "route",
    allowFaultInjection: false,
    middlewares: [],
    children: [],
    path: "output",
    tables: {},
    service: () => undefined,
  };
  try {
    return definition.output!.hints?.(result.value, context).defaultBatchSize;
  } catch (error) {
    if (isMqbError(error)) return undefined;
    throw error;
  }
}

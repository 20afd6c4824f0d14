import type { ResolvedEndpoint, RoutePlan } from "@mqb/core";
import { formatPath } from "@mqb/core";
import { type ConfigSchema, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";

/** The URL of a state store and its location in the route. */
export interface StoreReference {
  readonly path: string;
  readonly url: string;
}

/** The input, the output, the dead-letter endpoint and all endpoints nested in them or in their middlewares. */
export function endpointsOf({ input, output, deadLetter }: RoutePlan): ResolvedEndpoint[] {
  const withChildren = (endpoint: ResolvedEndpoint): ResolvedEndpoint[] => [
    endpoint,
    ...endpoint.children.flatMap(withChildren),
  ];
  return [input, output, deadLetter].filter((endpoint) => endpoint !== undefined).flatMap(withChildren);
}

/** Whether senders connect to the route's source. A step that stores messages hides that in the input's capabilities. */
export function hasListener({ input }: RoutePlan): boolean {
  return input.input.listener || input.middlewares.some(({ below }) => "listener" in below && below.listener);
}

/** The distinct state stores that the endpoints, the middlewares and the schedule of a route use. */
export function storesOf(plan: RoutePlan): StoreReference[] {
  const found: StoreReference[] = [];
  for (const endpoint of endpointsOf(plan)) {
    collect(endpoint.definition.schema, endpoint.config, formatPath(endpoint.configPath), found);
    for (const { definition, config, path } of endpoint.middlewares)
      collect(definition.schema, config, formatPath(path), found);
  }
  if (plan.schedule?.store !== undefined) found.push({ path: "schedule.store", url: plan.schedule.store });
  return found.filter((store, index) => found.findIndex((other) => other.url === store.url) === index);
}

function collect(schema: ConfigSchema, config: unknown, path: string, found: StoreReference[]): void {
  const root = jsonSchemaOf(schema);
  if (root) walk(root, config, path, found);
}

/** Collects the fields that the schema marks as store URLs. */
function walk(schema: JsonSchema, value: unknown, path: string, found: StoreReference[]): void {
  if (schema["x-mqb-store"] === true && typeof value === "string") {
    found.push({ path, url: value });
    return;
  }
  for (const key of ["anyOf", "oneOf", "allOf"])
    for (const part of (schema[key] as readonly JsonSchema[] | undefined) ?? []) walk(part, value, path, found);
  if (typeof value !== "object" || value === null) return;
  for (const [key, member] of Object.entries(value)) {
    const inner = schema.properties?.[key];
    if (inner) walk(inner, member, `${path}.${key}`, found);
  }
}

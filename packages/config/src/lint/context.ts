import type { ResolvedEndpoint, RoutePlan } from "@mqb/core";
import { isMap, type MessageEffects, type Side } from "@mqb/core/plugin";
import { entriesOf, type Path, valueAt } from "../document/source-map.ts";
import { annotatedMembers, entryOf, type Field, memberOf } from "../fields/field.ts";
import { HANDLER_FIELD } from "../fields/handler.ts";
import { RETRY_FIELD } from "../fields/retry.ts";
import type { Schemas } from "../fields/schemas.ts";

/** A valid route, prepared for linting. */
export interface LintContext {
  readonly name: string;
  readonly plan: RoutePlan;
  /** The route was written in the short form. */
  readonly isExpanded: boolean;
  readonly isCopy: boolean;
  /** All endpoints, including nested ones, outermost first. */
  readonly endpoints: readonly EndpointComponent[];
  /** All endpoints and middlewares, the handler and `retry`. */
  readonly components: readonly Component[];
}

/** One endpoint or middleware of a route, or its handler or `retry`. */
export interface Component {
  /** How messages name it. For an endpoint this is its URI scheme, so compare `endpoint.type` instead. */
  readonly name: string;
  readonly side: Side;
  /** The path of its configuration, relative to the route. */
  readonly path: Path;
  /** Validated, with defaults applied. */
  readonly config: unknown;
  /** Before validation. Undefined if it is defined outside the route, as with `ref`. */
  readonly written: unknown;
  readonly field: Field;
  readonly effects?: MessageEffects | undefined;
  /** The configured scalar values that a schema describes, excluding those of nested endpoints. */
  readonly leaves: readonly Leaf[];
}

export interface EndpointComponent extends Component {
  readonly endpoint: ResolvedEndpoint;
  /** In configuration order: the last entry runs first. */
  readonly middlewares: readonly Component[];
  /** For an endpoint nested in a middleware, the endpoint that the middleware wraps. */
  readonly wrapped?: EndpointComponent;
}

/** A configured scalar value with its schema information. */
export interface Leaf {
  /** Relative to the component's configuration. */
  readonly path: Path;
  readonly value: unknown;
  readonly field: Field;
  /** Annotations of the field and its ancestors. */
  readonly annotations: Readonly<Record<string, unknown>>;
}

export function createLintContext(
  {
    name,
    config,
    plan,
    isExpanded = false,
    isCopy = false,
  }: {
    readonly name: string;
    readonly config: unknown;
    readonly plan: RoutePlan;
    readonly isExpanded?: boolean | undefined;
    readonly isCopy?: boolean | undefined;
  },
  schemas: Schemas,
): LintContext {
  const endpoints: EndpointComponent[] = [];
  const add = (endpoint: ResolvedEndpoint, wrapped?: EndpointComponent): void => {
    const component = endpointComponent(endpoint, config, schemas);
    endpoints.push(wrapped ? { ...component, wrapped } : component);
    const ofMiddlewares = new Set(endpoint.middlewares.flatMap((item) => item.children));
    for (const child of endpoint.children) add(child, ofMiddlewares.has(child) ? component : undefined);
  };
  add(plan.input);
  add(plan.output);
  // Like the endpoint of a `dlq`, it takes the failures of the output.
  const output = endpoints.find(({ endpoint }) => endpoint === plan.output);
  if (plan.deadLetter) add(plan.deadLetter, output);

  const components = endpoints.flatMap((item): Component[] => [item, ...item.middlewares]);
  if (plan.handler) components.push(fieldComponent(config, "handler", HANDLER_FIELD));
  if (plan.retry) components.push(fieldComponent(config, "retry", RETRY_FIELD));
  return { name, plan, isExpanded, isCopy, endpoints, components };
}

function fieldComponent(route: unknown, name: string, field: Field): Component {
  const path = [name];
  const written = valueAt(route, path);
  return { name, side: "output", path, config: written, written, field, leaves: leavesIn(written, field) };
}

function endpointComponent(endpoint: ResolvedEndpoint, route: unknown, schemas: Schemas): EndpointComponent {
  const { scheme, side, config, configPath, definition, middlewares } = endpoint;
  const component = (name: string, path: Path, value: unknown, schema: Parameters<Schemas["of"]>[0]): Component => {
    const written = valueAt(route, path);
    const field = schemas.field(schema);
    return { name, side, path, config: value, written, field, leaves: leavesIn(written, field) };
  };
  return {
    ...component(scheme, configPath, config, definition.schema),
    endpoint,
    effects: endpoint.effects,
    middlewares: middlewares.map((item) => ({
      ...component(item.name, item.path, item.config, item.definition.schema),
      effects: item.effects,
    })),
  };
}

function leavesIn(written: unknown, field: Field): Leaf[] {
  const leaves: Leaf[] = [];
  const visit = (value: unknown, current: Field, path: Path, outer: Leaf["annotations"]): void => {
    if (current.annotations["endpoint"] !== undefined) return;
    const entries = Array.isArray(value) || isMap(value) ? entriesOf(value) : undefined;
    const own = entries ? memberAnnotations(current) : current.annotations;
    const annotations = outer === NO_ANNOTATIONS ? own : { ...outer, ...own };
    if (!entries) {
      if (value !== undefined && value !== null) leaves.push({ path, value, field: current, annotations });
      return;
    }
    for (const [key, member] of entries) {
      const memberField = typeof key === "number" ? entryOf(current, key) : memberOf(current, key);
      if (memberField) visit(member, memberField, [...path, key], annotations);
    }
  };
  visit(written, field, [], NO_ANNOTATIONS);
  return leaves;
}

const NO_ANNOTATIONS: Leaf["annotations"] = {};

/** Excludes the annotations of a string shorthand. */
function memberAnnotations({ annotations, options }: Field): Leaf["annotations"] {
  if (!options.some((option) => option.type === "string")) return annotations;
  const stringKeywords = options.filter((option) => option.type === "string").flatMap((option) => Object.keys(option));
  return Object.fromEntries(Object.entries(annotations).filter(([name]) => !stringKeywords.includes(`x-mqb-${name}`)));
}

/** The value of one field of a checked configuration. */
export function settingOf({ config }: Component, name: string): unknown {
  return isMap(config) ? config[name] : undefined;
}

/** The fields whose schema has `x-mqb-<mark>`. */
export function annotatedFields({ field }: Component, annotation: string): string[] {
  return annotatedMembers(field, annotation).map(([member]) => member);
}

/** The `x-mqb-<name>` annotation at the root of a definition's schema. */
export function annotationOf<T>(component: Component, name: string): T | undefined {
  return component.field.annotations[name] as T | undefined;
}

import type { Registry } from "@mqb/core";
import { isMap, isMqbError, type Side } from "@mqb/core/plugin";
import { entriesOf, type Path } from "../document/source-map.ts";
import { isSecretName, isSecretPair, mayBeSecretName } from "../redact/secret-names.ts";
import { parseUri } from "../uri/parse.ts";
import { entryOf, type Field, memberOf, membersOf } from "./field.ts";
import { HANDLER_FIELD, isInlineHandler } from "./handler.ts";
import { RETRY_FIELD } from "./retry.ts";
import type { Schemas } from "./schemas.ts";

/** A value of an unvalidated route, with its schema information. */
export interface VisitedValue {
  /** Relative to the route. */
  readonly path: Path;
  readonly value: unknown;
  /** Absent for route options other than `handler` and `retry`, unknown fields and plugins that are not installed. */
  readonly field?: Field;
  /** The enclosing endpoint or middleware, and the path within its configuration. */
  readonly owner?: { readonly name: string; readonly path: Path };
  /** Determined by the schema, or by the name of the value or of an ancestor. */
  readonly isSecret: boolean;
  /** Set for the URI of an endpoint in a short route. */
  readonly isUri?: true;
}

const MAX_DEPTH = 64;
const ENDPOINT_KEYS = ["input", "output", "from", "to", "dead_letter"];

/** Visits every value of a route in either form, valid or not: options, endpoints, steps and nested endpoints. */
export function walkRoute(
  route: unknown,
  registry: Registry,
  schemas: Schemas,
  visit: (visited: VisitedValue) => void,
): void {
  if (!isMap(route)) return;
  const walk = new RouteWalker(registry, schemas, visit, "from" in route || "to" in route);
  for (const [key, value] of Object.entries(route)) {
    if (ENDPOINT_KEYS.includes(key)) walk.endpoint(value, [key], false);
    else if (key === "steps") walk.middlewares(value, [key], false);
    else if (key === "retry") walk.value({ path: [key], value, field: RETRY_FIELD, isSecret: false });
    else if (key !== "handler") walk.value({ path: [key], value, isSecret: isSecretName(key) });
    else if (!isInlineHandler(value)) walk.value({ path: [key], value, field: HANDLER_FIELD, isSecret: false });
  }
}

/** A string in place of a map with secrets is probably a secret: `encryption: ${KEY}`. */
function replacesSecretMap(value: unknown, field: Field | undefined): boolean {
  if (!field || typeof value === "object" || value === undefined || field.types.has(typeof value)) return false;
  return field.types.has("object") && containsSecrets(field, 0);
}

function containsSecrets(field: Field, depth: number): boolean {
  if (depth > 4) return false;
  return membersOf(field).some((name) => {
    const member = memberOf(field, name);
    return isSecretName(name) || (member !== undefined && (member.isSecret || containsSecrets(member, depth + 1)));
  });
}

class RouteWalker {
  private readonly registry: Registry;
  private readonly schemas: Schemas;
  private readonly visit: (visited: VisitedValue) => void;
  private readonly isShort: boolean;

  constructor(registry: Registry, schemas: Schemas, visit: (visited: VisitedValue) => void, isShort: boolean) {
    this.isShort = isShort;
    this.registry = registry;
    this.schemas = schemas;
    this.visit = visit;
  }

  endpoint(value: unknown, path: Path, isSecret: boolean): void {
    if (this.isShort && typeof value === "string") {
      this.visit({ path, value, isSecret, isUri: true });
      return;
    }

    this.visit({ path, value, isSecret });
    if (path.length > MAX_DEPTH) return;

    const uri = this.isShort && isMap(value) ? value["uri"] : undefined;
    for (const [key, member] of entriesOf(value)) {
      const at = [...path, key];
      if (key === "middlewares" || key === "steps") this.middlewares(member, at, isSecret);
      else if (typeof key === "number" || key === "uri") this.endpoint(member, at, isSecret);
      else if (typeof uri === "string") this.option(uri, key, { path: at, value: member, isSecret });
      else this.component("endpoint", key, member, at, isSecret);
    }
  }

  /** An option next to a URI. Like a parameter, it may have a dotted name such as `tls.required`. */
  private option(uri: string, name: string, visited: VisitedValue): void {
    const found = this.endpointOf(uri, visited.path[0] === "from" ? "input" : "output");
    const owner = { name: found?.name ?? "uri", path: name.split(".") };

    let field = found && this.schemas.field(found.definition.schema);
    let { isSecret } = visited;
    for (const key of owner.path) {
      field = field && memberOf(field, key);
      isSecret ||= isSecretName(key) || (field ? field.isSecret : mayBeSecretName(key));
    }
    this.value(field ? { ...visited, field, owner, isSecret } : { ...visited, owner, isSecret });
  }

  /** Returns `undefined` for an invalid URI, which the expansion reports. */
  private endpointOf(uri: string, side: Side): ReturnType<Registry["endpoint"]> {
    const { registry } = this;
    try {
      const parsed = parseUri(uri, side);
      const { scheme } = { ...parsed, ...registry.scheme(parsed.scheme)?.definition.rewrite?.(parsed, side) };
      return registry.endpoint(registry.scheme(scheme)?.definition.endpoint ?? scheme.replaceAll("-", "_"));
    } catch (error) {
      if (isMqbError(error)) return undefined;
      throw error;
    }
  }

  value(visited: VisitedValue): void {
    const { path, value, field, owner, isSecret } = visited;
    if (path.length > MAX_DEPTH) return;
    // An untyped field may contain an endpoint even without an annotation.
    const looksLikeEndpoint = field && field.types.size === 0 && this.isEndpoint(value);
    if (looksLikeEndpoint || (field?.annotations["endpoint"] !== undefined && (this.isShort || isMap(value)))) {
      this.endpoint(value, path, isSecret);
      return;
    }
    this.visit(replacesSecretMap(value, field) ? { ...visited, isSecret: true } : visited);
    const inner = (key: string | number, member: unknown, memberField: Field | undefined): void =>
      this.value({
        path: [...path, key],
        value: member,
        ...(memberField ? { field: memberField } : {}),
        ...(owner ? { owner: { name: owner.name, path: [...owner.path, key] } } : {}),
        isSecret:
          isSecret ||
          (memberField?.isSecret ?? false) ||
          (typeof key === "string" ? isSecretName(key) : key === 1 && isSecretPair(value)),
      });
    // The members of an untyped field are untyped too.
    const untyped = field && field.types.size === 0 ? field : undefined;
    if (Array.isArray(value)) {
      for (const [index, member] of value.entries()) inner(index, member, field && (entryOf(field, index) ?? untyped));
    } else if (isMap(value)) {
      for (const [key, member] of Object.entries(value)) inner(key, member, field && (memberOf(field, key) ?? untyped));
    }
  }

  middlewares(value: unknown, path: Path, isSecret: boolean): void {
    this.visit({ path, value, isSecret });
    for (const [position, entry] of entriesOf(value)) {
      if (!isMap(entry)) {
        this.visit({ path: [...path, position], value: entry, isSecret });
        continue;
      }
      for (const [name, config] of Object.entries(entry))
        this.component("middleware", name, config, [...path, position, name], isSecret);
    }
  }

  private component(
    what: "endpoint" | "middleware",
    key: string,
    config: unknown,
    path: Path,
    isSecret: boolean,
  ): void {
    const isCustom = key === "custom" && isMap(config);
    const name = isCustom ? String(config["name"]) : key;
    const inner = isCustom ? config["config"] : config;
    if (isCustom) this.visit({ path: [...path, "name"], value: name, isSecret });
    const found = this.registry[what](name);
    const at = isCustom ? [...path, "config"] : path;
    if (!found) {
      this.value({ path: at, value: inner, isSecret });
      return;
    }
    const field = this.schemas.field(found.definition.schema);
    this.value({
      path: at,
      value: inner,
      field,
      owner: { name: found.name, path: [] },
      isSecret: isSecret || field.isSecret,
    });
  }

  private isEndpoint(value: unknown): boolean {
    if (!isMap(value)) return false;
    const keys = Object.keys(value).filter((key) => key !== "middlewares");
    if (keys.length === 0) return Object.hasOwn(value, "middlewares");
    return keys.some((key) => key === "custom" || this.registry.endpoint(key) !== undefined);
  }
}

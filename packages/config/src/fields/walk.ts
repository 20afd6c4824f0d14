import type { Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { entriesOf, type Path } from "../document/source-map.ts";
import { isSecretName, isSecretPair } from "../redact/secret-names.ts";
import { entryOf, type Field, memberOf, membersOf } from "./field.ts";
import type { Schemas } from "./schemas.ts";

/** A value of an unvalidated route, with its schema information. */
export interface VisitedValue {
  /** Relative to the route. */
  readonly path: Path;
  readonly value: unknown;
  /** Absent for route options, unknown fields and plugins that are not installed. */
  readonly field?: Field;
  /** The enclosing endpoint or middleware, and the path within its configuration. */
  readonly owner?: { readonly name: string; readonly path: Path };
  /** Determined by the schema, or by the name of the value or of an ancestor. */
  readonly isSecret: boolean;
}

const MAX_DEPTH = 64;

/** Visits every value of a route, valid or not: options, endpoints, middlewares and nested endpoints. */
export function walkRoute(
  route: unknown,
  registry: Registry,
  schemas: Schemas,
  visit: (visited: VisitedValue) => void,
): void {
  if (!isMap(route)) return;
  const walk = new RouteWalker(registry, schemas, visit);
  for (const [key, value] of Object.entries(route)) {
    if (key === "input" || key === "output" || key === "dead_letter") walk.endpoint(value, [key], isSecretName(key));
    else walk.value({ path: [key], value, isSecret: isSecretName(key) });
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

  constructor(registry: Registry, schemas: Schemas, visit: (visited: VisitedValue) => void) {
    this.registry = registry;
    this.schemas = schemas;
    this.visit = visit;
  }

  endpoint(value: unknown, path: Path, isSecret: boolean): void {
    this.visit({ path, value, isSecret });
    if (!isMap(value) || path.length > MAX_DEPTH) return;
    for (const [key, config] of Object.entries(value)) {
      if (key === "middlewares") this.middlewares(config, [...path, key], isSecret);
      else this.component("endpoint", key, config, [...path, key], isSecret);
    }
  }

  value(visited: VisitedValue): void {
    const { path, value, field, owner, isSecret } = visited;
    if (path.length > MAX_DEPTH) return;
    // An untyped field may contain an endpoint even without an annotation.
    const looksLikeEndpoint = field && field.types.size === 0 && this.isEndpoint(value);
    if (looksLikeEndpoint || (field?.annotations["endpoint"] !== undefined && isMap(value))) {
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

  private middlewares(value: unknown, path: Path, isSecret: boolean): void {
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

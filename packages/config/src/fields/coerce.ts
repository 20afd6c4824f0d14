import type { Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import type { Path, SourceNode, SubstitutedValue } from "../document/source-map.ts";
import { parseExactJson, parseInteger } from "../exact.ts";
import { type Field, takesAsString } from "./field.ts";
import type { Schemas } from "./schemas.ts";
import { type VisitedValue, walkRoute } from "./walk.ts";

export interface CoercedRoute {
  readonly config: unknown;
  /** Members omitted because their variable is empty, keyed by `keyOfPath`. */
  readonly omitted: ReadonlyMap<string, SubstitutedValue>;
}

const NONE_OMITTED: CoercedRoute["omitted"] = new Map();
/**
 * Route options of type string. The others are numbers or booleans. An empty `handler` thus stays an error: if it counted as
 * omitted, the messages would pass unhandled.
 */
const STRING_OPTIONS = ["description", "required_delivery", "on_error", "handler"];
const OMITTED = Symbol("omitted");

/**
 * Coerces substituted values to the type of their field: a number field gets a number, while a string field keeps
 * `012345` and `null` unchanged. `nodeAt` returns the source node of a route path.
 */
export function coerceRoute(
  config: unknown,
  nodeAt: (path: Path) => SourceNode | undefined,
  registry: Registry,
  schemas: Schemas,
): CoercedRoute {
  const changes: { path: Path; value: unknown }[] = [];
  const omitted = new Map<string, SubstitutedValue>();
  walkRoute(config, registry, schemas, (visited) => {
    if (typeof visited.value !== "string" || visited.isUri) return;
    const substitution = nodeAt(visited.path)?.substitution;
    if (!substitution) return;
    const value = coerceValue(visited.value, substitution, visited);
    if (value === OMITTED) omitted.set(keyOfPath(visited.path), substitution);
    if (value !== visited.value) changes.push({ path: visited.path, value });
  });
  if (changes.length === 0) return { config, omitted: NONE_OMITTED };
  return { config: changes.reduce((node, { path, value }) => replaceAt(node, path, value), config), omitted };
}

export function keyOfPath(path: Path): string {
  return JSON.stringify(path);
}

function coerceValue(text: string, substitution: SubstitutedValue, { path, field, owner }: VisitedValue): unknown {
  const isOption = path.length === 1;
  if (isOption && STRING_OPTIONS.includes(String(path[0]))) return text;
  // An option that the schema does not list can be a parameter of the URI, whose scheme converts it.
  if (owner && !field) return text;
  if (!field || field.types.size === 0) return substitution.plain || isOption ? inferScalar(text) : text;
  // An empty variable is equivalent to an omitted value.
  if (text === "" && substitution.plain) {
    if (field.types.has("null")) return null;
    if (typeof path.at(-1) === "string") return OMITTED;
  }
  return toFieldType(text, field);
}

/** Returns the string unchanged if the field accepts it, or if it converts to none of the field's types. */
function toFieldType(text: string, field: Field): unknown {
  const accepts = (type: string): boolean => field.types.has(type);
  if (takesAsString(field, text)) return text;
  const inferred = inferScalar(text.trim());
  if (typeof inferred === "boolean" && accepts("boolean")) return inferred;
  const isNumber = typeof inferred === "number" || typeof inferred === "bigint";
  if (isNumber && (accepts("number") || accepts("integer"))) return inferred;
  if (inferred === null && accepts("null")) return null;
  if (/^\s*[{[]/.test(text) && (accepts("object") || accepts("array"))) return parseStructured(text, field) ?? text;
  return text;
}

function parseStructured(text: string, field: Field): unknown {
  if (text.includes("__proto__")) return undefined;
  try {
    const value = parseExactJson(text);
    return field.types.has(Array.isArray(value) ? "array" : "object") ? value : undefined;
  } catch {
    return undefined;
  }
}

function replaceAt(node: unknown, [key, ...rest]: Path, value: unknown): unknown {
  if (key === undefined) return value;
  if (Array.isArray(node)) return node.map((item, index) => (index === key ? replaceAt(item, rest, value) : item));
  if (!isMap(node)) return node;
  if (rest.length === 0 && value === OMITTED) {
    const { [key]: _, ...others } = node;
    return others;
  }
  return { ...node, [key]: replaceAt(node[key], rest, value) };
}

const KEYWORDS: ReadonlyMap<string, boolean | null> = new Map([
  ...["", "~", "null", "Null", "NULL"].map((word) => [word, null] as const),
  ...["true", "True", "TRUE"].map((word) => [word, true] as const),
  ...["false", "False", "FALSE"].map((word) => [word, false] as const),
]);
/** Fast check that rules out most non-numeric strings. */
const NUMBER_START = /^[-+.\d]/;
const INTEGER = /^[-+]?\d+$/;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

/** Infers the YAML 1.2 type of an unquoted scalar that has no schema. */
function inferScalar(text: string): string | number | bigint | boolean | null {
  const word = KEYWORDS.get(text);
  if (word !== undefined) return word;
  if (!NUMBER_START.test(text)) return text;
  if (INTEGER.test(text)) return parseInteger(text);
  if (FLOAT.test(text)) return Number(text);
  return text;
}

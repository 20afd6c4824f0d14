import type { Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { guessPlain } from "../document/plain.ts";
import type { Path, SourceNode, SubstitutedValue } from "../document/source-map.ts";
import { parseExactJson } from "../exact.ts";
import type { Field } from "./field.ts";
import type { Schemas } from "./schemas.ts";
import { type Visited, walkRoute } from "./walk.ts";

export interface CoercedRoute {
  readonly config: unknown;
  /** Members omitted because their variable is empty, keyed by `keyOfPath`. */
  readonly left: ReadonlyMap<string, SubstitutedValue>;
}

const NOTHING_LEFT: CoercedRoute["left"] = new Map();
/** Route options of type string. The others are numbers or booleans. */
const TEXT_OPTIONS = ["description", "required_delivery"];
const OMITTED = Symbol("left out");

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
  const left = new Map<string, SubstitutedValue>();
  walkRoute(config, registry, schemas, (one) => {
    if (typeof one.value !== "string") return;
    const filled = nodeAt(one.path)?.filled;
    if (!filled) return;
    const value = fit(one.value, filled, one);
    if (value === OMITTED) left.set(keyOfPath(one.path), filled);
    if (value !== one.value) changes.push({ path: one.path, value });
  });
  if (changes.length === 0) return { config, left: NOTHING_LEFT };
  return { config: changes.reduce((node, { path, value }) => replaceAt(node, path, value), config), left };
}

export function keyOfPath(path: Path): string {
  return JSON.stringify(path);
}

function fit(text: string, filled: SubstitutedValue, { path, field }: Visited): unknown {
  const isOption = path.length === 1;
  if (isOption && TEXT_OPTIONS.includes(String(path[0]))) return text;
  if (!field || field.types.size === 0) return filled.plain || isOption ? guessPlain(text) : text;
  const takes = (type: string): boolean => field.types.has(type);
  // An empty variable is equivalent to an omitted value.
  if (text === "" && filled.plain) {
    if (takes("null")) return null;
    if (typeof path.at(-1) === "string") return OMITTED;
  }
  if (takes("string") && (field.choices.length === 0 || field.choices.includes(text))) return text;
  const guessed = guessPlain(text.trim());
  if (typeof guessed === "boolean" && takes("boolean")) return guessed;
  const isNumber = typeof guessed === "number" || typeof guessed === "bigint";
  if (isNumber && (takes("number") || takes("integer"))) return guessed;
  if (guessed === null && takes("null")) return null;
  if (/^\s*[{[]/.test(text) && (takes("object") || takes("array"))) return parsed(text, field) ?? text;
  return text;
}

function parsed(text: string, field: Field): unknown {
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

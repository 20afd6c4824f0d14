/** The paths by which `edit` names fields. */
import { canonicalJson, JsonNumber, type JsonPath, type JsonValue } from "@mqb/json";
import { foldName } from "@mqb/sdk/unstable";
import { invalidConfig } from "../errors.ts";

/** Matches every item of an array. */
export const EACH = Symbol("[*]");

export type Pattern = readonly (string | number | typeof EACH)[];

const STEP = /\.([^.[\]]+)|\[(\d{1,9})\]|\[(\*)\]|\["([^"]*)"\]/gy;

/**
 * Parses `a.b`, `items[0]`, `items[*].id` or `["a.b"]`, optionally after `$`.
 * @throws A `config` error.
 */
export function parsePattern(text: string): Pattern {
  const steps = text.startsWith("[") ? text : `.${text}`;
  const body = /^\$[.[]/.test(text) ? text.slice(1) : steps;
  const matches = [...body.matchAll(STEP)];
  if (matches.map(([step]) => step).join("") !== body)
    throw invalidConfig("edit", `invalid field path "${text}"`, {
      hint: 'write name, a.b, items[0].id, items[*].id, or ["a.b"] for a key with a dot',
    });
  return matches.map(([, key, index, each, quoted]) => (each ? EACH : (key ?? quoted ?? Number(index))));
}

export function exactPath(text: string): JsonPath {
  const pattern = parsePattern(text);
  if (pattern.includes(EACH))
    throw invalidConfig("edit", `invalid field path "${text}"`, { hint: "set and keep do not support [*]" });
  return pattern as JsonPath;
}

/** Whether an edit of one field can change what the other pattern finds, or be taken for another spelling of it. */
export function overlaps(a: Pattern, b: Pattern): boolean {
  for (const [at, step] of a.entries()) {
    const other = b[at];
    if (typeof step !== "string" || typeof other !== "string") return true;
    if (step !== other) return foldName(step) === foldName(other);
  }
  return true;
}

export function textOf(value: JsonValue): string {
  if (typeof value === "string") return value;
  return value instanceof JsonNumber ? value.text : canonicalJson(value).toString();
}

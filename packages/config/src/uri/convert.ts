import { parseInteger } from "../exact.ts";
import type { UriField } from "./fields.ts";
import { FORBIDDEN_KEY, hasForbiddenKey, parseLiteral } from "./literal.ts";

/** The converted value of a parameter, or the reason it is invalid. */
export type Converted =
  | { readonly value: unknown }
  /** The field requires a JSON literal. */
  | { readonly json: "an object" | "a list" }
  /** The value is not one of the allowed strings. */
  | { readonly choices: readonly string[] }
  /** The literal contains a forbidden key. */
  | { readonly key: string };

/**
 * Converts a parameter to the type of its field. Other invalid values are passed on as strings, so that validation
 * reports the expected type.
 */
export function convertParam(value: string, field: UriField): Converted {
  const accepts = (type: string): boolean => field.types.has(type);
  const isAnything = field.types.size === 0;
  const isStructured = accepts("object") || accepts("array") || isAnything;
  const literal = isStructured ? parseLiteral(value) : undefined;
  if (hasForbiddenKey(literal)) return { key: FORBIDDEN_KEY };
  if (literal !== undefined && (isAnything || accepts(Array.isArray(literal) ? "array" : "object"))) {
    return { value: literal };
  }
  if (isAnything) return { value };
  if (accepts("string") && (field.choices.length === 0 || field.choices.includes(value))) return { value };
  if (accepts("boolean") && (value === "true" || value === "false")) return { value: value === "true" };
  if ((accepts("integer") || accepts("number")) && /^[-+]?\d+$/.test(value)) return { value: parseInteger(value) };
  if (accepts("number") && value.trim() !== "" && Number.isFinite(Number(value))) return { value: Number(value) };
  if (accepts("null") && value === "null") return { value: null };
  if (field.choices.length > 0) return { choices: field.choices };
  const isScalar = ["string", "boolean", "integer", "number"].some(accepts);
  // A single value becomes a one-element list. A comma would be ambiguous.
  if (accepts("array") && !accepts("object") && !isScalar && /^[^\s[{,][^,]*$/.test(value)) return { value: [value] };
  return isStructured && !isScalar ? { json: accepts("object") ? "an object" : "a list" } : { value };
}

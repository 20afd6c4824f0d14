import { JsonNumber } from "./number.ts";
import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "./value.ts";

/** Matches all but the characters that `JSON.stringify` always leaves as they are. */
const NEEDS_ESCAPE = /[^ !#-[\]-\ud7ff\ue000-\uffff]/;

/** Serializes a value as UTF-8 without whitespace, preserving the text of numbers. */
export function writeJson(value: JsonValue): Buffer {
  return Buffer.from(
    serialize(
      value,
      (number) => number.text,
      (members) => members,
    ),
  );
}

/** Serializes equal values identically: keys are sorted by UTF-16 code units, and numbers are canonical. */
export function canonicalJson(value: JsonValue): Buffer {
  return Buffer.from(
    serialize(
      value,
      (number) => number.canonical(),
      (members) => [...members].sort(([a], [b]) => (a < b ? -1 : 1)),
    ),
  );
}

/** Whether two values are equal: numbers by value, objects without regard to order. */
export function jsonEquals(a: JsonValue, b: JsonValue): boolean {
  if (a instanceof JsonNumber) return b instanceof JsonNumber && a.equals(b);
  if (isJsonArray(a)) {
    return isJsonArray(b) && a.length === b.length && a.every((item, index) => jsonEquals(item, b[index]!));
  }
  if (!isJsonObject(a)) return a === b;
  if (!isJsonObject(b) || a.size !== b.size) return false;
  return [...a].every(([key, item]) => b.has(key) && jsonEquals(item, b.get(key)!));
}

function serialize(
  value: JsonValue,
  number: (value: JsonNumber) => string,
  members: (value: JsonObject) => Iterable<[string, JsonValue]>,
): string {
  if (typeof value === "string") return quote(value);
  if (value instanceof JsonNumber) return number(value);
  if (isJsonArray(value)) return `[${value.map((item) => serialize(item, number, members)).join(",")}]`;
  if (!isJsonObject(value)) return JSON.stringify(value);

  let text = "";
  for (const [key, item] of members(value))
    text += `${text === "" ? "" : ","}${quote(key)}:${serialize(item, number, members)}`;
  return `{${text}}`;
}

/** Most strings need no escape, and testing that is cheaper than a call of `JSON.stringify`. */
function quote(text: string): string {
  return NEEDS_ESCAPE.test(text) ? JSON.stringify(text) : `"${text}"`;
}

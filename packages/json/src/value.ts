import type { JsonNumber } from "./number.ts";

/** A parsed JSON value. Numbers keep their text; objects are maps, so that no key can reach a prototype. */
export type JsonValue = null | boolean | string | JsonNumber | readonly JsonValue[] | JsonObject;

/** The fields of a JSON object, in source order. */
export type JsonObject = ReadonlyMap<string, JsonValue>;

/** Whether a parsed value is an object. It accepts `undefined`, so that it can test the result of `get`. */
export function isJsonObject(value: JsonValue | undefined): value is JsonObject {
  return value instanceof Map;
}

/** Whether a parsed value is an array. */
export function isJsonArray(value: JsonValue | undefined): value is readonly JsonValue[] {
  return Array.isArray(value);
}

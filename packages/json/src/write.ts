import type { GrowingBuffer } from "@mqb/core/unstable";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  MAX_ASCII,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  SPACE,
} from "./ascii.ts";
import { withScratchBuffer } from "./scratch.ts";
import { JsonNumber } from "./number.ts";
import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from "./value.ts";

/** For a longer string, `JSON.stringify` is faster than a loop. */
const MAX_LOOP_CHARACTERS = 128;

/** Serializes a value as UTF-8 without whitespace, preserving the text of numbers. */
export function writeJson(value: JsonValue): Buffer {
  return withScratchBuffer((out) => writeValue(value, false, out));
}

/** Serializes equal values identically: keys are sorted by UTF-16 code units, and numbers are canonical. */
export function canonicalJson(value: JsonValue): Buffer {
  return withScratchBuffer((out) => writeValue(value, true, out));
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

function writeValue(value: JsonValue, isCanonical: boolean, out: GrowingBuffer): void {
  if (typeof value === "string") writeText(value, out);
  else if (value instanceof JsonNumber) out.ascii(isCanonical ? value.canonical() : value.text);
  else if (isJsonArray(value)) writeItems(value, isCanonical, out);
  else if (isJsonObject(value)) writeMembers(value, isCanonical, out);
  else out.text(JSON.stringify(value));
}

function writeItems(items: readonly JsonValue[], isCanonical: boolean, out: GrowingBuffer): void {
  out.byte(OPEN_ARRAY);
  for (let at = 0; at < items.length; at++) {
    if (at > 0) out.byte(COMMA);
    writeValue(items[at]!, isCanonical, out);
  }
  out.byte(CLOSE_ARRAY);
}

function writeMembers(object: JsonObject, isCanonical: boolean, out: GrowingBuffer): void {
  const members = isCanonical ? new Map([...object].sort(([a], [b]) => (a < b ? -1 : 1))) : object;
  let isFirst = true;

  out.byte(OPEN_OBJECT);
  for (const [key, value] of members) {
    if (!isFirst) out.byte(COMMA);
    isFirst = false;
    writeText(key, out);
    out.byte(COLON);
    writeValue(value, isCanonical, out);
  }
  out.byte(CLOSE_OBJECT);
}

/** Copies short ASCII text without a native call, and leaves all other text to `JSON.stringify`. */
function writeText(text: string, out: GrowingBuffer): void {
  const limit = text.length > MAX_LOOP_CHARACTERS ? 0 : text.length;
  const bytes = out.reserve(limit + 2);
  const start = out.length + 1;
  let copied = 0;
  for (; copied < limit; copied++) {
    const code = text.charCodeAt(copied);
    if (code < SPACE || code > MAX_ASCII || code === QUOTE || code === BACKSLASH) break;
    bytes[start + copied] = code;
  }

  if (copied < text.length) out.text(JSON.stringify(text));
  else {
    bytes[start - 1] = QUOTE;
    bytes[start + copied] = QUOTE;
    out.length = start + copied + 1;
  }
}

import { isUtf8 } from "node:buffer";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { JsonIndex } from "./json-index.ts";
import { ROOT_NODE } from "./json-records.ts";
import type { ParseOptions } from "./json-scanner.ts";
import { depthError, isLimitError } from "./limits.ts";
import { isJsonObject, type JsonObject, type JsonValue } from "./value.ts";

const index = new JsonIndex();
/** Scratch memory for `scanJsonValue`, which keeps nothing in it between calls. */
const scanStack = new Uint8Array(MAX_JSON_DEPTH);

/**
 * Parses one JSON document (RFC 8259) without losing digits. A byte order mark is invalid.
 *
 * @example
 * const row = parseJson(message.payload);
 * const id = isJsonObject(row) ? row.get("id") : undefined; // a JsonNumber keeps all digits of 9007199254740993
 *
 * @throws A `permanent` error without payload data, if the bytes are not JSON, nest too deeply, or have more bytes or values
 * than the heap can hold.
 */
export function parseJson(bytes: Uint8Array, options?: ParseOptions): JsonValue {
  try {
    index.read(bytes, 0, bytes.length, options);
    return index.value(ROOT_NODE);
  } finally {
    index.clear();
  }
}

/**
 * Like `parseJson`, but returns `undefined` unless the bytes are JSON.
 * @throws A `permanent` error if the JSON exceeds a limit, so that no caller mistakes it for text.
 */
export function tryParse(json: Uint8Array, options?: ParseOptions): JsonValue | undefined {
  try {
    return parseJson(json, options);
  } catch (error) {
    if (isLimitError(error) && isJsonOrTooDeep(json)) throw error;
    return undefined;
  }
}

/** Like `tryParse`, but also returns `undefined` beyond a limit. Use it only where the result cannot change what is delivered. */
export function peekJson(json: Uint8Array): JsonValue | undefined {
  try {
    return parseJson(json);
  } catch {
    return undefined;
  }
}

/** Returns the object that `peekJson` finds. Use it to sample messages, where one that exceeds a limit must not fail the others. */
export function peekObject(json: Uint8Array): JsonObject | undefined {
  const value = peekJson(json);
  return isJsonObject(value) ? value : undefined;
}

/** Whether the bytes are one JSON document in UTF-8. It builds nothing, so it takes no memory. See also `depthError`. */
export function isValidJson(bytes: Uint8Array): boolean {
  const end = scanJsonValue(bytes, skipJsonWhitespace(bytes, 0, bytes.length), bytes.length, scanStack);
  return end >= 0 && skipJsonWhitespace(bytes, end, bytes.length) === bytes.length && isUtf8(bytes);
}

/** The parser stops at a limit before it has seen whether the rest is JSON. */
function isJsonOrTooDeep(bytes: Uint8Array): boolean {
  return isValidJson(bytes) || depthError(bytes) !== undefined;
}

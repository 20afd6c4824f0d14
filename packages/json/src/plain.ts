import { asBuffer } from "@mqb/core/plugin";
import { scanJsonString } from "@mqb/kernel";
import { jsonErrors } from "./errors.ts";
import { heapLimits, SMALL_BYTES, ValueCounter } from "./limits.ts";

/** A caller may validate the result, and zod builds an issue of several objects for each wrong value. */
const VALUES_PER_ITEM = 4;
const [QUOTE, COMMA, OPEN_ARRAY, OPEN_OBJECT] = Buffer.from('",[{');

/**
 * `JSON.parse` within the limits of the heap. It rounds large integers, unlike `parseJson`.
 * @throws A `SyntaxError` if the JSON is invalid, or a `permanent` error if it exceeds a limit.
 */
export function parsePlainJson(json: string | Uint8Array): unknown {
  if (json.length > SMALL_BYTES) checkLimits(typeof json === "string" ? Buffer.from(json) : json);
  return JSON.parse(typeof json === "string" ? json : asBuffer(json).toString());
}

/** Parses JSON, and returns `undefined` if it is invalid or too large for the heap. It rounds large integers, unlike `parseJson` of `@mqb/sdk/tables`. */
export function tryParseJson(json: string | Uint8Array): unknown {
  try {
    return parsePlainJson(json);
  } catch {
    return undefined;
  }
}

function checkLimits(bytes: Uint8Array): void {
  const { bytes: limit } = heapLimits();
  if (bytes.length > limit) throw jsonErrors.TOO_LARGE({ size: bytes.length, limit });

  const values = new ValueCounter();
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    // One of these precedes each item and each member.
    if (byte === COMMA || byte === OPEN_ARRAY || byte === OPEN_OBJECT) values.add(VALUES_PER_ITEM);
    else if (byte === QUOTE) at = scanJsonString(bytes, at + 1, bytes.length);
    if (at < 0) throw new SyntaxError("the JSON has an invalid string");
  }
}

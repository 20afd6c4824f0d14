import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";

/** The offset of the first non-whitespace byte from `at`, or `end`. */
export const skipSpace = skipJsonWhitespace;

/** Allocates a reusable stack for `skipValue`. */
export function jsonStack(): Uint8Array {
  return new Uint8Array(MAX_JSON_DEPTH);
}

/**
 * The offset after the JSON value at `at`, or a negative number if it is invalid (RFC 8259). The input must be valid
 * UTF-8.
 */
export function skipValue(bytes: Uint8Array, at: number, end: number, stack = jsonStack()): number {
  return scanJsonValue(bytes, at, end, stack);
}

/** The offset after the string whose opening quote is at `at`, or -1. */
export function skipString(bytes: Uint8Array, at: number, end: number): number {
  const close = scanJsonString(bytes, at + 1, end);
  return close < 0 ? -1 : close + 1;
}

/** Whether `bytes[from .. to)` is exactly one JSON value, white space around it allowed. */
export function isJson(bytes: Uint8Array, from: number, to: number, stack?: Uint8Array): boolean {
  const end = skipValue(bytes, skipSpace(bytes, from, to), to, stack);
  return end >= 0 && skipSpace(bytes, end, to) === to;
}

import { writeArray } from "./array.ts";
import { type Column, KIND, writeScalar } from "./column.ts";

/**
 * Converts a value's text to JSON without changing any digit, and returns the end offset. `out` must have capacity for
 * six times the text.
 */
export function writeValue(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (column.kind === KIND.array) return writeArray(column, bytes, from, to, out, at);
  return writeScalar(column.kind, bytes, from, to, out, at);
}

import { writeArray } from "./array.ts";
import { type Column, KIND, writeScalar } from "./column.ts";

/**
 * Writes the text of a value as JSON: integers, reals, truth values and JSON itself as such, arrays as arrays, bytes as
 * hex, everything else as a string. No digit changes. Gives where it ends; `out` has room for six times the text.
 */
export function writeValue(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (column.kind === KIND.array) return writeArray(column, bytes, from, to, out, at);
  return writeScalar(column.kind, bytes, from, to, out, at);
}

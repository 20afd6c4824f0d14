import type { JsonValue } from "@mqb/json";
import type { Converter } from "./avro-scalars.ts";

/** A value that does not fit its type. The path is completed while the error propagates. */
export class Mismatch extends Error {
  readonly path: string[] = [];
}

/** A value that fits several branches of a union. An enclosing union must not take another branch instead. */
export class Ambiguity extends Mismatch {}

/**
 * Converts a value for avsc.
 * @param key The field name, map key or array index of the value.
 * @throws {Mismatch}
 */
export function write(node: Converter, json: JsonValue, isDefault: boolean, key?: string): unknown {
  try {
    const value = node.write(json, isDefault);
    if (value === undefined) throw new Mismatch(`must be ${node.expected}`);
    return value;
  } catch (error) {
    if (error instanceof Mismatch && key !== undefined) error.path.unshift(key);
    throw error;
  }
}

export function mismatchAt(key: string, message: string): Mismatch {
  const error = new Mismatch(message);
  error.path.push(key);
  return error;
}

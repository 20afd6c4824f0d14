import type { JsonIndex } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Decoding } from "./avro-decoding.ts";

export type JsonKind = "null" | "boolean" | "number" | "string" | "array" | "object";

/** A compiled type, which converts between JSON and Avro's binary encoding. */
export interface AvroType {
  /** The full name of a named type, otherwise the name of the type, such as `long` or `map`. */
  readonly name: string;
  /** Describes the JSON values that `encode` accepts. */
  readonly expected: string;
  /** What `decode` writes: the usual kind, followed by that of exceptional values such as NaN. */
  readonly kinds: readonly JsonKind[];
  decode(decoding: Decoding): void;
  /**
   * Appends the encoding of a node. Returns false if the node does not fit. After a failure, the caller discards the output.
   * @throws {Mismatch} If a part of the node does not fit.
   */
  encode(document: Document, node: number, out: GrowingBuffer): boolean;
  /** The JSON values that one value counts as, without the items of its arrays and maps. Default: 1. */
  countValues?(seen: Set<AvroType>): number;
  /** The same type without its length, which only `bytes` has. */
  readonly bare?: AvroType;
}

/** The JSON that is being encoded. */
export interface Document {
  readonly index: JsonIndex;
  /** It is a default in a schema, where bytes are code points instead of Base64. */
  readonly isDefault: boolean;
}

/** A value that does not fit its type. The path is completed while the error propagates. */
export class Mismatch extends Error {
  readonly path: string[] = [];
}

/**
 * Encodes a node that must fit its type.
 * @param key The field name, map key or array index of the node.
 * @throws {Mismatch}
 */
export function encodeAs(
  type: AvroType,
  document: Document,
  node: number,
  out: GrowingBuffer,
  key?: string | number,
): void {
  try {
    if (!type.encode(document, node, out)) throw new Mismatch(`must be ${type.expected}`);
  } catch (error) {
    if (error instanceof Mismatch && key !== undefined) error.path.unshift(String(key));
    throw error;
  }
}

export function mismatchAt(key: string, message: string): Mismatch {
  const error = new Mismatch(message);
  error.path.push(key);
  return error;
}

export function valuesOf(type: AvroType, seen: Set<AvroType> = new Set()): number {
  return type.countValues?.(seen) ?? 1;
}

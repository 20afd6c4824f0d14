/** Reads the values of a row from its index, without decoding them where the bytes suffice. */
import { FieldKind, type JsonIndex, NO_NODE, type ParseOptions } from "@mqb/json";
import { LONE_SURROGATE } from "./leaf.ts";
import type { PlainReader } from "./plain-values.ts";

/** For rows that were within the limits before a field was decoded or rescued, which can make them deeper and longer. */
export const ACCEPTED_ROW: ParseOptions = { maxDepth: Infinity, maxBytes: Infinity };

export function isNull(row: JsonIndex, node: number): boolean {
  return row.kind(node) === FieldKind.null;
}

export function isContainer(row: JsonIndex, node: number): boolean {
  const kind = row.kind(node);
  return kind === FieldKind.object || kind === FieldKind.array;
}

export function isEmptyString(row: JsonIndex, node: number): boolean {
  return row.kind(node) === FieldKind.string && row.end(node) - row.start(node) === '""'.length;
}

/** Applies a reader to the bytes of a value, without the quotes of a string. */
export function readPlain<T>(row: JsonIndex, node: number, reader: PlainReader<T> | undefined): T | undefined {
  const quote = row.kind(node) === FieldKind.string ? 1 : 0;
  return reader?.(row.bytes, row.start(node) + quote, row.end(node) - quote);
}

/** Whether a string, or a key of an object, is not valid Unicode. Only JSON, with its escapes, can store it. */
export function hasLoneSurrogate(row: JsonIndex, node: number): boolean {
  // A compact value has no `\u` escape.
  if (row.isCompact(node)) return false;

  const kind = row.kind(node);
  if (kind !== FieldKind.object) return kind === FieldKind.string && LONE_SURROGATE.test(row.string(node));
  for (let member = row.first(node); member !== NO_NODE; member = row.next(member))
    if (!row.hasPlainKey(member) && LONE_SURROGATE.test(row.key(member))) return true;
  return false;
}

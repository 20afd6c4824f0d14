/** Writes values, and parts of the payload whose values are never built, as `toJson` does. */
import { FieldKind, type JsonIndex, MINUS, NINE, NO_NODE, POINT, writeChildren, ZERO } from "@mqb/json";
import type { ByteSink } from "@mqb/sdk/unstable";
import { readNumberText } from "../number/text.ts";
import { fromJson, toJson, type Value } from "../value.ts";

const MAX_EXACT_LENGTH = 15;

export function writeValue(value: Value, into: ByteSink): void {
  if (typeof value === "number") into.ascii(String(value));
  else if (typeof value === "string") into.put(Buffer.from(JSON.stringify(value)));
  else into.put(Buffer.from(toJson(value)));
}

/** Like `writeCompact`, but numbers get the form that an expression gives them: `7.50` becomes `7.5`. */
export function writeIndexed(index: JsonIndex, node: number, into: ByteSink): void {
  if (index.isCompact(node)) {
    const rest = rewriteNumbers(index, node, index.start(node), into);
    into.copy(index.bytes, rest, index.end(node));
  } else if (index.kind(node) === FieldKind.string || index.hasDuplicates(node)) {
    writeValue(fromJson(index.value(node)), into);
  } else {
    writeChildren(index, node, into, writeIndexed);
  }
}

/**
 * Appends the bytes from `from` up to and including the last number in a node that needs another form.
 * @returns The offset of the first byte that is not written yet.
 */
function rewriteNumbers(index: JsonIndex, node: number, from: number, into: ByteSink): number {
  const kind = index.kind(node);
  if (kind >= FieldKind.object) {
    for (let child = index.first(node); child !== NO_NODE; child = index.next(child))
      from = rewriteNumbers(index, child, from, into);
    return from;
  }
  if (kind !== FieldKind.number || isCanonicalNumber(index.bytes, index.start(node), index.end(node))) return from;

  into.copy(index.bytes, from, index.start(node));
  writeValue(readNumberText(index.literal(node)), into);
  return index.end(node);
}

/** Whether a JSON number is already in output form: at most 15 characters and no redundant zeros. */
export function isCanonicalNumber(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > MAX_EXACT_LENGTH) return false;
  const first = bytes[start] === MINUS ? start + 1 : start;
  let point = -1;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === POINT) point = at;
    else if (byte < ZERO || byte > NINE) return false;
  }
  // Negative zero loses its sign, and very small values may need an exponent.
  if (point < 0) return first === start || bytes[first] !== ZERO;
  return bytes[end - 1] !== ZERO && (bytes[first] !== ZERO || bytes[point + 1] !== ZERO);
}

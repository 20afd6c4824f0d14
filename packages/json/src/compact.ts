/** Writes the values of a `JsonIndex` as `writeJson` writes their trees. What is written that way already is only copied. */
import type { ByteSink } from "@mqb/core/plugin";
import { COLON, COMMA, QUOTE } from "./ascii.ts";
import { FieldKind } from "./fields.ts";
import type { JsonIndex } from "./json-index.ts";
import { NO_NODE } from "./json-records.ts";
import { withScratchBuffer } from "./scratch.ts";
import { writeJson } from "./write.ts";

/** Matches all but the ASCII characters that need no escape. */
const NOT_PLAIN = /[^ !#-[\]-~]/;

/** Appends a value without whitespace, repeated keys and optional escapes. Numbers keep their text. */
export function writeCompact(index: JsonIndex, node: number, out: ByteSink): void {
  if (index.isCompact(node)) out.copy(index.bytes, index.start(node), index.end(node));
  else if (index.kind(node) === FieldKind.string || index.hasDuplicates(node)) out.put(writeJson(index.value(node)));
  else writeChildren(index, node, out, writeCompact);
}

/** Appends an object or an array without whitespace. `write` appends each value in it. */
export function writeChildren(index: JsonIndex, container: number, out: ByteSink, write: typeof writeCompact): void {
  const isObject = index.kind(container) === FieldKind.object;
  const first = index.first(container);

  out.byte(index.bytes[index.start(container)]!);
  for (let child = first; child !== NO_NODE; child = index.next(child)) {
    if (child !== first) out.byte(COMMA);
    if (isObject) writeKey(index, child, out);
    write(index, child, out);
  }
  out.byte(index.bytes[index.end(container) - 1]!);
}

/** Appends a member's key and a colon. */
export function writeKey(index: JsonIndex, member: number, out: ByteSink): void {
  if (index.hasPlainKey(member) || index.isCompact(index.parent(member)))
    out.copy(index.bytes, index.keyStart(member), index.keyEnd(member));
  else out.put(writeJson(index.key(member)));
  out.byte(COLON);
}

/** Appends text as a JSON string. */
export function writeString(text: string, out: ByteSink): void {
  if (NOT_PLAIN.test(text)) out.put(writeJson(text));
  else {
    out.byte(QUOTE);
    out.ascii(text);
    out.byte(QUOTE);
  }
}

/** Returns what `write` appends, in a new buffer. Its type leaves out `GrowingBuffer`, which the stable API must not load. */
export const collectBytes: (write: (out: ByteSink) => void) => Buffer = withScratchBuffer;

/** Returns a key and a colon. Keep the result, and append it with `constant`. */
export function encodeKey(key: string): Buffer {
  return Buffer.from(`${JSON.stringify(key)}:`);
}

import { asBuffer } from "@mqb/core/plugin";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { jsonErrors } from "./errors.ts";
import { depthError, ValueCounter } from "./limits.ts";
import type { JsonPath } from "./path.ts";
import { readString } from "./read.ts";

/** An edit of one field: its new value as JSON, or `undefined` to remove it. */
export interface FieldEdit {
  readonly path: JsonPath;
  readonly value: Uint8Array | undefined;
}

/** A node of the edit tree: its own edit and those of its children. */
interface EditNode {
  edit?: FieldEdit;
  readonly members: Map<string, EditNode>;
  readonly items: Map<number, EditNode>;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** Members are counted against the limit of values only beyond this number, because a counter needs the size of the heap. */
const FEW_MEMBERS = 1000;
const EMPTY = Buffer.alloc(0);
/** Scratch memory for `scanJsonValue`, which keeps nothing in it between calls. */
const STACK = new Uint8Array(MAX_JSON_DEPTH);

/**
 * Returns a copy of `bytes[start, end)` with fields set or removed and all other bytes unchanged.
 * - A missing field is appended to its object. Missing or non-object parents become objects.
 * - For a duplicate key, the last occurrence is set, and all occurrences are removed.
 * - An out-of-range index is ignored, and a removed array item becomes null.
 * - The last edit of a path wins, and edits inside a replaced value are ignored.
 * @throws A `permanent` error if the bytes are not JSON.
 */
export function spliceFields(bytes: Uint8Array, start: number, end: number, edits: readonly FieldEdit[]): Buffer {
  const splicer = new Splicer(asBuffer(bytes), start, end);
  const at = skipJsonWhitespace(bytes, start, end);
  const valueEnd = splicer.value(at, buildEditTree(edits));
  if (skipJsonWhitespace(bytes, valueEnd, end) !== end)
    throw jsonErrors.MALFORMED({ offset: valueEnd - start, expected: "the end" });
  splicer.copyTo(end);
  return splicer.result();
}

/** Scans a document and collects the output as source ranges and new bytes. */
class Splicer {
  private readonly bytes: Buffer;
  private readonly start: number;
  private readonly end: number;
  private readonly parts: Uint8Array[] = [];
  /** All bytes before this offset are in `parts` or omitted. */
  private copied: number;

  constructor(bytes: Buffer, start: number, end: number) {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.copied = start;
  }

  copyTo(at: number): void {
    if (at > this.copied) this.parts.push(this.bytes.subarray(this.copied, at));
    this.copied = at;
  }

  result(): Buffer {
    return Buffer.concat(this.parts);
  }

  /** Writes the value at `at` with the edits of `node`, and returns the offset after it. */
  value(at: number, node: EditNode): number {
    const first = this.bytes[at];
    if (node.edit) {
      const valueEnd = this.skip(at);
      this.replace(at, valueEnd, node.edit.value ?? EMPTY);
      return valueEnd;
    }
    if (first === OPEN_OBJECT && node.members.size > 0) return this.object(at, node);
    if (first === OPEN_ARRAY && node.items.size > 0) return this.array(at, node);
    const valueEnd = this.skip(at);
    if (node.members.size > 0) {
      const created = createValue(node);
      if (created) this.replace(at, valueEnd, created);
    }
    return valueEnd;
  }

  private object(open: number, node: EditNode): number {
    const members = this.membersOf(open);
    // The index of the last member with each edited key.
    const last = new Map<string, number>();
    for (const [index, { key }] of members.list.entries()) if (node.members.has(key)) last.set(key, index);

    let memberCount = 0;
    let from = open + 1;
    for (const [index, member] of members.list.entries()) {
      const child = node.members.get(member.key);
      if (child?.edit && child.edit.value === undefined) {
        this.copyTo(from);
        this.copied = member.valueEnd;
        from = member.valueEnd;
        continue;
      }
      if (memberCount++ === 0 && index > 0) {
        // The preceding member was removed, including its comma.
        this.copyTo(from);
        this.copied = member.start;
      }
      if (child && last.get(member.key) === index) this.value(member.value, child);
      from = member.valueEnd;
    }
    this.copyTo(from);
    for (const [key, child] of node.members) {
      if (last.has(key)) continue;
      const value = child.edit ? child.edit.value : createValue(child);
      if (value === undefined) continue;
      this.parts.push(Buffer.from(`${memberCount++ > 0 ? "," : ""}${JSON.stringify(key)}:`), value);
    }
    return members.objectEnd;
  }

  private membersOf(open: number): { list: Member[]; objectEnd: number } {
    const list: Member[] = [];
    let counter: ValueCounter | undefined;
    let at = this.skipWhitespace(open + 1);
    if (this.bytes[at] === CLOSE_OBJECT && at < this.end) return { list, objectEnd: at + 1 };
    for (;;) {
      const start = at;
      const close = this.bytes[at] === QUOTE && at < this.end ? scanJsonString(this.bytes, at + 1, this.end) : -1;
      if (close < 0) throw this.malformed(at, "a key");
      at = this.skipWhitespace(close + 1);
      if (this.bytes[at] !== COLON || at >= this.end) throw this.malformed(at, "a colon");
      const value = this.skipWhitespace(at + 1);
      const valueEnd = this.skip(value);
      if (list.length >= FEW_MEMBERS) (counter ??= new ValueCounter()).add(1);
      list.push({ key: readString(this.bytes, start, close + 1), start, value, valueEnd });
      at = this.skipWhitespace(valueEnd);
      if (at >= this.end) throw this.malformed(at, "a comma or }");
      if (this.bytes[at] === CLOSE_OBJECT) return { list, objectEnd: at + 1 };
      if (this.bytes[at] !== COMMA) throw this.malformed(at, "a comma or }");
      at = this.skipWhitespace(at + 1);
    }
  }

  private array(open: number, node: EditNode): number {
    let at = this.skipWhitespace(open + 1);
    if (this.bytes[at] === CLOSE_ARRAY && at < this.end) return at + 1;
    for (let position = 0; ; position++) {
      const child = node.items.get(position);
      // A removed item becomes null, which preserves the other indices.
      if (child?.edit && child.edit.value === undefined) {
        const valueEnd = this.skip(at);
        this.replace(at, valueEnd, Buffer.from("null"));
        at = valueEnd;
      } else at = child ? this.value(at, child) : this.skip(at);
      at = this.skipWhitespace(at);
      if (at >= this.end) throw this.malformed(at, "a comma or ]");
      if (this.bytes[at] === CLOSE_ARRAY) return at + 1;
      if (this.bytes[at] !== COMMA) throw this.malformed(at, "a comma or ]");
      at = this.skipWhitespace(at + 1);
    }
  }

  private replace(from: number, to: number, value: Uint8Array): void {
    this.copyTo(from);
    this.parts.push(value);
    this.copied = to;
  }

  private skip(at: number): number {
    const valueEnd = scanJsonValue(this.bytes, at, this.end, STACK);
    if (valueEnd < 0) throw this.malformed(at, "a value");
    return valueEnd;
  }

  private skipWhitespace(at: number): number {
    return skipJsonWhitespace(this.bytes, at, this.end);
  }

  private malformed(offset: number, expected: string): Error {
    const tooDeep = depthError(this.bytes.subarray(this.start, this.end));
    return tooDeep ?? jsonErrors.MALFORMED({ offset: offset - this.start, expected });
  }
}

interface Member {
  readonly key: string;
  readonly start: number;
  readonly value: number;
  readonly valueEnd: number;
}

/** Builds a new value from the edits; undefined if they only remove fields. */
function createValue(node: EditNode): Buffer | undefined {
  const parts: Uint8Array[] = [];
  for (const [key, child] of node.members) {
    const value = child.edit ? child.edit.value : createValue(child);
    if (value === undefined) continue;
    parts.push(Buffer.from(`${parts.length > 0 ? "," : "{"}${JSON.stringify(key)}:`), value);
  }
  return parts.length > 0 ? Buffer.concat([...parts, Buffer.from("}")]) : undefined;
}

function buildEditTree(edits: readonly FieldEdit[]): EditNode {
  const root = createNode();
  for (const edit of edits) {
    let node = root;
    for (const step of edit.path)
      node = typeof step === "number" ? childOf(node.items, step) : childOf(node.members, step);
    node.edit = edit;
  }
  return root;
}

function childOf<K>(children: Map<K, EditNode>, step: K): EditNode {
  const node = children.get(step) ?? createNode();
  children.set(step, node);
  return node;
}

function createNode(): EditNode {
  return { members: new Map(), items: new Map() };
}

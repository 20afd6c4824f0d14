import { asBuffer } from "@mqb/core/plugin";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonBlank } from "@mqb/kernel";
import { jsonErrors } from "./errors.ts";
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
const NONE = Buffer.alloc(0);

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
  const at = skipJsonBlank(bytes, start, end);
  const behind = splicer.value(at, buildEditTree(edits));
  if (skipJsonBlank(bytes, behind, end) !== end)
    throw jsonErrors.MALFORMED({ offset: behind - start, expected: "the end" });
  splicer.copyTo(end);
  return splicer.result();
}

/** Scans a document and collects the output as source ranges and new bytes. */
class Splicer {
  private readonly bytes: Buffer;
  private readonly start: number;
  private readonly end: number;
  private readonly stack = new Uint8Array(MAX_JSON_DEPTH);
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
      const behind = this.skip(at);
      this.replace(at, behind, node.edit.value ?? NONE);
      return behind;
    }
    if (first === OPEN_OBJECT && node.members.size > 0) return this.object(at, node);
    if (first === OPEN_ARRAY && node.items.size > 0) return this.array(at, node);
    const behind = this.skip(at);
    if (node.members.size > 0) {
      const made = createValue(node);
      if (made) this.replace(at, behind, made);
    }
    return behind;
  }

  private object(open: number, node: EditNode): number {
    const members = this.membersOf(open);
    const last = new Map(members.list.map((member, index) => [member.key, index]));
    let kept = 0;
    let from = open + 1;
    for (const [index, member] of members.list.entries()) {
      const inside = node.members.get(member.key);
      if (inside?.edit && inside.edit.value === undefined) {
        this.copyTo(from);
        this.copied = member.behind;
        from = member.behind;
        continue;
      }
      if (kept++ === 0 && index > 0) {
        // The preceding member was removed, including its comma.
        this.copyTo(from);
        this.copied = member.start;
      }
      if (inside && last.get(member.key) === index) this.value(member.value, inside);
      from = member.behind;
    }
    this.copyTo(from);
    for (const [key, inside] of node.members) {
      if (last.has(key)) continue;
      const value = inside.edit ? inside.edit.value : createValue(inside);
      if (value === undefined) continue;
      this.parts.push(Buffer.from(`${kept++ > 0 ? "," : ""}${JSON.stringify(key)}:`), value);
    }
    return members.behind;
  }

  private membersOf(open: number): { list: Member[]; behind: number } {
    const list: Member[] = [];
    let at = this.skipWhitespace(open + 1);
    if (this.bytes[at] === CLOSE_OBJECT && at < this.end) return { list, behind: at + 1 };
    for (;;) {
      const start = at;
      const close = this.bytes[at] === QUOTE && at < this.end ? scanJsonString(this.bytes, at + 1, this.end) : -1;
      if (close < 0) throw this.malformed(at, "a key");
      at = this.skipWhitespace(close + 1);
      if (this.bytes[at] !== COLON || at >= this.end) throw this.malformed(at, "a colon");
      const value = this.skipWhitespace(at + 1);
      const behind = this.skip(value);
      list.push({ key: readString(this.bytes, start, close + 1), start, value, behind });
      at = this.skipWhitespace(behind);
      if (at >= this.end) throw this.malformed(at, "a comma or }");
      if (this.bytes[at] === CLOSE_OBJECT) return { list, behind: at + 1 };
      if (this.bytes[at] !== COMMA) throw this.malformed(at, "a comma or }");
      at = this.skipWhitespace(at + 1);
    }
  }

  private array(open: number, node: EditNode): number {
    let at = this.skipWhitespace(open + 1);
    if (this.bytes[at] === CLOSE_ARRAY && at < this.end) return at + 1;
    for (let position = 0; ; position++) {
      const inside = node.items.get(position);
      // A removed item becomes null, which preserves the other indices.
      if (inside?.edit && inside.edit.value === undefined) {
        const behind = this.skip(at);
        this.replace(at, behind, Buffer.from("null"));
        at = behind;
      } else at = inside ? this.value(at, inside) : this.skip(at);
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
    const behind = scanJsonValue(this.bytes, at, this.end, this.stack);
    if (behind < 0) throw this.malformed(at, "a value");
    return behind;
  }

  private skipWhitespace(at: number): number {
    return skipJsonBlank(this.bytes, at, this.end);
  }

  private malformed(offset: number, expected: string): Error {
    return jsonErrors.MALFORMED({ offset: offset - this.start, expected });
  }
}

interface Member {
  readonly key: string;
  readonly start: number;
  readonly value: number;
  readonly behind: number;
}

/** Builds a new value from the edits; undefined if they only remove fields. */
function createValue(node: EditNode): Buffer | undefined {
  const parts: Uint8Array[] = [];
  for (const [key, inside] of node.members) {
    const value = inside.edit ? inside.edit.value : createValue(inside);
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
      node = typeof step === "number" ? inside(node.items, step) : inside(node.members, step);
    node.edit = edit;
  }
  return root;
}

function inside<K>(places: Map<K, EditNode>, step: K): EditNode {
  const node = places.get(step) ?? createNode();
  places.set(step, node);
  return node;
}

function createNode(): EditNode {
  return { members: new Map(), items: new Map() };
}

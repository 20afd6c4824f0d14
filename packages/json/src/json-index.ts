import { asBuffer } from "@mqb/core/plugin";
import { FieldKind } from "./fields.ts";
import {
  ENCODED,
  END,
  FIRST,
  FLAGS,
  HAS_DUPLICATES,
  IRREGULAR,
  KEY_ENCODED,
  KEY_END,
  KEY_HASH,
  KEY_START,
  KIND_MASK,
  NEXT,
  NO_NODE,
  PARENT,
  ROOT_NODE,
  SKIPPED,
  START,
} from "./json-records.ts";
import { hashKey, JsonScanner, type ParseOptions } from "./json-scanner.ts";
import { JsonNumber } from "./number.ts";
import type { JsonPath } from "./path.ts";
import { readString } from "./read.ts";
import type { JsonValue } from "./value.ts";

/** V8 copies a slice up to this length. A longer one would keep the whole string that it is cut from in memory. */
const MAX_COPIED_SLICE = 12;
const WINDOW_BYTES = 2048;
const MAX_RECENT_KEY_LENGTH = 64;
/** Indexed by the low bits of their hashes. */
const recentKeys = new Array<string>(8192).fill("");

/**
 * Reads the values of one document from its bytes, without building a tree. Each value is a *node*: a number that is valid until
 * the next document. The root is `ROOT_NODE`, and what does not exist is `NO_NODE`. Reuse one index for all documents.
 *
 * `BatchFields` is faster if the paths are known and the other keys do not matter.
 *
 * @example
 * index.read(payload);
 * for (let node = index.first(ROOT_NODE); node !== NO_NODE; node = index.next(node)) console.log(index.key(node));
 */
export class JsonIndex {
  private readonly scanner = new JsonScanner();
  /** The bytes from `windowStart` on, as Latin-1. Slicing it is several times cheaper than decoding each token. */
  private window = "";
  private windowStart = 0;

  /**
   * Selects the document `bytes[start, end)`, and validates all of it.
   * @throws The errors of `parseJson`.
   */
  read(bytes: Uint8Array, start = 0, end: number = bytes.length, options?: ParseOptions): void {
    this.window = "";
    this.scanner.read(asBuffer(bytes), start, end, options);
  }

  /**
   * Like `read`, but looks into a nested value only when its members or items are requested. As in `BatchFields`, the syntax is
   * validated, but not the UTF-8 encoding, and the size has no limit.
   */
  locate(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    this.window = "";
    this.scanner.locate(asBuffer(bytes), start, end);
  }

  /** Forgets the document, so that its memory can be collected. */
  clear(): void {
    this.scanner.clear();
  }

  /** The buffer that contains the document. All offsets refer to it. */
  get bytes(): Buffer {
    return this.scanner.bytes;
  }

  /** Returns a `FieldKind`, which is `absent` for `NO_NODE`. */
  kind(node: number): number {
    return node === NO_NODE ? FieldKind.absent : this.scanner.table[node + FLAGS]! & KIND_MASK;
  }

  /** The range of a value, including a string's quotes. */
  start(node: number): number {
    return this.scanner.table[node + START]!;
  }

  end(node: number): number {
    return this.scanner.table[node + END]!;
  }

  /** The range of a member's key, including its quotes. */
  keyStart(member: number): number {
    return this.scanner.table[member + KEY_START]!;
  }

  keyEnd(member: number): number {
    return this.scanner.table[member + KEY_END]!;
  }

  /** Whether a value is known to be written as `writeJson` would write it. */
  isCompact(node: number): boolean {
    return !this.has(node, IRREGULAR);
  }

  /** Whether a string is ASCII without escapes, so that the bytes between its quotes are its text. */
  isPlain(node: number): boolean {
    return !this.has(node, ENCODED);
  }

  hasPlainKey(member: number): boolean {
    return !this.has(member, KEY_ENCODED);
  }

  /** Whether an object repeats a key. `first` and `next` then visit each occurrence. */
  hasDuplicates(object: number): boolean {
    this.expand(object);
    return this.has(object, HAS_DUPLICATES);
  }

  parent(node: number): number {
    return this.scanner.table[node + PARENT]!;
  }

  /** Returns the first member of an object, or the first item of an array. */
  first(node: number): number {
    this.expand(node);
    return this.scanner.table[node + FIRST]!;
  }

  next(node: number): number {
    return this.scanner.table[node + NEXT]!;
  }

  /** Returns the last member with a key, or `NO_NODE` if there is none or the node is no object. */
  member(object: number, key: string): number {
    if (this.kind(object) !== FieldKind.object) return NO_NODE;

    this.expand(object);
    return this.scanner.findMember(object, hashKey(key), key, this.hasKey);
  }

  /** Returns a member by its key, or an item by its position. */
  child(node: number, step: string | number): number {
    if (typeof step === "string") return this.member(node, step);
    if (this.kind(node) !== FieldKind.array) return NO_NODE;

    let item = this.first(node);
    for (let position = 0; position < step && item !== NO_NODE; position++) item = this.next(item);
    return item;
  }

  /** Returns the path from the root to a node. It is slow, and meant for errors. */
  path(node: number): JsonPath {
    if (node === ROOT_NODE) return [];

    const parent = this.parent(node);
    if (this.kind(parent) === FieldKind.object) return [...this.path(parent), this.key(node)];
    let position = 0;
    for (let item = this.first(parent); item !== node; item = this.next(item)) position++;
    return [...this.path(parent), position];
  }

  /** Decodes a member's key. Documents repeat their keys, and a reused string needs neither decoding nor hashing. */
  key(member: number): string {
    const { bytes, table } = this.scanner;
    const start = table[member + KEY_START]! + 1;
    const length = table[member + KEY_END]! - 1 - start;
    if (length > MAX_RECENT_KEY_LENGTH || !this.hasPlainKey(member)) return this.scanner.keyOf(member);

    const slot = table[member + KEY_HASH]! & (recentKeys.length - 1);
    const recent = recentKeys[slot]!;
    if (recent.length === length) {
      let at = 0;
      while (at < length && bytes[start + at] === recent.charCodeAt(at)) at++;
      if (at === length) return recent;
    }
    return (recentKeys[slot] = this.ascii(start, start + length));
  }

  /** Returns the keys of an object, in order. */
  keys(object: number): string[] {
    const keys: string[] = [];
    for (let member = this.first(object); member !== NO_NODE; member = this.next(member)) keys.push(this.key(member));
    return keys;
  }

  /** Decodes a value that is a string. */
  string(node: number): string {
    const start = this.start(node);
    const end = this.end(node);
    return this.isPlain(node) ? this.ascii(start + 1, end - 1) : readString(this.bytes, start, end);
  }

  /** Returns the source text of a number, a boolean or null. */
  literal(node: number): string {
    return this.ascii(this.start(node), this.end(node));
  }

  /** Builds the tree of a value. Of a repeated key, it has the first position and the last value. */
  value(node: number): JsonValue {
    const kind = this.kind(node);
    if (kind === FieldKind.string) return this.string(node);
    if (kind === FieldKind.number) return new JsonNumber(this.literal(node));
    if (kind === FieldKind.object) {
      const members = new Map<string, JsonValue>();
      for (let member = this.first(node); member !== NO_NODE; member = this.next(member))
        members.set(this.key(member), this.value(member));
      return members;
    }
    if (kind === FieldKind.array) {
      const items: JsonValue[] = [];
      for (let item = this.first(node); item !== NO_NODE; item = this.next(item)) items.push(this.value(item));
      return items;
    }
    return kind === FieldKind.null ? null : kind === FieldKind.true;
  }

  private readonly hasKey = (member: number, key: string): boolean => this.key(member) === key;

  private has(node: number, flag: number): boolean {
    return (this.scanner.table[node + FLAGS]! & flag) !== 0;
  }

  private expand(node: number): void {
    if (this.has(node, SKIPPED)) this.scanner.expand(node);
  }

  private ascii(start: number, end: number): string {
    const { bytes } = this;
    if (end - start > MAX_COPIED_SLICE) return bytes.toString("latin1", start, end);

    if (start < this.windowStart || end > this.windowStart + this.window.length) {
      this.windowStart = start;
      this.window = bytes.toString("latin1", start, Math.min(start + WINDOW_BYTES, this.scanner.end));
    }
    return this.window.slice(start - this.windowStart, end - this.windowStart);
  }
}

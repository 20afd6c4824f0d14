/** The one pass over a document that validates it and records where each value is. `JsonIndex` reads the records. */
import { isUtf8 } from "node:buffer";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { framingError, jsonErrors } from "./errors.ts";
import { FieldKind } from "./fields.ts";
import {
  depthError,
  heapLimits,
  MAX_PARSED_DEPTH,
  MAX_SHORT_NUMBER,
  SMALL_BYTES,
  VALUES_PER_CONTAINER,
} from "./limits.ts";
import { readString } from "./read.ts";

export interface ParseOptions {
  /** Maximum nesting depth. Default: 512. */
  readonly maxDepth?: number;
  /** Maximum document size. Default: a share of the heap. */
  readonly maxBytes?: number;
  /** How duplicate keys are handled. Default: `last`, as in mq-bridge and JavaScript. */
  readonly duplicateKeys?: "last" | "reject";
}

/** In place of a node that does not exist. */
export const NO_NODE = -1;
/** The node of the whole document. */
export const ROOT_NODE = 0;

// The slots of a node's record. A node is the offset of its record in the table.
export const FLAGS = 0;
export const START = 1;
export const END = 2;
export const KEY_START = 3;
export const KEY_END = 4;
export const KEY_HASH = 5;
export const PARENT = 6;
export const FIRST = 7;
export const NEXT = 8;
export const RECORD_SIZE = 9;

// The low bits of the flags are a `FieldKind`.
export const KIND_MASK = 7;
/** `writeJson` might write the value differently: it has whitespace, a duplicate key or an optional escape. */
export const IRREGULAR = 8;
export const HAS_DUPLICATES = 16;
/** A string has an escape or a byte that is not ASCII. */
export const ENCODED = 32;
export const KEY_ENCODED = 64;
/** The members or items are not recorded yet. */
export const SKIPPED = 128;

const QUOTE = 0x22;
const PLUS = 0x2b;
const COMMA = 0x2c;
const MINUS = 0x2d;
const POINT = 0x2e;
const SLASH = 0x2f;
const ZERO = 0x30;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const SPACE = 0x20;
const MAX_ASCII = 0x7f;
/** An object with more members gets a hash table of its keys. */
const MAX_LISTED_MEMBERS = 32;
const INITIAL_SLOTS = 256 * RECORD_SIZE;
/** A larger table is not kept for the next document. */
const MAX_KEPT_SLOTS = 1024 * INITIAL_SLOTS;
const FNV_PRIME = 16777619;
/** Random, so that a sender cannot choose keys that collide. */
const HASH_SEED = (Math.random() * 2 ** 31) | 0;
const NO_BYTES: Buffer = Buffer.alloc(0);
const NO_OPTIONS: ParseOptions = {};
/** Scratch memory for `scanJsonValue`, which keeps nothing in it between calls. */
const scanStack = new Uint8Array(MAX_JSON_DEPTH);

/** Fills a table with one record per value. It allocates nothing for an ordinary document. */
export class JsonScanner {
  table: Int32Array = new Int32Array(INITIAL_SLOTS);
  bytes: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  private used = 0;
  /** For each wide object, its members by the hash of their keys. A collision takes the next number. */
  private readonly wideObjects = new Map<number, Map<number, number>>();
  private isLazy = false;
  private rejectsDuplicates = false;
  private maxDepth = 0;
  private maxValues = 0;
  private values = 0;
  /** Counts what makes a value irregular, so that a container can tell whether it has any. */
  private irregularities = 0;
  private isAscii = true;

  /** Records all values. See `JsonIndex.read`. */
  read(bytes: Buffer, start: number, end: number, options: ParseOptions = NO_OPTIONS): void {
    const size = end - start;
    const maxBytes = options.maxBytes ?? (size <= SMALL_BYTES ? SMALL_BYTES : heapLimits().bytes);
    if (size > maxBytes) throw jsonErrors.TOO_LARGE({ size, limit: maxBytes });

    this.isLazy = false;
    this.rejectsDuplicates = options.duplicateKeys === "reject";
    this.maxDepth = options.maxDepth ?? MAX_PARSED_DEPTH;
    try {
      this.document(bytes, start, end);
    } catch (error) {
      const payload = bytes.subarray(start, end);
      throw framingError(payload) ?? (isUtf8(payload) ? error : jsonErrors.ILL_FORMED_UTF8({}));
    }
    if (!this.isAscii && !isUtf8(bytes.subarray(start, end))) throw jsonErrors.ILL_FORMED_UTF8({});
  }

  /** Records the top level, and leaves the rest to `expand`. See `JsonIndex.locate`. */
  locate(bytes: Buffer, start: number, end: number): void {
    this.isLazy = true;
    this.rejectsDuplicates = false;
    this.maxDepth = MAX_JSON_DEPTH;
    try {
      this.document(bytes, start, end);
    } catch (error) {
      throw depthError(bytes.subarray(start, end)) ?? error;
    }
  }

  /** Records the members or items of a container that was skipped. */
  expand(node: number): void {
    this.table[node + FLAGS]! &= ~SKIPPED;
    this.container(node, this.table[node + START]!, 1);
  }

  /** Forgets the document, so that its bytes and a large table can be collected. */
  clear(): void {
    this.bytes = NO_BYTES;
    if (this.table.length > MAX_KEPT_SLOTS) this.table = new Int32Array(INITIAL_SLOTS);
    if (this.wideObjects.size > 0) this.wideObjects.clear();
  }

  /** Returns the last member of an object that has the hash and for which `matches` holds. */
  findMember<Key>(object: number, hash: number, key: Key, matches: (member: number, key: Key) => boolean): number {
    const { table } = this;
    const members = this.wideObjects.size > 0 ? this.wideObjects.get(object) : undefined;
    if (members) {
      for (let slot = hash; ; slot++) {
        const member = members.get(slot);
        if (member === undefined) return NO_NODE;
        if (matches(member, key)) return member;
      }
    }

    let found = NO_NODE;
    for (let member = table[object + FIRST]!; member !== NO_NODE; member = table[member + NEXT]!)
      if (table[member + KEY_HASH] === hash && matches(member, key)) found = member;
    return found;
  }

  keyOf(member: number): string {
    return readString(this.bytes, this.table[member + KEY_START]!, this.table[member + KEY_END]!);
  }

  private document(bytes: Buffer, start: number, end: number): void {
    this.clear();
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.used = 0;
    this.values = 0;
    this.irregularities = 0;
    this.isAscii = true;
    this.maxValues = end - start <= SMALL_BYTES ? SMALL_BYTES * VALUES_PER_CONTAINER : heapLimits().values;

    const valueEnd = this.value(this.add(NO_NODE), this.skipWhitespace(start), 0);
    const at = this.skipWhitespace(valueEnd);
    if (at < end) throw this.expected("the end", at);
    // The full count of the last value has not been checked yet.
    if (this.values > this.maxValues) throw jsonErrors.TOO_MANY_VALUES({ limit: this.maxValues });
  }

  /** Appends a record. It may replace the table. */
  private add(parent: number): number {
    const node = this.used;
    if (node === this.table.length) {
      const larger = new Int32Array(2 * node);
      larger.set(this.table);
      this.table = larger;
    }

    const { table } = this;
    this.used = node + RECORD_SIZE;
    table[node + FLAGS] = 0;
    table[node + PARENT] = parent;
    table[node + FIRST] = NO_NODE;
    table[node + NEXT] = NO_NODE;
    return node;
  }

  /** This and the following methods scan what starts at `at`, and return the offset after it. */
  private value(node: number, at: number, depth: number): number {
    if (++this.values > this.maxValues) throw jsonErrors.TOO_MANY_VALUES({ limit: this.maxValues });

    const first = this.byteAt(at);
    let end: number;
    if (first === QUOTE) end = this.string(node, at);
    else if (first === OPEN_OBJECT || first === OPEN_ARRAY) {
      this.table[node + FLAGS]! |= first === OPEN_OBJECT ? FieldKind.object : FieldKind.array;
      end = this.isLazy && depth > 0 ? this.skip(node, at) : this.container(node, at, depth + 1);
    } else if (first === 0x74) end = this.literal(node, at, "true", FieldKind.true);
    else if (first === 0x66) end = this.literal(node, at, "false", FieldKind.false);
    else if (first === 0x6e) end = this.literal(node, at, "null", FieldKind.null);
    else end = this.number(node, at);

    const { table } = this;
    table[node + START] = at;
    table[node + END] = end;
    return end;
  }

  private skip(node: number, at: number): number {
    const end = scanJsonValue(this.bytes, at, this.end, scanStack);
    if (end < 0) throw this.expected("a value", at);

    this.table[node + FLAGS]! |= SKIPPED | IRREGULAR;
    this.irregularities++;
    return end;
  }

  private container(node: number, open: number, depth: number): number {
    if (depth > this.maxDepth) throw jsonErrors.TOO_DEEP({ limit: this.maxDepth });
    this.values += VALUES_PER_CONTAINER - 1;

    const before = this.irregularities;
    const at = this.skipWhitespace(open + 1);
    const end = this.bytes[open] === OPEN_OBJECT ? this.members(node, at, depth) : this.items(node, at, depth);
    if (this.irregularities !== before) this.table[node + FLAGS]! |= IRREGULAR;
    return end;
  }

  private members(object: number, at: number, depth: number): number {
    if (this.byteAt(at) === CLOSE_OBJECT) return at + 1;

    // Two Bloom filters of the keys so far, which rule out a duplicate without a search.
    let lowBits = 0;
    let highBits = 0;
    let link = object + FIRST;
    for (let count = 0; ; count++) {
      if (this.byteAt(at) !== QUOTE) throw this.expected("a key", at);
      const member = this.add(object);
      at = this.skipWhitespace(this.key(member, at));
      if (this.byteAt(at) !== COLON) throw this.expected("a colon", at);
      at = this.skipWhitespace(this.value(member, this.skipWhitespace(at + 1), depth));

      const hash = this.table[member + KEY_HASH]!;
      const low = 1 << hash;
      const high = 1 << (hash >>> 27);
      if (count >= MAX_LISTED_MEMBERS) this.addWideMember(object, member);
      else if ((lowBits & low) !== 0 && (highBits & high) !== 0) this.checkDuplicate(object, member);
      lowBits |= low;
      highBits |= high;
      this.table[link] = member;
      link = member + NEXT;

      const next = this.byteAt(at);
      if (next === CLOSE_OBJECT) return at + 1;
      if (next !== COMMA) throw this.expected("a comma or }", at);
      at = this.skipWhitespace(at + 1);
    }
  }

  private items(array: number, at: number, depth: number): number {
    if (this.byteAt(at) === CLOSE_ARRAY) return at + 1;

    for (let link = array + FIRST; ; ) {
      const item = this.add(array);
      this.table[link] = item;
      link = item + NEXT;
      at = this.skipWhitespace(this.value(item, at, depth));

      const next = this.byteAt(at);
      if (next === CLOSE_ARRAY) return at + 1;
      if (next !== COMMA) throw this.expected("a comma or ]", at);
      at = this.skipWhitespace(at + 1);
    }
  }

  private key(member: number, open: number): number {
    const { bytes, end, table } = this;
    let hash = HASH_SEED;
    let at = open + 1;
    for (; at < end; at++) {
      const byte = bytes[at]!;
      if (byte === QUOTE || byte === BACKSLASH || byte < SPACE || byte > MAX_ASCII) break;
      hash = Math.imul(hash ^ byte, FNV_PRIME);
    }

    if (this.byteAt(at) === QUOTE) at++;
    else {
      at = this.string(member, open);
      table[member + FLAGS] = KEY_ENCODED;
      hash = hashKey(readString(bytes, open, at));
    }
    table[member + KEY_START] = open;
    table[member + KEY_END] = at;
    table[member + KEY_HASH] = hash;
    return at;
  }

  private string(node: number, open: number): number {
    const { bytes, end } = this;
    let bits = 0;
    for (let at = open + 1; at < end; at++) {
      const byte = bytes[at]!;
      bits |= byte;
      if (byte > QUOTE && byte !== BACKSLASH) continue;
      if (byte === QUOTE) {
        if (bits > MAX_ASCII) this.isAscii = false;
        this.table[node + FLAGS]! |= bits > MAX_ASCII ? FieldKind.string | ENCODED : FieldKind.string;
        return at + 1;
      }
      if (byte === BACKSLASH || byte < SPACE) return this.escapedString(node, open, at);
    }
    throw this.expected("a valid string", open);
  }

  /** @param from The first byte that is not plain text. */
  private escapedString(node: number, open: number, from: number): number {
    const { bytes } = this;
    const close = scanJsonString(bytes, from, this.end);
    if (close < 0) throw this.expected("a valid string", open);

    let flags = FieldKind.string | ENCODED;
    for (let at = from; at < close; at++) {
      if (bytes[at] !== BACKSLASH) continue;
      at++;
      if (bytes[at] !== 0x75 && bytes[at] !== SLASH) continue;
      flags |= IRREGULAR;
      this.irregularities++;
      break;
    }
    this.isAscii = false;
    this.table[node + FLAGS]! |= flags;
    return close + 1;
  }

  /** Takes the longest number, so that the caller reports the rest of `1.` or `01`. */
  private number(node: number, start: number): number {
    const first = this.byteAt(start) === MINUS ? start + 1 : start;
    let at = this.byteAt(first) === ZERO ? first + 1 : this.skipDigits(first);
    if (at === first) throw this.expected("a value", start);

    if (this.byteAt(at) === POINT && isDigit(this.byteAt(at + 1))) at = this.skipDigits(at + 2);
    if ((this.byteAt(at) | 0x20) === 0x65) {
      const sign = this.byteAt(at + 1);
      const digits = sign === PLUS || sign === MINUS ? at + 2 : at + 1;
      if (isDigit(this.byteAt(digits))) at = this.skipDigits(digits);
    }

    if (at - start > MAX_SHORT_NUMBER) this.values += VALUES_PER_CONTAINER - 1;
    this.table[node + FLAGS]! |= FieldKind.number;
    return at;
  }

  private literal(node: number, at: number, word: string, kind: number): number {
    for (let i = 1; i < word.length; i++)
      if (this.byteAt(at + i) !== word.charCodeAt(i)) throw this.expected("a value", at);

    this.table[node + FLAGS]! |= kind;
    return at + word.length;
  }

  private checkDuplicate(object: number, member: number): void {
    const hash = this.table[member + KEY_HASH]!;
    if (this.findMember(object, hash, member, this.haveSameKey) !== NO_NODE) this.duplicate(object, member);
  }

  private addWideMember(object: number, member: number): void {
    const { table } = this;
    let members = this.wideObjects.get(object);
    if (!members) {
      members = new Map();
      this.wideObjects.set(object, members);
      for (let earlier = table[object + FIRST]!; earlier !== NO_NODE; earlier = table[earlier + NEXT]!)
        this.insert(members, earlier);
    }
    if (this.insert(members, member)) this.duplicate(object, member);
  }

  /** Returns whether the member replaces one with the same key. */
  private insert(members: Map<number, number>, member: number): boolean {
    for (let slot = this.table[member + KEY_HASH]!; ; slot++) {
      const other = members.get(slot);
      if (other !== undefined && !this.haveSameKey(other, member)) continue;
      members.set(slot, member);
      return other !== undefined;
    }
  }

  private readonly haveSameKey = (a: number, b: number): boolean => this.keyOf(a) === this.keyOf(b);

  private duplicate(object: number, member: number): void {
    if (this.rejectsDuplicates)
      throw jsonErrors.DUPLICATE_KEY({ offset: this.table[member + KEY_START]! - this.start });

    this.table[object + FLAGS]! |= HAS_DUPLICATES;
    this.irregularities++;
  }

  private byteAt(at: number): number {
    return at < this.end ? this.bytes[at]! : 0;
  }

  private skipDigits(at: number): number {
    while (isDigit(this.byteAt(at))) at++;
    return at;
  }

  private skipWhitespace(at: number): number {
    return this.byteAt(at) > SPACE ? at : this.countWhitespace(at);
  }

  private countWhitespace(at: number): number {
    this.irregularities++;
    return skipJsonWhitespace(this.bytes, at, this.end);
  }

  private expected(expected: string, at: number): Error {
    return jsonErrors.MALFORMED({ offset: at - this.start, expected });
  }
}

/** The FNV-1a hash of a key's UTF-16 code units, which for ASCII are its bytes. */
export function hashKey(key: string): number {
  let hash = HASH_SEED;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), FNV_PRIME);
  return hash;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

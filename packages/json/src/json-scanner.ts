/** The one pass over a document that validates it and records where each value is. `JsonIndex` reads the records. */
import { isUtf8 } from "node:buffer";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  LETTER_E,
  LETTER_U,
  LOWER_CASE,
  MAX_ASCII,
  MINUS,
  NINE,
  OPEN_ARRAY,
  OPEN_OBJECT,
  PLUS,
  POINT,
  QUOTE,
  SLASH,
  SPACE,
  ZERO,
} from "./ascii.ts";
import { framingError, jsonErrors } from "./errors.ts";
import { FieldKind, kindOf } from "./fields.ts";
import {
  ENCODED,
  END,
  FIRST,
  FLAGS,
  FNV_PRIME,
  HAS_DUPLICATES,
  IRREGULAR,
  KEY_ENCODED,
  KEY_END,
  KEY_HASH,
  KEY_START,
  NEXT,
  NO_NODE,
  PARENT,
  RECORD_SIZE,
  SKIPPED,
  START,
} from "./json-records.ts";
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

/** An object with more members gets a hash table of its keys. */
const MAX_LISTED_MEMBERS = 32;
const INITIAL_SLOTS = 256 * RECORD_SIZE;
/** A larger table is not kept for the next document. */
const MAX_KEPT_SLOTS = 1024 * INITIAL_SLOTS;
/** Random, so that a sender cannot choose keys that collide. */
const HASH_SEED = (Math.random() * 2 ** 31) | 0;
const LITERALS: Record<number, string> = { [FieldKind.true]: "true", [FieldKind.false]: "false" };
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

    const first = at < this.end ? this.bytes[at]! : 0;
    let end: number;
    if (first === QUOTE) end = this.string(node, at);
    else if (first < COLON) end = this.number(node, at);
    else if (first === OPEN_OBJECT || first === OPEN_ARRAY) {
      this.table[node + FLAGS]! |= first === OPEN_OBJECT ? FieldKind.object : FieldKind.array;
      end = this.isLazy && depth > 0 ? this.skip(node, at) : this.container(node, at, depth + 1);
    } else end = this.literal(node, at);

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
    const { bytes, end } = this;
    if (isAt(bytes, at, end, CLOSE_OBJECT)) return at + 1;

    // Two Bloom filters of the keys so far, which rule out a duplicate without a search.
    let lowBits = 0;
    let highBits = 0;
    let link = object + FIRST;
    for (let count = 0; ; count++) {
      if (!isAt(bytes, at, end, QUOTE)) at = this.skipTo(QUOTE, at, "a key");
      const member = this.add(object);
      at = this.key(member, at);
      if (!isAt(bytes, at, end, COLON)) at = this.skipTo(COLON, at, "a colon");
      at = this.value(member, bytes[at + 1]! > SPACE ? at + 1 : this.skipWhitespace(at + 1), depth);

      const hash = this.table[member + KEY_HASH]!;
      const low = 1 << hash;
      const high = 1 << (hash >>> 27);
      if (count >= MAX_LISTED_MEMBERS) this.addWideMember(object, member);
      else if ((lowBits & low) !== 0 && (highBits & high) !== 0) this.checkDuplicate(object, member);
      lowBits |= low;
      highBits |= high;
      this.table[link] = member;
      link = member + NEXT;

      if (!isAt(bytes, at, end, COMMA)) {
        at = this.skipWhitespace(at);
        if (isAt(bytes, at, end, CLOSE_OBJECT)) return at + 1;
        at = this.skipTo(COMMA, at, "a comma or }");
      }
      at++;
    }
  }

  private items(array: number, at: number, depth: number): number {
    const { bytes, end } = this;
    if (isAt(bytes, at, end, CLOSE_ARRAY)) return at + 1;

    for (let link = array + FIRST; ; ) {
      const item = this.add(array);
      this.table[link] = item;
      link = item + NEXT;
      at = this.skipWhitespace(this.value(item, at, depth));

      if (isAt(bytes, at, end, CLOSE_ARRAY)) return at + 1;
      if (!isAt(bytes, at, end, COMMA)) throw this.expected("a comma or ]", at);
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

    if (isAt(bytes, at, end, QUOTE)) at++;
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
      if (bytes[at] !== LETTER_U && bytes[at] !== SLASH) continue;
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
    const { bytes, end } = this;
    const first = isAt(bytes, start, end, MINUS) ? start + 1 : start;
    let at = isAt(bytes, first, end, ZERO) ? first + 1 : skipDigits(bytes, first, end);
    if (at === first) throw this.expected("a value", start);

    if (isAt(bytes, at, end, POINT)) {
      const fractionEnd = skipDigits(bytes, at + 1, end);
      if (fractionEnd > at + 1) at = fractionEnd;
    }
    if (at < end && (bytes[at]! | LOWER_CASE) === LETTER_E) {
      const digits = isAt(bytes, at + 1, end, PLUS) || isAt(bytes, at + 1, end, MINUS) ? at + 2 : at + 1;
      const exponentEnd = skipDigits(bytes, digits, end);
      if (exponentEnd > digits) at = exponentEnd;
    }

    if (at - start > MAX_SHORT_NUMBER) this.values += VALUES_PER_CONTAINER - 1;
    this.table[node + FLAGS]! |= FieldKind.number;
    return at;
  }

  private literal(node: number, at: number): number {
    const { bytes, end } = this;
    const kind = kindOf(bytes[at]!);
    const word = LITERALS[kind] ?? "null";
    for (let i = 0; i < word.length; i++)
      if (!isAt(bytes, at + i, end, word.charCodeAt(i))) throw this.expected("a value", at);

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

  private skipWhitespace(at: number): number {
    if (at >= this.end || this.bytes[at]! > SPACE) return at;

    this.irregularities++;
    return skipJsonWhitespace(this.bytes, at, this.end);
  }

  /** Skips whitespace, after which `byte` must follow. */
  private skipTo(byte: number, from: number, expected: string): number {
    const at = this.skipWhitespace(from);
    if (!isAt(this.bytes, at, this.end, byte)) throw this.expected(expected, at);
    return at;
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

function isAt(bytes: Uint8Array, at: number, end: number, byte: number): boolean {
  return at < end && bytes[at] === byte;
}

function skipDigits(bytes: Uint8Array, at: number, end: number): number {
  while (at < end && bytes[at]! >= ZERO && bytes[at]! <= NINE) at++;
  return at;
}

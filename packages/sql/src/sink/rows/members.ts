import { type BatchFields, compileBatchFields, FieldKind, keyCountError } from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import type { MessageBatch } from "@mqb/sdk";
import type { Kind } from "../../contract/statements.ts";
import { isKeyAt, type Key, KeyCache } from "./key-cache.ts";
import { payloadAt } from "./rows.ts";

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const LOWER_F = 0x66;
const LOWER_N = 0x6e;
const LOWER_T = 0x74;

/** The size of `"":0,`. A shorter stretch of an object can only be whitespace. */
const MIN_MEMBER_BYTES = 5;
/** A search scans the whole batch and keeps an entry per message and member, and payloads control the shapes. */
const MAX_SEARCHES_PER_BATCH = 3;
const MAX_SEARCHED_MEMBERS = 128;
const MIN_SEARCHED_MESSAGES = 16;

/** The ordered member names of an object. Consecutive objects with the same keys share one instance. */
export interface Shape {
  readonly names: readonly string[];
}

interface KeyedShape extends Shape {
  readonly keys: readonly Key[];
}

/**
 * Locates the members of one JSON object at a time, without building a tree. Offsets are valid until the next read.
 *
 * `read` walks an object to learn its shape. Once two consecutive messages have the same shape, `readMessage` finds
 * those members in whole batches with `compileBatchFields`, and walks only the messages that have another shape.
 */
export class Members {
  shape: KeyedShape = { names: [], keys: [] };
  /** The offsets of each value, including the quotes of a string. Entries beyond the shape's members are stale. */
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  private readonly stack = new Uint8Array(MAX_JSON_DEPTH);
  private readonly keyCache = new KeyCache();
  private search: { readonly shape: KeyedShape; readonly fields: BatchFields } | undefined;
  private batch: MessageBatch | undefined;
  private searchesInBatch = 0;

  /** Like `read`, for a payload. The offsets refer to the buffer that `payloadAt` returns. */
  readMessage(batch: MessageBatch, index: number): boolean {
    if (batch !== this.batch) {
      this.batch = batch;
      this.searchesInBatch = 1;
    }
    const isSearchable = batch.unsafeSlab !== undefined && batch.length >= MIN_SEARCHED_MESSAGES;
    if (isSearchable && this.readFound(batch, index)) return true;
    const previous = this.shape;
    const { bytes, start, end } = payloadAt(batch, index);
    if (!this.read(bytes, start, end)) return false;
    if (isSearchable && this.shape === previous) this.searchFor(previous);
    return true;
  }

  /** Returns false unless `bytes[start .. end)` is one JSON object whose keys fit into the heap. */
  read(bytes: Buffer, start: number, end: number): boolean {
    let at = skipJsonWhitespace(bytes, start, end);
    if (at >= end || bytes[at] !== OPEN_OBJECT) return false;
    if (keyCountError(bytes, at, end)) return false;
    at = skipJsonWhitespace(bytes, at + 1, end);
    const isEmpty = at < end && bytes[at] === CLOSE_OBJECT;
    const { keys } = this.shape;
    // Set from the first key that differs from the previous shape.
    let newKeys: Key[] | undefined;
    let count = 0;
    while (!isEmpty) {
      let key = newKeys ? undefined : keys[count];
      if (!key || !isKeyAt(key, bytes, at, end)) {
        const keyEnd = endOfKey(bytes, at, end);
        if (keyEnd < 0) return false;
        key = this.keyCache.get(bytes, at, keyEnd);
        (newKeys ??= keys.slice(0, count)).push(key);
      }

      at = this.readValue(count++, bytes, at + key.json.length, end);
      if (at < 0 || at >= end) return false;
      if (bytes[at] === CLOSE_OBJECT) break;
      if (bytes[at] !== COMMA) return false;
      at = skipJsonWhitespace(bytes, at + 1, end);
    }
    if (skipJsonWhitespace(bytes, at + 1, end) !== end) return false;
    if (newKeys || count < keys.length) this.shape = shapeOf(newKeys ?? keys.slice(0, count));
    return true;
  }

  /** Records the value after a key. Returns the offset after it and any whitespace, or -1 if it is invalid. */
  private readValue(member: number, bytes: Buffer, keyEnd: number, end: number): number {
    const colon = skipJsonWhitespace(bytes, keyEnd, end);
    if (colon >= end || bytes[colon] !== COLON) return -1;
    const valueStart = skipJsonWhitespace(bytes, colon + 1, end);
    const valueEnd = scanJsonValue(bytes, valueStart, end, this.stack);
    if (valueEnd < 0) return -1;
    this.starts[member] = valueStart;
    this.ends[member] = valueEnd;
    return skipJsonWhitespace(bytes, valueEnd, end);
  }

  /** Takes the search's result if the message has its members in order, with no room for another one between them. */
  private readFound(batch: MessageBatch, index: number): boolean {
    if (!this.search) return false;
    const { shape, fields } = this.search;
    if (fields.select(batch, index) !== FieldKind.object) return false;
    let at = fields.payloadStart;
    for (let member = 0; member < shape.keys.length; member++) {
      if (fields.kind(member) === FieldKind.absent) return false;
      const start = fields.start(member);
      // A brace or a comma precedes the key, and a colon follows it.
      const slack = start - at - shape.keys[member]!.json.length - 2;
      if (slack < 0 || slack >= MIN_MEMBER_BYTES) return false;
      this.starts[member] = start;
      this.ends[member] = at = fields.end(member);
    }
    if (fields.payloadEnd - at - 1 >= MIN_MEMBER_BYTES) return false;
    this.shape = shape;
    return true;
  }

  private searchFor(shape: KeyedShape): void {
    const { names, keys } = shape;
    if (shape === this.search?.shape || this.searchesInBatch >= MAX_SEARCHES_PER_BATCH) return;
    // A key with an escape is not the shortest spelling of its name, which `readFound` assumes.
    if (keys.length === 0 || keys.length > MAX_SEARCHED_MEMBERS || keys.some(({ json }) => json.includes(BACKSLASH)))
      return;
    this.searchesInBatch++;
    this.search = { shape, fields: compileBatchFields(names.map((name) => [name])) };
  }
}

function shapeOf(keys: readonly Key[]): KeyedShape {
  return { names: keys.map(({ name }) => name), keys };
}

/** Returns the offset after the string at `start`, or -1 if there is no valid one. */
function endOfKey(bytes: Buffer, start: number, end: number): number {
  if (start >= end || bytes[start] !== QUOTE) return -1;
  const close = scanJsonString(bytes, start + 1, end);
  return close < 0 ? -1 : close + 1;
}

/** Returns the kind of the JSON value that starts at `at`. */
export function kindAt(bytes: Buffer, at: number): Kind {
  switch (bytes[at]) {
    case QUOTE:
      return FieldKind.string;
    case OPEN_OBJECT:
      return FieldKind.object;
    case OPEN_ARRAY:
      return FieldKind.array;
    case LOWER_T:
      return FieldKind.true;
    case LOWER_F:
      return FieldKind.false;
    case LOWER_N:
      return FieldKind.null;
    default:
      return FieldKind.number;
  }
}

import { isUtf8 } from "node:buffer";
import { asBuffer } from "@mqb/core/plugin";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { framingError, jsonErrors } from "./errors.ts";
import {
  depthError,
  heapLimits,
  type HeapLimits,
  isLimitError,
  MAX_PARSED_DEPTH,
  MAX_SHORT_NUMBER,
  SMALL_BYTES,
  VALUES_PER_CONTAINER,
} from "./limits.ts";
import { JsonNumber } from "./number.ts";
import { readNumberText, readString } from "./read.ts";
import { isJsonObject, type JsonObject, type JsonValue } from "./value.ts";

export interface ParseOptions {
  /** Maximum nesting depth. Default: 512. */
  readonly maxDepth?: number;
  /** Maximum document size. Default: a share of the heap. */
  readonly maxBytes?: number;
  /** How duplicate keys are handled. Default: `last`, as in mq-bridge and JavaScript. */
  readonly duplicateKeys?: "last" | "reject";
}

const SMALL_LIMITS: HeapLimits = { values: SMALL_BYTES * VALUES_PER_CONTAINER, bytes: SMALL_BYTES };
const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const MAX_RECENT_KEY_LENGTH = 64;
/** Indexed by a hash of the first bytes. */
const recentKeys = new Array<string>(1024).fill("");
/** Scratch memory for `scanJsonValue`, which keeps nothing in it between calls. */
const scanStack = new Uint8Array(MAX_JSON_DEPTH);

/**
 * Parses one JSON document (RFC 8259) without losing digits. A byte order mark is invalid.
 *
 * @example
 * const row = parseJson(message.payload);
 * const id = isJsonObject(row) ? row.get("id") : undefined; // a JsonNumber keeps all digits of 9007199254740993
 *
 * @throws A `permanent` error without payload data, if the bytes are not JSON, nest too deeply, or have more bytes or values
 * than the heap can hold.
 */
export function parseJson(bytes: Uint8Array, options: ParseOptions = {}): JsonValue {
  const limits = bytes.length <= SMALL_BYTES ? SMALL_LIMITS : heapLimits();
  const { maxBytes = limits.bytes } = options;
  if (bytes.length > maxBytes) throw jsonErrors.TOO_LARGE({ size: bytes.length, limit: maxBytes });
  const framed = framingError(bytes);
  if (framed) throw framed;
  if (!isUtf8(bytes)) throw jsonErrors.ILL_FORMED_UTF8({});
  return new Parser(bytes, limits.values, options).document();
}

class Parser {
  private readonly bytes: Uint8Array;
  private readonly end: number;
  private readonly maxDepth: number;
  private readonly duplicates: "last" | "reject";
  private readonly maxValues: number;
  private values = 0;
  private at = 0;

  constructor(
    bytes: Uint8Array,
    maxValues: number,
    { maxDepth = MAX_PARSED_DEPTH, duplicateKeys = "last" }: ParseOptions,
  ) {
    this.bytes = asBuffer(bytes);
    this.end = bytes.length;
    this.maxDepth = maxDepth;
    this.maxValues = maxValues;
    this.duplicates = duplicateKeys;
  }

  document(): JsonValue {
    this.skipWhitespace();
    const value = this.value(0);
    this.skipWhitespace();
    if (this.at < this.end) throw this.expected("the end");
    // The full count of the last value has not been checked yet.
    if (this.values > this.maxValues) throw jsonErrors.TOO_MANY_VALUES({ limit: this.maxValues });
    return value;
  }

  private value(depth: number): JsonValue {
    if (++this.values > this.maxValues) throw jsonErrors.TOO_MANY_VALUES({ limit: this.maxValues });
    switch (this.bytes[this.at]) {
      case QUOTE:
        return this.text();
      case OPEN_OBJECT:
        return this.object(depth + 1);
      case OPEN_ARRAY:
        return this.array(depth + 1);
      case 0x74:
        return this.literal("true", true);
      case 0x66:
        return this.literal("false", false);
      case 0x6e:
        return this.literal("null", null);
      default:
        return this.number();
    }
  }

  private object(depth: number): JsonValue {
    this.descend(depth);
    const members = new Map<string, JsonValue>();
    if (this.consume(CLOSE_OBJECT)) return members;
    for (;;) {
      const offset = this.at;
      if (this.bytes[offset] !== QUOTE) throw this.expected("a key");
      const key = this.key();
      this.skipWhitespace();
      if (!this.consume(COLON)) throw this.expected("a colon");
      const value = this.value(depth);
      if (this.duplicates === "reject" && members.has(key)) throw jsonErrors.DUPLICATE_KEY({ offset });
      members.set(key, value);
      this.skipWhitespace();
      if (this.bytes[this.at] === CLOSE_OBJECT) break;
      if (!this.consume(COMMA)) throw this.expected("a comma or }");
    }
    this.at++;
    return members;
  }

  private array(depth: number): JsonValue {
    this.descend(depth);
    const items: JsonValue[] = [];
    if (this.consume(CLOSE_ARRAY)) return items;
    for (;;) {
      items.push(this.value(depth));
      this.skipWhitespace();
      if (this.bytes[this.at] === CLOSE_ARRAY) break;
      if (!this.consume(COMMA)) throw this.expected("a comma or ]");
    }
    this.at++;
    return items;
  }

  private descend(depth: number): void {
    if (depth > this.maxDepth) throw jsonErrors.TOO_DEEP({ limit: this.maxDepth });
    this.values += VALUES_PER_CONTAINER - 1;
    this.at++;
    this.skipWhitespace();
  }

  private text(): string {
    const close = scanJsonString(this.bytes, this.at + 1, this.end);
    if (close < 0) throw this.expected("a valid string");
    const text = readString(this.bytes, this.at, close + 1);
    this.at = close + 1;
    return text;
  }

  /** Documents repeat their keys, and a reused string needs neither decoding nor hashing. */
  private key(): string {
    const { bytes } = this;
    const start = this.at + 1;
    const slot = (bytes[start]! * 961 + bytes[start + 1]! * 31 + bytes[start + 3]!) & (recentKeys.length - 1);
    const recent = recentKeys[slot]!;
    let length = 0;
    while (length < recent.length && bytes[start + length] === recent.charCodeAt(length)) length++;
    if (length === recent.length && bytes[start + length] === QUOTE) {
      this.at = start + length + 1;
      return recent;
    }
    const key = this.text();
    // Only an ASCII key without escapes has as many characters as bytes.
    if (key.length <= MAX_RECENT_KEY_LENGTH && key.length === this.at - start - 1) recentKeys[slot] = key;
    return key;
  }

  private number(): JsonNumber {
    const text = readNumberText(this.bytes, this.at, this.end);
    if (text === undefined) throw this.expected("a value");
    if (text.length > MAX_SHORT_NUMBER) this.values += VALUES_PER_CONTAINER - 1;
    this.at += text.length;
    return new JsonNumber(text);
  }

  private literal<T>(word: string, value: T): T {
    for (let i = 1; i < word.length; i++) {
      if (this.bytes[this.at + i] !== word.charCodeAt(i)) throw this.expected("a value");
    }
    this.at += word.length;
    return value;
  }

  /** Consumes `byte` and any following whitespace, if it is next. */
  private consume(byte: number): boolean {
    if (this.bytes[this.at] !== byte) return false;
    this.at++;
    if (byte === COMMA || byte === COLON) this.skipWhitespace();
    return true;
  }

  private skipWhitespace(): void {
    this.at = skipJsonWhitespace(this.bytes, this.at, this.end);
  }

  private expected(expected: string): Error {
    return jsonErrors.MALFORMED({ offset: this.at, expected });
  }
}

/**
 * Like `parseJson`, but returns `undefined` unless the bytes are JSON.
 * @throws A `permanent` error if the JSON exceeds a limit, so that no caller mistakes it for text.
 */
export function tryParse(json: Uint8Array, options?: ParseOptions): JsonValue | undefined {
  try {
    return parseJson(json, options);
  } catch (error) {
    if (isLimitError(error) && isJsonOrTooDeep(json)) throw error;
    return undefined;
  }
}

/** Like `tryParse`, but also returns `undefined` beyond a limit. Use it only where the result cannot change what is delivered. */
export function peekJson(json: Uint8Array): JsonValue | undefined {
  try {
    return parseJson(json);
  } catch {
    return undefined;
  }
}

/** Returns the object that `peekJson` finds. Use it to sample messages, where one that exceeds a limit must not fail the others. */
export function peekObject(json: Uint8Array): JsonObject | undefined {
  const value = peekJson(json);
  return isJsonObject(value) ? value : undefined;
}

/** Whether the bytes are one JSON document in UTF-8. It builds nothing, so it takes no memory. See also `depthError`. */
export function isValidJson(bytes: Uint8Array): boolean {
  const end = scanJsonValue(bytes, skipJsonWhitespace(bytes, 0, bytes.length), bytes.length, scanStack);
  return end >= 0 && skipJsonWhitespace(bytes, end, bytes.length) === bytes.length && isUtf8(bytes);
}

/** The parser stops at a limit before it has seen whether the rest is JSON. */
function isJsonOrTooDeep(bytes: Uint8Array): boolean {
  return isValidJson(bytes) || depthError(bytes) !== undefined;
}

import { type JsonObject, jsonEquals, jsonErrors, numberText, parseJson, readString, writeJson } from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonString, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import { isMqbError, type MessageBatch } from "@mqb/sdk";
import { type ByteSink, GrowingBuffer } from "@mqb/sdk/unstable";
import { type Failure, jsonSyntaxError, parseFailure, type Reason } from "../failure.ts";
import { FlatSchema } from "./flat.ts";
import type { Members } from "./members.ts";
import { ANYTHING, type Content, type EnumValues, type SchemaNode } from "./node.ts";
import {
  coerceToInteger,
  coerceToNumber,
  coerceToString,
  isInteger,
  isPlainInteger,
  plainNumberEnd,
  trimWhitespace,
} from "./number-text.ts";

export interface SchemaOptions {
  readonly coerce: boolean;
  readonly applyDefaults: boolean;
  readonly emptyAsNull: boolean;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const FAILED = -1;
/** The strings that are coerced to a boolean. */
const BOOLEAN_TEXTS = new Map([
  ["true", "true"],
  ["1", "true"],
  ["false", "false"],
  ["0", "false"],
]);
const NULL = Buffer.from("null");

/**
 * Coerces and validates documents in one pass over their bytes. Unchanged ranges are copied in bulk; only whitespace
 * between inspected members and items is removed.
 */
export class SchemaStage {
  failure: Failure | undefined;
  /** Whether it fills in absent top-level fields. */
  readonly hasDefaults: boolean;
  private readonly root: SchemaNode;
  /** The fast path; undefined if the schema does not allow it. */
  private readonly flat: FlatSchema | undefined;
  private readonly options: SchemaOptions;
  private readonly stack = new Uint8Array(MAX_JSON_DEPTH);
  private readonly scratch = new GrowingBuffer();
  private bytes: Uint8Array = NULL;
  private end = 0;
  private out!: GrowingBuffer;
  /** All bytes before this offset are written or omitted. */
  private from = 0;
  /** The error path, built from the failing field outwards. */
  private errorPath = "";
  private reason: Reason = "parse";
  private text = "";

  constructor(root: SchemaNode, options: SchemaOptions) {
    this.root = root;
    this.hasDefaults = options.applyDefaults && root.members?.nodes.some((node) => node?.default) === true;
    this.flat = FlatSchema.of(root, options);
    this.options = options;
  }

  /** Selects the batch for `applyTo`. */
  begin(batch: MessageBatch): void {
    this.flat?.begin(batch);
  }

  /** Like `apply`, for the batch's message in `bytes[start, end)`. */
  applyTo(index: number, bytes: Uint8Array, start: number, end: number, out: ByteSink): boolean {
    return this.flat?.apply(index, bytes, start, end, out) || this.applyBuffered(bytes, start, end, out);
  }

  /** Appends the coerced document. On failure, returns false and sets `failure`. */
  applyBuffered(bytes: Uint8Array, start: number, end: number, out: ByteSink): boolean {
    const { scratch } = this;
    scratch.length = 0;
    if (!this.apply(bytes, start, end, scratch)) return false;
    out.copy(scratch.bytes, 0, scratch.length);
    return true;
  }

  /** Like `applyBuffered`, for bytes that stay valid for a second pass. */
  apply(bytes: Uint8Array, start: number, end: number, out: GrowingBuffer): boolean {
    this.bytes = bytes;
    this.end = end;
    this.out = out;
    if (this.document(this.root, start)) return true;
    this.failure = parseFailure(bytes.subarray(start, end)) ?? {
      path: `$${this.errorPath}`,
      reason: this.reason,
      text: this.text,
    };
    return false;
  }

  private document(node: SchemaNode, start: number): boolean {
    const first = skipJsonWhitespace(this.bytes, start, this.end);
    this.from = first;
    const valueEnd = this.value(node, first);
    if (valueEnd < 0) return false;
    this.flush(valueEnd);
    if (skipJsonWhitespace(this.bytes, valueEnd, this.end) === this.end) return true;
    this.malformed();
    return false;
  }

  /** These methods return the offset after the value at `at`, or FAILED. */
  private value(node: SchemaNode, at: number): number {
    if (node.enum === undefined) return this.typedValue(node, at);
    this.flush(at);
    const mark = this.out.length;
    const valueEnd = this.typedValue(node, at);
    if (valueEnd < 0) return valueEnd;
    this.flush(valueEnd);
    return this.isInEnum(node, node.enum, mark) ? valueEnd : this.fail("enum", `value is not one of ${node.enum.text}`);
  }

  private isInEnum({ nullable }: SchemaNode, { written, values }: EnumValues, mark: number): boolean {
    const value = this.out.written(mark);
    if (written.some((allowed) => allowed.equals(value))) return true;
    if (nullable && NULL.equals(value)) return true;
    const parsed = parseJson(value, { maxDepth: MAX_JSON_DEPTH });
    return values.some((allowed) => jsonEquals(allowed, parsed));
  }

  private typedValue(node: SchemaNode, at: number): number {
    const { type } = node;
    const first = at < this.end ? this.bytes[at]! : 0;
    switch (first) {
      case QUOTE:
        return this.string(node, at);
      case OPEN_OBJECT:
        if (type !== undefined && type !== "object") return this.mismatch(node, "object");
        return node.members ? this.object(node.members, at) : this.skip(at);
      case OPEN_ARRAY:
        if (type !== undefined && type !== "array") return this.mismatch(node, "array");
        return node.items ? this.array(node.items, at) : this.skip(at);
      case 0x74:
      case 0x66:
        if (type !== undefined && type !== "boolean") return this.mismatch(node, "boolean");
        return this.skip(at);
      case 0x6e: {
        const valueEnd = this.skip(at);
        return valueEnd < 0 ? valueEnd : this.nullValue(node, at, valueEnd, false);
      }
      default:
        return this.number(node, at);
    }
  }

  /** Handles null, or an empty string that is treated as null. */
  private nullValue(node: SchemaNode, at: number, valueEnd: number, empty: boolean): number {
    const fallback = this.options.applyDefaults ? node.default : undefined;
    if (!node.nullable && fallback) return this.replace(at, valueEnd, fallback);
    if (node.nullable || node.type === undefined) return empty ? this.replace(at, valueEnd, NULL) : valueEnd;
    const actual = empty ? "an empty string, read as null by coerce_empty_as_null," : "null";
    const defaultNote = node.default ? "apply_defaults is off" : "has no default";
    return this.fail("type_mismatch", `field is ${actual} but is not nullable and ${defaultNote}`);
  }

  private string(node: SchemaNode, at: number): number {
    const { bytes } = this;
    const close = scanJsonString(bytes, at + 1, this.end);
    if (close < 0) return this.malformed();
    const valueEnd = close + 1;
    if (close === at + 1 && this.options.emptyAsNull) return this.nullValue(node, at, valueEnd, true);
    const { type } = node;
    if (type === undefined || type === "string") {
      return node.content ? this.content(node.content, at, valueEnd, undefined) : valueEnd;
    }
    if (!this.options.coerce) return this.mismatch(node, "string");
    if (type === "integer") {
      if (isPlainInteger(bytes, at + 1, close)) return this.unquote(at, close, valueEnd);
      return this.replaceText(node, at, valueEnd, coerceToInteger(readString(bytes, at, valueEnd)));
    }
    if (type === "number") {
      const end = plainNumberEnd(bytes, at + 1, close);
      if (end >= 0) return this.unquote(at, end, valueEnd);
      return this.replaceText(node, at, valueEnd, coerceToNumber(readString(bytes, at, valueEnd)));
    }
    if (type !== "boolean") return this.mismatch(node, "string");
    const text = trimWhitespace(readString(bytes, at, valueEnd));
    return this.replaceText(node, at, valueEnd, BOOLEAN_TEXTS.get(text));
  }

  private number(node: SchemaNode, at: number): number {
    const valueEnd = this.skip(at);
    if (valueEnd < 0) return valueEnd;
    const { type } = node;
    if (type === undefined || type === "number") return valueEnd;
    if (type === "string" && this.options.coerce) {
      const text = coerceToString(numberText(this.bytes, at, valueEnd));
      if (node.content) return this.content(node.content, at, valueEnd, text);
      return this.replaceText(node, at, valueEnd, `"${text}"`);
    }
    const isIntegral = isInteger(this.bytes, at, valueEnd);
    if (isIntegral && type === "integer") return valueEnd;
    return this.mismatch(node, isIntegral ? "integer" : "number");
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a per-byte parser loop
  private object(members: Members<SchemaNode>, open: number): number {
    const { bytes, end, from, out } = this;
    const mark = out.length;
    members.begin();
    let at = this.skipWhitespace(open + 1);
    let count = 0;
    if (at < end && bytes[at] === CLOSE_OBJECT) return this.complete(members, at, 0);
    for (;;) {
      const close = at < end && bytes[at] === QUOTE ? scanJsonString(bytes, at + 1, end) : -1;
      if (close < 0) return this.malformed();
      const index = members.find(bytes, at, close);
      at = this.skipWhitespace(close + 1);
      if (at >= end || bytes[at] !== COLON) return this.malformed();
      at = this.skipWhitespace(at + 1);
      if (index < 0) at = this.skip(at);
      else if (members.markSeen(index)) {
        const node = members.nodes[index];
        at = node ? this.value(node, at) : this.skip(at);
        if (at < 0) return this.memberFailed(members, index, open, mark, from);
      } else return this.retryWithoutDuplicates(members, open, mark, from);
      if (at < 0) return at;
      count++;
      at = this.skipWhitespace(at);
      if (at >= end) return this.malformed();
      if (bytes[at] === CLOSE_OBJECT) return this.complete(members, at, count);
      if (bytes[at] !== COMMA) return this.malformed();
      at = this.skipWhitespace(at + 1);
    }
  }

  /** Appends defaults for missing fields before the closing brace. */
  private complete(members: Members<SchemaNode>, close: number, count: number): number {
    const { expected } = members;
    for (let i = 0; i < expected.length; i++) {
      const index = expected[i]!;
      if (members.has(index)) continue;
      const fallback = this.options.applyDefaults ? members.nodes[index]?.default : undefined;
      if (fallback) {
        this.flush(close);
        if (count++ > 0) this.out.byte(COMMA);
        this.out.put(members.labels[index]!);
        this.out.put(fallback);
      } else if (members.required[index]) return this.missing(members, index);
    }
    return close + 1;
  }

  private missing(members: Members<SchemaNode>, index: number): number {
    const detail = members.nodes[index]?.default ? "apply_defaults is off" : "no default is defined";
    this.fail("missing_required", `required field is missing and ${detail}`);
    this.errorPath = members.segments[index]!;
    return FAILED;
  }

  /** Handles a failed field. A later duplicate may override it, and a missing required field takes precedence. */
  private memberFailed(members: Members<SchemaNode>, index: number, open: number, mark: number, from: number): number {
    this.errorPath = members.segments[index]! + this.errorPath;
    const valueEnd = scanJsonValue(this.bytes, open, this.end, this.stack);
    if (valueEnd < 0) return FAILED;
    const text = this.bytes.subarray(open, valueEnd);
    if (withoutDuplicateKeys(text)) return this.retryWithoutDuplicates(members, open, mark, from);
    const object = parseJson(text, { maxDepth: MAX_JSON_DEPTH }) as JsonObject;
    const missing = members.missingIn(object, this.options.applyDefaults);
    return missing < 0 ? FAILED : this.missing(members, missing);
  }

  private array(items: SchemaNode, open: number): number {
    const { bytes, end } = this;
    let at = this.skipWhitespace(open + 1);
    if (at < end && bytes[at] === CLOSE_ARRAY) return at + 1;
    for (let position = 0; ; position++) {
      at = this.value(items, at);
      if (at < 0) {
        this.errorPath = `[${position}]${this.errorPath}`;
        return at;
      }
      at = this.skipWhitespace(at);
      if (at >= end) return this.malformed();
      if (bytes[at] === CLOSE_ARRAY) return at + 1;
      if (bytes[at] !== COMMA) return this.malformed();
      at = this.skipWhitespace(at + 1);
    }
  }

  /** Reprocesses an object with duplicate keys, using the last value of each. */
  private retryWithoutDuplicates(members: Members<SchemaNode>, open: number, mark: number, from: number): number {
    const valueEnd = this.skip(open);
    if (valueEnd < 0) return valueEnd;
    this.out.length = mark;
    this.from = from;
    return this.substitute(open, valueEnd, withoutDuplicateKeys(this.bytes.subarray(open, valueEnd))!, () => {
      const end = this.object(members, 0);
      if (end >= 0) this.flush(end);
      return end >= 0;
    });
  }

  /**
   * Handles a string that contains a JSON document. Line breaks are removed, because they would split line-based
   * records.
   */
  private content(content: Content, at: number, valueEnd: number, text: string | undefined): number {
    let inner: Buffer = Buffer.from(text ?? readString(this.bytes, at, valueEnd));
    const hasLineBreaks = inner.includes(10) || inner.includes(13);
    if (hasLineBreaks && jsonSyntaxError(inner) === undefined)
      inner = writeJson(parseJson(inner, { maxDepth: MAX_JSON_DEPTH }));
    return this.substitute(at, valueEnd, inner, () => {
      if (this.document(content.schema ?? ANYTHING, 0)) return true;
      const detail = jsonSyntaxError(inner);
      if (detail !== undefined)
        this.fail("content", `contentMediaType is JSON but the string does not parse: ${detail}`);
      return false;
    });
  }

  /** Replaces `[at, valueEnd)` with the result of `write` for `bytes`. */
  private substitute(at: number, valueEnd: number, bytes: Buffer, write: () => boolean): number {
    this.flush(at);
    const outer = { bytes: this.bytes, end: this.end };
    this.bytes = bytes;
    this.end = bytes.length;
    this.from = 0;
    const written = write();
    this.bytes = outer.bytes;
    this.end = outer.end;
    this.from = valueEnd;
    return written ? valueEnd : FAILED;
  }

  private unquote(at: number, end: number, valueEnd: number): number {
    this.flush(at);
    this.from = at + 1;
    this.flush(end);
    this.from = valueEnd;
    return valueEnd;
  }

  private replace(at: number, valueEnd: number, value: Uint8Array): number {
    this.flush(at);
    this.out.put(value);
    this.from = valueEnd;
    return valueEnd;
  }

  private replaceText(node: SchemaNode, at: number, valueEnd: number, value: string | undefined): number {
    if (value === undefined) return this.mismatch(node, "string");
    this.flush(at);
    this.out.ascii(value);
    this.from = valueEnd;
    return valueEnd;
  }

  private flush(at: number): void {
    if (at > this.from) this.out.copy(this.bytes, this.from, at);
    this.from = at;
  }

  private skip(at: number): number {
    const valueEnd = scanJsonValue(this.bytes, at, this.end, this.stack);
    return valueEnd < 0 ? this.malformed() : valueEnd;
  }

  /** Skips whitespace and omits it from the output. */
  private skipWhitespace(at: number): number {
    if (at >= this.end || this.bytes[at]! > 0x20) return at;
    const valueEnd = skipJsonWhitespace(this.bytes, at, this.end);
    if (valueEnd > at) {
      this.flush(at);
      this.from = valueEnd;
    }
    return valueEnd;
  }

  private mismatch({ type }: SchemaNode, found: string): number {
    if (this.options.coerce) return this.fail("coercion", `cannot coerce ${found} to ${type}`);
    return this.fail("type_mismatch", `expected ${type}, found ${found}`);
  }

  /** The caller determines the exact syntax error. */
  private malformed(): number {
    return this.fail("parse", "");
  }

  private fail(reason: Reason, text: string): number {
    this.errorPath = "";
    this.reason = reason;
    this.text = text;
    return FAILED;
  }
}

/**
 * Removes duplicate keys at all levels of a valid document, using each key's first position and last value. Returns
 * undefined if there are none.
 */
function withoutDuplicateKeys(document: Uint8Array): Buffer | undefined {
  try {
    parseJson(document, { maxDepth: MAX_JSON_DEPTH, duplicateKeys: "reject" });
    return undefined;
  } catch (error) {
    if (!isMqbError(error) || error.code !== jsonErrors.DUPLICATE_KEY.code) throw error;
    return writeJson(parseJson(document, { maxDepth: MAX_JSON_DEPTH }));
  }
}

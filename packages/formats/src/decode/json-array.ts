import { isUtf8 } from "node:buffer";
import { GrowingBuffer, slabBatch } from "@mqb/core/unstable";
import { depthError } from "@mqb/json";
import { formatErrors } from "../errors.ts";
import { isJson, jsonStack } from "../json/scan.ts";
import type { DecodedBatch, DecoderOptions, RecordDecoder, Stamp } from "./decoder.ts";
import { RAW_METADATA, stampFields } from "./lines.ts";

const [QUOTE, COMMA, BACKSLASH, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('",\\[]{}');
const [SPACE, LINE_FEED, RETURN, TAB, COLON] = Buffer.from(" \n\r\t:");
const MIN_BUFFER = 64 * 1024;

/** `values` is a stream that is not an array: one object, or several in a row as in JSON Lines. */
type Mode = "start" | "resumed" | "first" | "array" | "values" | "closed";

/**
 * Streams the items of a top-level JSON array without their whitespace. Tokens are copied as written.
 *
 * An item is complete when the following `,` or `]` was read, and the offset after it is that of this separator. A
 * decoder that resumes there can therefore tell an array from a sequence of objects.
 */
export class JsonArrayDecoder implements RecordDecoder {
  readonly keepsChunks = false;
  offset: number;
  private readonly options: DecoderOptions;
  private readonly stack = jsonStack();
  private mode: Mode;
  private chunk: Buffer = Buffer.alloc(0);
  private at = 0;
  /** The stream offset of `chunk[0]`. */
  private base: number;
  /** Complete items, followed by the current one in `out.written(itemStart)`. */
  private out = new GrowingBuffer();
  private itemStart = 0;
  private itemOffset = 0;
  private depth = 0;
  private inString = false;
  private isEscaped = false;
  private afterSpace = false;
  private ended = false;
  private failure: Error | undefined;

  constructor(options: DecoderOptions, isAtStart: boolean) {
    this.options = options;
    this.offset = this.base = options.offset;
    this.mode = isAtStart ? "start" : "resumed";
  }

  get pending(): number {
    return this.out.length - this.itemStart;
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    this.base += this.chunk.length;
    this.chunk = bytes.subarray(start, end);
    this.at = 0;
    if (this.out.length + this.chunk.length < this.out.bytes.length) return;
    // Earlier batches are views of `out`, so it is replaced instead of reused.
    const out = new GrowingBuffer(Math.max(MIN_BUFFER, 2 * this.pending + this.chunk.length + 1));
    out.put(this.out.written(this.itemStart));
    this.itemStart = 0;
    this.out = out;
  }

  end(): void {
    this.ended = true;
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    const bounds = [this.itemStart];
    const offsets: number[] = [];
    try {
      while (!this.failure && offsets.length < max) {
        const offset = this.nextItem();
        if (offset === undefined) break;
        offsets.push(offset);
        bounds.push(this.itemStart);
      }
    } catch (error) {
      this.failure = error as Error;
    }
    if (offsets.length === 0) {
      if (this.failure) throw this.failure;
      return undefined;
    }
    const edges = Uint32Array.from(bounds);
    const slab = { bytes: this.out.bytes, starts: edges.subarray(0, -1), ends: edges.subarray(1) };
    const offsetAfter = (index: number): number => offsets[index]!;
    this.offset = offsets.at(-1)!;
    const batch = slabBatch(slab, stampFields({ offsetAfter }, stamp), RAW_METADATA);
    return { batch, offset: this.offset, offsetAfter };
  }

  /** Returns the offset after the next item, or `undefined` at the end of the chunk. */
  private nextItem(): number | undefined {
    const { chunk } = this;
    while (this.at < chunk.length) {
      if (this.inString) {
        this.copyString();
        continue;
      }
      const offset = this.base + this.at;
      const byte = chunk[this.at++]!;
      if (byte === SPACE || byte === LINE_FEED || byte === RETURN || byte === TAB) {
        this.afterSpace = true;
        continue;
      }
      if (this.pending === 0) {
        this.itemOffset = offset;
        if (!this.beginsItem(byte, offset)) continue;
      }
      if (this.depth === 0 && (byte === COMMA || byte === CLOSE_ARRAY)) {
        if (byte === CLOSE_ARRAY) this.mode = "closed";
        return this.completeItem(offset);
      }
      if (this.append(byte)) return this.completeItem(offset + 1);
    }
    this.checkSize();
    if (this.ended && (this.pending > 0 || this.mode === "first" || this.mode === "array"))
      throw this.invalid(this.base + chunk.length, "the JSON ends unexpectedly");
    return undefined;
  }

  /** Appends a byte outside a string. Returns whether it ends an item that no separator follows. */
  private append(byte: number): boolean {
    const { out } = this;
    // Removing this whitespace would turn the invalid `1 2` into `12`.
    if (this.afterSpace && this.pending > 0 && isWord(byte) && isWord(out.bytes[out.length - 1]!))
      throw this.invalid(this.itemOffset, "this item is not valid JSON");
    this.afterSpace = false;
    out.byte(byte);
    if (byte === QUOTE) this.inString = true;
    else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) this.depth++;
    else if ((byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) && --this.depth <= 0)
      return this.mode === "values" || this.depth < 0;
    return false;
  }

  private copyString(): void {
    const { chunk } = this;
    const out = this.out.reserve(chunk.length - this.at);
    let { length } = this.out;
    let { at, isEscaped } = this;
    while (at < chunk.length) {
      const byte = (out[length++] = chunk[at++]!);
      if (byte === QUOTE && !isEscaped) {
        this.inString = false;
        break;
      }
      isEscaped = !isEscaped && byte === BACKSLASH;
    }
    this.at = at;
    this.out.length = length;
    this.isEscaped = isEscaped;
  }

  /** Handles a byte between items. Returns whether it belongs to an item. */
  private beginsItem(byte: number, offset: number): boolean {
    const { mode } = this;
    if (mode === "array") return true;
    if (mode === "closed") throw this.invalid(offset, "data follows the end of the array");
    if (mode === "start" && byte === OPEN_ARRAY) this.mode = "first";
    else if (mode === "resumed" && byte === COMMA) this.mode = "array";
    else if ((mode === "resumed" || mode === "first") && byte === CLOSE_ARRAY) this.mode = "closed";
    else {
      if (mode !== "first" && byte !== OPEN_OBJECT) throw this.invalid(offset, "expected a JSON array or object");
      this.mode = mode === "first" ? "array" : "values";
      return true;
    }
    return false;
  }

  private completeItem(offsetAfter: number): number {
    this.checkSize();
    const { itemStart } = this;
    const { bytes: out, length } = this.out;
    if (!isUtf8(out.subarray(itemStart, length)))
      throw formatErrors.JSON_NOT_UTF8({ source: this.options.source, offset: offsetAfter });
    if (!isJson(out, itemStart, length, this.stack)) {
      const reason = depthError(out.subarray(itemStart, length))?.message ?? "this item is not valid JSON";
      throw this.invalid(this.itemOffset, reason);
    }
    this.itemStart = length;
    return offsetAfter;
  }

  private checkSize(): void {
    const { source, maxMessageBytes: limit } = this.options;
    if (this.pending > limit) throw formatErrors.RECORD_TOO_LONG({ source, offset: this.itemOffset, limit });
  }

  private invalid(offset: number, reason: string): Error {
    return formatErrors.INVALID_JSON_ARRAY({ source: this.options.source, offset, reason });
  }
}

/** Whether a byte outside a string can be part of a number or a literal. */
function isWord(byte: number): boolean {
  return (
    byte !== QUOTE &&
    byte !== COMMA &&
    byte !== COLON &&
    (byte | 0x20) !== OPEN_OBJECT &&
    (byte | 0x20) !== CLOSE_OBJECT
  );
}

import { isUtf8 } from "node:buffer";
import { type Metadata, NO_METADATA, SOURCE_PREFIX } from "@mqb/core/plugin";
import { BACKSLASH, CLOSE_OBJECT, COLON, COMMA, keyCountError, MAX_ASCII, OPEN_OBJECT, QUOTE } from "@mqb/json";
import { parseString } from "../json/compact.ts";
import { skipSpace, skipString } from "../json/scan.ts";

/** Bounds the memory for an object with many keys. */
const MAX_REMEMBERED_STRINGS = 256;

/**
 * Reads the `metadata` objects of consecutive envelopes. Adjacent records usually have the same keys and many equal values,
 * so it decodes only the strings that differ from those at the same place in the last object. Equal objects share one map.
 */
export class MetadataReader {
  /** The keys and values of the last object, in turn. */
  private readonly texts: string[] = [];
  /** The JSON of each text, in the first `lengths[index]` bytes. */
  private readonly written: Uint8Array[] = [];
  private readonly lengths: number[] = [];
  /** The map of `texts`, unless one of them has changed since. */
  private last: Metadata | undefined;

  /**
   * Returns `undefined` unless `bytes[from .. to)` is a JSON object of strings. Source positions are dropped.
   * `JSON.parse` would hide duplicate keys and reorder integer keys.
   */
  read(bytes: Buffer, from: number, to: number): Metadata | undefined {
    const close = to - 1;
    if (bytes[from] !== OPEN_OBJECT || bytes[close] !== CLOSE_OBJECT || keyCountError(bytes, from, to))
      return undefined;

    let count = 0;
    let at = skipSpace(bytes, from + 1, close);
    while (at < close) {
      if (count > 0) {
        if (bytes[at] !== (count % 2 === 1 ? COLON : COMMA)) return undefined;
        at = skipSpace(bytes, at + 1, close);
      }
      const end = this.readString(count++, bytes, at, close);
      if (end < 0) return undefined;
      at = skipSpace(bytes, end, close);
    }
    if (count % 2 === 1) return undefined;

    if (count !== this.texts.length) {
      this.texts.length = count;
      this.last = undefined;
    }
    return (this.last ??= toMetadata(this.texts));
  }

  /** Sets `texts[index]` to the string at `at`. Returns the offset after it, or -1 if it is invalid. */
  private readString(index: number, bytes: Buffer, at: number, limit: number): number {
    if (this.repeats(index, bytes, at, limit)) return at + this.lengths[index]!;

    const end = at < limit && bytes[at] === QUOTE ? skipString(bytes, at, limit) : -1;
    const text = end < 0 ? undefined : decodeString(bytes, at, end);
    if (text === undefined) return -1;

    this.texts[index] = text;
    this.last = undefined;
    if (index < MAX_REMEMBERED_STRINGS) this.remember(index, bytes, at, end);
    return end;
  }

  private repeats(index: number, bytes: Buffer, at: number, limit: number): boolean {
    if (index >= this.texts.length || index >= MAX_REMEMBERED_STRINGS) return false;

    const length = this.lengths[index]!;
    const written = this.written[index]!;
    if (at + length > limit) return false;
    for (let i = 0; i < length; i++) if (bytes[at + i] !== written[i]) return false;
    return true;
  }

  private remember(index: number, bytes: Buffer, from: number, to: number): void {
    const length = to - from;
    let written = this.written[index];
    if (!written || written.length < length) written = this.written[index] = new Uint8Array(length);

    for (let i = 0; i < length; i++) written[i] = bytes[from + i]!;
    this.lengths[index] = length;
  }
}

/** Decodes a JSON string whose syntax is valid. Returns `undefined` if it is not valid Unicode. */
function decodeString(bytes: Buffer, from: number, to: number): string | undefined {
  for (let at = from; at < to; at++) {
    const byte = bytes[at]!;
    if (byte > MAX_ASCII || byte === BACKSLASH)
      return isUtf8(bytes.subarray(at, to)) ? parseString(bytes.toString("utf8", from, to)) : undefined;
  }
  return bytes.toString("latin1", from + 1, to - 1);
}

function toMetadata(texts: readonly string[]): Metadata {
  const pairs = new Map<string, string>();
  for (let index = 0; index < texts.length; index += 2) {
    const key = texts[index]!;
    if (!key.startsWith(SOURCE_PREFIX)) pairs.set(key, texts[index + 1]!);
  }
  return pairs.size > 0 ? pairs : NO_METADATA;
}

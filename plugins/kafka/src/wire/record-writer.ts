import type { Metadata } from "@mqb/sdk";
import { type Header, restoreHeaders } from "./exact-headers.ts";
import { HEX_OF_BYTE, ID_HEADER, isReserved, TOMBSTONE } from "./names.ts";

const ID_NAME = Buffer.from(ID_HEADER);
const NO_HEADERS: readonly Header[] = [];
const INITIAL_CAPACITY = 16 * 1024;
/** Length prefix, attributes, deltas, lengths and the id header. */
const RECORD_OVERHEAD = 128;

/** Encodes the records of one batch into a growing buffer. */
export class RecordWriter {
  private bytes = Buffer.allocUnsafe(INITIAL_CAPACITY);
  length = 0;
  count = 0;
  /** The predicted size of the current record's length prefix. */
  private prefixSize = 0;

  written(): Buffer {
    return this.bytes.subarray(0, this.length);
  }

  /** Starts a new batch without overwriting the previous one. */
  restart(): void {
    this.bytes = Buffer.allocUnsafe(this.bytes.length);
    this.length = 0;
    this.count = 0;
  }

  /**
   * Appends a message. Its id, the 16 bytes at `idAt`, is the first header, followed by the metadata.
   * @param payload null for a tombstone
   * @param timestampDelta milliseconds since the first record of the batch; may be negative
   */
  message(
    id: Uint8Array,
    idAt: number,
    key: Uint8Array | null,
    payload: Uint8Array | null,
    metadata: Metadata,
    timestampDelta = 0,
  ): void {
    const start = this.begin(RECORD_OVERHEAD + (key?.length ?? 0) + (payload?.length ?? 0), timestampDelta);
    if (key) this.lengthAndBytes(key);
    else this.bytes[this.length++] = 1;
    if (payload) this.lengthAndBytes(payload);
    else this.bytes[this.length++] = 1;
    const headers = metadata.size === 0 ? NO_HEADERS : (restoreHeaders(metadata) ?? [...metadata].filter(isHeader));
    this.varint(headers.length + 1);
    this.idHeader(id, idAt);
    for (const [name, value] of headers) this.header(name, value);
    this.finish(start);
  }

  /** Appends an arbitrary record, such as a reply. */
  plain(key: Uint8Array | null, value: Uint8Array | null, headers: readonly (readonly [string, string])[]): void {
    const start = this.begin(RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0));
    for (const part of [key, value]) {
      if (part) this.lengthAndBytes(part);
      else this.bytes[this.length++] = 1;
    }
    this.varint(headers.length);
    for (const [name, value] of headers) this.header(name, value);
    this.finish(start);
  }

  private begin(capacity: number, timestampDelta = 0): number {
    this.reserve(capacity);
    const start = this.length;
    // Reserve the predicted size of the length prefix.
    this.prefixSize = varintSize(capacity - 40);
    this.length += this.prefixSize;
    this.bytes[this.length++] = 0; // attributes
    this.varint(timestampDelta);
    this.varint(this.count++);
    return start;
  }

  private finish(start: number): void {
    const predicted = this.prefixSize;
    const size = this.length - start - predicted;
    const needed = varintSize(size);
    if (needed !== predicted) {
      this.reserve(5);
      this.bytes.copyWithin(start + needed, start + predicted, this.length);
    }
    const end = start + needed + size;
    this.length = start;
    this.varint(size);
    this.length = end;
  }

  private idHeader(id: Uint8Array, idAt: number): void {
    const { bytes } = this;
    let at = this.length;
    bytes[at++] = ID_NAME.length * 2;
    for (let i = 0; i < ID_NAME.length; i++) bytes[at++] = ID_NAME[i]!;
    bytes[at++] = 64;
    for (let i = 0; i < 16; i++) {
      const pair = HEX_OF_BYTE[id[idAt + i]!]!;
      bytes[at++] = pair >> 8;
      bytes[at++] = pair & 255;
    }
    this.length = at;
  }

  private header(name: Uint8Array | string, value: Uint8Array | string | null): void {
    this.reserve(3 * (name.length + (value?.length ?? 0)) + 10);
    if (typeof name === "string") this.text(name);
    else this.lengthAndBytes(name);
    if (typeof value === "string") this.text(value);
    else if (value) this.lengthAndBytes(value);
    else this.bytes[this.length++] = 1;
  }

  /** The caller has reserved the capacity. */
  private text(text: string): void {
    const { bytes } = this;
    const at = this.length;
    // Most strings are short enough for a one-byte length.
    const size = bytes.write(text, at + 1);
    if (size < 64) {
      bytes[at] = size * 2;
      this.length = at + 1 + size;
      return;
    }
    bytes.copyWithin(at + varintSize(size), at + 1, at + 1 + size);
    this.varint(size);
    this.length += size;
  }

  private lengthAndBytes(part: Uint8Array): void {
    this.varint(part.length);
    this.bytes.set(part, this.length);
    this.length += part.length;
  }

  /** A zigzag integer, exact up to 2^52. */
  private varint(value: number): void {
    const { bytes } = this;
    let left = value < 0 ? -value * 2 - 1 : value * 2;
    let at = this.length;
    for (; left > 127; left = Math.floor(left / 128)) bytes[at++] = (left & 127) | 128;
    bytes[at++] = left;
    this.length = at;
  }

  private reserve(size: number): void {
    if (this.length + size <= this.bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(2 * this.bytes.length, this.length + size));
    this.bytes.copy(larger, 0, 0, this.length);
    this.bytes = larger;
  }
}

function varintSize(value: number): number {
  return value < 64 ? 1 : value < 8192 ? 2 : value < 1_048_576 ? 3 : value < 134_217_728 ? 4 : 5;
}

function isHeader([name]: readonly [string, string]): boolean {
  return !isReserved(name) && name !== TOMBSTONE;
}

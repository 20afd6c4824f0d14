import { type BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import type { Header } from "./exact-headers.ts";
import type { EncodedHeaders } from "./header-metadata.ts";
import { HEX_OF_BYTE, ID_HEADER } from "./names.ts";

const ID_NAME = Buffer.from(ID_HEADER);
/** The length -1 as a zigzag integer. */
const NULL_LENGTH = 1;
/** The bytes of the attributes, the deltas and the lengths. */
const USUAL_FRAMING = 8;
const MAX_FRAMING = 40;
const ID_HEADER_SIZE = 2 + ID_NAME.length + 32;

/** A reusable reference to `bytes[start .. end)`, or to null. */
export class ByteRange {
  bytes: Uint8Array | null = null;
  start = 0;
  end = 0;

  get length(): number {
    return this.end - this.start;
  }

  set(bytes: Uint8Array | null, start = 0, end = bytes?.length ?? 0): this {
    this.bytes = bytes;
    this.start = start;
    this.end = bytes ? end : start;
    return this;
  }
}

export interface RecordParts {
  readonly key: ByteRange;
  /** Null for a tombstone. */
  readonly value: ByteRange;
  /** The 16 bytes of the id header, which comes first. Null omits it. */
  readonly id: ByteRange;
  readonly headers: readonly Header[] | EncodedHeaders;
}

/** Encodes the records of one batch into a growing buffer. */
export class RecordWriter {
  private readonly out: GrowingBuffer;
  count = 0;
  /** The predicted size of the current record's length prefix. */
  private prefixSize = 0;

  /** @param pool Provides the memory. The caller releases the result of `written` to it. */
  constructor(capacity = 0, pool?: BufferPool) {
    this.out = new GrowingBuffer(capacity, pool);
  }

  get length(): number {
    return this.out.length;
  }

  written(): Buffer {
    return this.out.written();
  }

  /** Removes the last record, which began at `start`. */
  removeLast(start: number): void {
    this.out.length = start;
    this.count -= 1;
  }

  /** @param timestampDelta milliseconds since the first record of the batch; may be negative */
  record({ key, value, id, headers }: RecordParts, timestampDelta = 0): void {
    const { out } = this;
    const isEncoded = "encoded" in headers;
    const size = key.length + value.length + (isEncoded ? headers.encoded.length : 0) + (id.bytes ? ID_HEADER_SIZE : 0);
    const start = this.begin(size, timestampDelta);

    this.varint(key.bytes ? key.length : -1);
    // `copy` is fast only while its source stays the same, so the short key is copied here.
    for (let at = key.start; at < key.end; at++) out.bytes[out.length++] = key.bytes![at]!;
    this.varint(value.bytes ? value.length : -1);
    if (value.bytes) out.copy(value.bytes, value.start, value.end);

    this.varint((isEncoded ? headers.count : headers.length) + (id.bytes ? 1 : 0));
    if (id.bytes) this.idHeader(id.bytes, id.start);
    if (isEncoded) out.put(headers.encoded);
    else for (const [name, text] of headers) this.header(name, text);
    this.finish(start);
  }

  /** Appends an arbitrary record, such as a reply. */
  plain(key: Uint8Array | null, value: Uint8Array | null, headers: readonly Header[]): void {
    this.record({ key: new ByteRange().set(key), value: new ByteRange().set(value), id: new ByteRange(), headers });
  }

  /** @param size The bytes of the key, the value and the headers, as far as they are known. */
  private begin(size: number, timestampDelta: number): number {
    this.out.reserve(size + MAX_FRAMING);
    const start = this.out.length;
    // Reserve the predicted size of the length prefix.
    this.prefixSize = varintSize(size + USUAL_FRAMING);
    this.out.length += this.prefixSize;
    this.out.byte(0); // attributes
    this.varint(timestampDelta);
    this.varint(this.count++);
    return start;
  }

  private finish(start: number): void {
    const predicted = this.prefixSize;
    const size = this.out.length - start - predicted;
    const needed = varintSize(size);
    if (needed !== predicted) {
      this.out.reserve(5);
      this.out.bytes.copyWithin(start + needed, start + predicted, this.out.length);
    }
    const end = start + needed + size;
    this.out.length = start;
    this.varint(size);
    this.out.length = end;
  }

  private idHeader(id: Uint8Array, idAt: number): void {
    const { bytes } = this.out;
    let at = this.out.length;
    bytes[at++] = ID_NAME.length * 2;
    for (let i = 0; i < ID_NAME.length; i++) bytes[at++] = ID_NAME[i]!;
    bytes[at++] = 64;
    for (let i = 0; i < 16; i++) {
      const pair = HEX_OF_BYTE[id[idAt + i]!]!;
      bytes[at++] = pair >> 8;
      bytes[at++] = pair & 255;
    }
    this.out.length = at;
  }

  private header(name: Uint8Array | string, value: Uint8Array | string | null): void {
    this.out.reserve(3 * (name.length + (value?.length ?? 0)) + 10);
    if (typeof name === "string") this.text(name);
    else this.lengthAndBytes(name);
    if (typeof value === "string") this.text(value);
    else if (value) this.lengthAndBytes(value);
    else this.out.byte(NULL_LENGTH);
  }

  /** The caller has reserved the capacity. */
  private text(text: string): void {
    const { bytes } = this.out;
    const at = this.out.length;
    // Most strings are short enough for a one-byte length.
    const size = bytes.write(text, at + 1);
    if (size < 64) {
      bytes[at] = size * 2;
      this.out.length = at + 1 + size;
      return;
    }
    bytes.copyWithin(at + varintSize(size), at + 1, at + 1 + size);
    this.varint(size);
    this.out.length += size;
  }

  private lengthAndBytes(part: Uint8Array): void {
    this.varint(part.length);
    this.out.put(part);
  }

  /** A zigzag integer, exact up to 2^52. */
  private varint(value: number): void {
    const { bytes } = this.out;
    let left = value < 0 ? -value * 2 - 1 : value * 2;
    let at = this.out.length;
    for (; left > 127; left = left < 2 ** 31 ? left >> 7 : Math.floor(left / 128)) bytes[at++] = (left & 127) | 128;
    bytes[at++] = left;
    this.out.length = at;
  }
}

function varintSize(value: number): number {
  let size = 1;
  for (let limit = 64; value >= limit; limit *= 128) size++;
  return size;
}

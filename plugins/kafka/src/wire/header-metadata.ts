// Reads the headers of a fetched record. Each function takes a cursor at the record's header count.
import { MAX_EXACT_LENGTH, MAX_HEADERS, serializeHeaders } from "./exact-headers.ts";
import { EXACT_HEADERS, ID_HEADER, isReserved, TOMBSTONE } from "./names.ts";
import { Cursor } from "./record-reader.ts";

/** Headers as a record has them. */
export interface EncodedHeaders {
  readonly count: number;
  /** The headers, without their count. */
  readonly encoded: Uint8Array;
}

export const NO_HEADERS: EncodedHeaders = { count: 0, encoded: new Uint8Array(0) };

/** The first letters of every name that has a meaning for mqb or mq-bridge. */
const [LETTER_M, LETTER_Q] = Buffer.from("mq");
const NOT_ASCII = /\P{ASCII}/u;

/** A header takes at least two bytes, which bounds a forged count. */
export function headerCount(cursor: Cursor): number {
  const count = cursor.varint();
  return Math.min(count, (cursor.bytes.length - cursor.at) >> 1);
}

/** Returns the headers if they are well-formed and none of them can have a meaning for mqb or mq-bridge. */
export function foreignHeaders(cursor: Cursor): EncodedHeaders | undefined {
  const { bytes } = cursor;
  const count = headerCount(cursor);
  if (count <= 0) return undefined;

  const start = cursor.at;
  for (let left = count; left > 0; left--) {
    const nameSize = cursor.varint();
    if (nameSize < 0 || (bytes[cursor.at] === LETTER_M && bytes[cursor.at + 1] === LETTER_Q)) return undefined;
    cursor.at += nameSize;
    skipValue(cursor);
  }
  return cursor.at <= bytes.length ? { count, encoded: bytes.subarray(start, cursor.at) } : undefined;
}

/** Compares the names of the headers with `name` without decoding them. If it is not ASCII, the result is true. */
export function mayHaveHeader(cursor: Cursor, name: string): boolean {
  if (NOT_ASCII.test(name)) return true;

  for (let left = headerCount(cursor); left > 0; left--) {
    const nameSize = Math.max(0, cursor.varint());
    if (nameSize === name.length && isAt(cursor, name)) return true;
    cursor.at += nameSize;
    skipValue(cursor);
  }
  return false;
}

function isAt({ bytes, at }: Cursor, name: string): boolean {
  for (let index = 0; index < name.length; index++) if (bytes[at + index] !== name.charCodeAt(index)) return false;
  return true;
}

function skipValue(cursor: Cursor): void {
  const size = cursor.varint();
  cursor.at += Math.max(0, size);
}

/** Adds the headers to `metadata`. Returns false if they exceed the limits of the exact form, and have lost detail. */
export function addHeaders(cursor: Cursor, metadata: Map<string, string>): boolean {
  const count = headerCount(cursor);
  const start = cursor.at;
  let isLossless = true;
  for (let left = count; left > 0; left--) {
    const name = text(cursor) ?? "";
    const value = text(cursor);
    // A producer must not be able to forge this metadata: a tombstone marker would erase the value in the next topic.
    if (isReserved(name) || name === EXACT_HEADERS || name === TOMBSTONE) continue;
    // mq-bridge repeats the id header when it forwards a record. The first one is the id.
    if (name === ID_HEADER && metadata.has(name)) continue;
    if (name !== ID_HEADER)
      isLossless &&= value !== undefined && !(name + value).includes("\ufffd") && !metadata.has(name);
    metadata.set(name, value ?? "");
  }
  return isLossless || storeExactHeaders(metadata, new Cursor(cursor.bytes, start), count);
}

/** Returns undefined for null. */
function text(cursor: Cursor): string | undefined {
  const size = cursor.varint();
  if (size <= 0) return size < 0 ? undefined : "";
  const start = cursor.at;
  cursor.at += size;
  return cursor.bytes.toString("utf8", start, cursor.at);
}

function nullableBytes(cursor: Cursor): Buffer | null {
  const size = cursor.varint();
  if (size < 0) return null;
  cursor.at += size;
  return cursor.bytes.subarray(cursor.at - size, cursor.at);
}

/** `cursor` is at the first of `count` headers. Returns false if they exceed the limits. */
function storeExactHeaders(metadata: Map<string, string>, cursor: Cursor, count: number): boolean {
  if (count > MAX_HEADERS) return false;
  const headers: [name: Buffer, value: Buffer | null][] = [];
  for (let left = count; left > 0; left--)
    headers.push([nullableBytes(cursor) ?? Buffer.alloc(0), nullableBytes(cursor)]);
  const serialized = serializeHeaders(headers);
  if (serialized === undefined) return true;
  if (serialized.length > MAX_EXACT_LENGTH) return false;
  metadata.set(EXACT_HEADERS, serialized);
  return true;
}

import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import type { MessageId, Metadata } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { idFromBigInt, idFromHex } from "@mqb/sdk/unstable";
import type { RecordChunk } from "./chunk.ts";
import { MAX_EXACT_LENGTH, MAX_HEADERS, serializeHeaders } from "./exact-headers.ts";
import { EXACT_HEADERS, FOREIGN_ID_HEADER, ID_HEADER, isReserved, RECORD, SOURCE, TOMBSTONE } from "./names.ts";
import { Cursor } from "./record-reader.ts";

const ID_NAMES = [Buffer.from(ID_HEADER), Buffer.from(FOREIGN_ID_HEADER)];
const CONTROL_CHARACTER = /\p{Cc}/u;

export interface FieldOptions {
  /** Adds the position as `mqb.src.kafka_*`. */
  readonly addsSourceMetadata: boolean;
  /** Adds the position as `mqb.kafka.*`. */
  readonly exposesPositions: boolean;
  /** Adds `mqb.src.kafka_topic_id`. */
  readonly addsTopicId?: boolean;
  /** Whether a record that does not state its `mqb.change.ordering` gets `row`. */
  readonly isOrderedByRow?: ((topic: string, partition: number, metadata: Metadata) => boolean) | undefined;
  /** Called with the record's location when its headers exceed the limits of the exact form. */
  readonly onInexactHeaders: (record: string) => void;
}

/** Decodes the id and metadata of one partition's records on demand. */
export class RecordFields {
  private readonly topic: string;
  private readonly partition: number;
  private readonly options: FieldOptions;
  private readonly topicId: string | undefined;
  private idPrefix: bigint | undefined;

  constructor(topic: string, partition: number, options: FieldOptions, topicId?: string) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.options = options;
  }

  /** The first id header, else the position. Unlike in mq-bridge, a 16-byte key is not an id: many records share a key. */
  id({ bytes, offsets, headers, timestamps }: RecordChunk, at: number): MessageId {
    const cursor = new Cursor(bytes, headers[at]!);
    for (let left = headerCount(cursor); left > 0; left--) {
      const nameSize = cursor.varint();
      const name = cursor.at;
      cursor.at += nameSize;
      const size = cursor.varint();
      const value = cursor.at;
      if (size > 0) cursor.at += size;
      if (size <= 0 || !ID_NAMES.some((known) => equals(bytes, name, nameSize, known))) continue;
      const id = parseId(bytes.toString("latin1", value, value + size));
      if (id !== undefined) return id;
    }
    this.idPrefix ??= createHash("sha256")
      .update(`${this.topicId ?? this.topic}/${this.partition}`)
      .digest()
      .readBigUInt64BE();
    // The timestamp distinguishes records that reuse an offset: in a truncated log, or in a recreated topic without an id.
    const high = BigInt.asUintN(64, this.idPrefix ^ BigInt(timestamps[at]!));
    return idFromBigInt((high << 64n) | BigInt(offsets[at]!));
  }

  metadata({ bytes, offsets, headers, nulls, keys, keyEnds, timestamps }: RecordChunk, at: number): Metadata {
    const { options } = this;
    const cursor = new Cursor(bytes, headers[at]!);
    const count = headerCount(cursor);
    const start = cursor.at;
    const metadata = new Map<string, string>();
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
    if (!isLossless && !storeExactHeaders(metadata, new Cursor(bytes, start), count))
      options.onInexactHeaders(this.locate(offsets[at]!));
    if (nulls?.[at] === 1) metadata.set(TOMBSTONE, "true");
    if (keys[at]! < 0) metadata.set(RECORD.nullKey, "true");
    else setKey(metadata, bytes.subarray(keys[at], keyEnds[at]));
    if (timestamps[at]! >= 0) metadata.set(RECORD.timestamp, `${timestamps[at]}`);
    if (options.addsSourceMetadata) this.setPosition(metadata, SOURCE, offsets[at]!);
    if (options.addsTopicId && this.topicId !== undefined) metadata.set(SOURCE.topicId, this.topicId);
    if (!metadata.has(CHANGE_METADATA.ordering) && options.isOrderedByRow?.(this.topic, this.partition, metadata))
      metadata.set(CHANGE_METADATA.ordering, "row");
    if (options.exposesPositions) this.setPosition(metadata, RECORD, offsets[at]!);
    return metadata;
  }

  locate(offset: number): string {
    return `offset ${offset} of partition ${this.partition} of "${this.topic}"`;
  }

  private setPosition(metadata: Map<string, string>, names: typeof SOURCE | typeof RECORD, offset: number): void {
    metadata.set(names.topic, this.topic);
    metadata.set(names.partition, `${this.partition}`);
    metadata.set(names.offset, `${offset}`);
  }
}

function setKey(metadata: Map<string, string>, key: Buffer): void {
  const decoded = isUtf8(key) ? key.toString() : undefined;
  // Metadata becomes headers in HTTP and NATS, which do not allow control characters.
  if (decoded !== undefined && !CONTROL_CHARACTER.test(decoded)) metadata.set(RECORD.key, decoded);
  else metadata.set(RECORD.keyBase64, key.toString("base64"));
}

/** A header takes at least two bytes, which bounds a forged count. */
function headerCount(cursor: Cursor): number {
  const count = cursor.varint();
  return Math.min(count, (cursor.bytes.length - cursor.at) >> 1);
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

function equals(bytes: Buffer, at: number, size: number, name: Buffer): boolean {
  return size === name.length && bytes.compare(name, 0, size, at, at + size) === 0;
}

const HYPHENATED = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
const HEX = /^[0-9a-f]{32}$/i;
const MAX = (1n << 128n) - 1n;

/** UUID, 32 hex digits, `0x` hex or decimal digits; undefined for anything else. */
export function parseId(input: string): MessageId | undefined {
  if (HEX.test(input)) return idFromHex(input.toLowerCase());
  const lower = input.toLowerCase();
  if (HYPHENATED.test(lower)) return lower;
  if (/^0x[0-9a-f]{1,32}$/.test(lower) || /^[0-9]{1,39}$/.test(lower)) {
    const value = BigInt(lower);
    return value <= MAX ? idFromBigInt(value) : undefined;
  }
  return undefined;
}

import { idToBytes, type MessageBatch, type Metadata } from "@mqb/sdk";
import { CHANGE_METADATA, readBase64 } from "@mqb/sdk/tables";
import { type Header, restoreHeaders } from "../wire/exact-headers.ts";
import { type EncodedHeaders, NO_HEADERS } from "../wire/header-metadata.ts";
import { ID_HEADER, isReserved, RECORD, TOMBSTONE } from "../wire/names.ts";
import { RecordMetadata } from "../wire/record-metadata.ts";
import { ByteRange, type RecordParts } from "../wire/record-writer.ts";

/** How a message becomes a record. */
export interface RecordOptions {
  /** The values of `partition_key` by index, if it is set. A message without one is keyed by its id. */
  readonly keys?: readonly (string | undefined)[] | undefined;
  /** Whether a value of `mqb.kafka.timestamp` becomes the record's timestamp. Default: none does. */
  readonly preservesTimestamp?: ((timestamp: number) => boolean) | undefined;
  /** The payload of a tombstone is not empty, because a middleware has encoded it. */
  readonly hasEncodedTombstones?: boolean | undefined;
  /** A message without a key is written with a null key instead of its id. */
  readonly omitsIdKey?: boolean | undefined;
  /** The id header is written only if the metadata has it. */
  readonly omitsIdHeader?: boolean | undefined;
}

const ID_BYTES = 16;
const MAX_TIMESTAMP = 2 ** 52;

/** The record of one message of a batch. `select` overwrites it, so that a batch needs no allocation for each message. */
export class OutgoingRecord implements RecordParts {
  readonly key = new ByteRange();
  readonly value = new ByteRange();
  readonly id = new ByteRange();
  headers: readonly Header[] | EncodedHeaders = NO_HEADERS;
  /** Undefined if the record gets the time of sending. */
  timestamp: number | undefined;
  /** The key, which may be null, is not derived from the id. */
  hasOwnKey = false;
  private readonly batch: MessageBatch;
  private readonly options: RecordOptions;

  constructor(batch: MessageBatch, options: RecordOptions) {
    this.batch = batch;
    this.options = options;
  }

  /** Returns false if the message has a binary key that is not Base64. */
  select(index: number, metadata: Metadata): boolean {
    const { keys, omitsIdKey, omitsIdHeader, preservesTimestamp } = this.options;
    const fetched = metadata instanceof RecordMetadata ? metadata : undefined;

    this.hasOwnKey = true;
    if (fetched && !keys) {
      const { chunk, at } = fetched;
      this.key.set(chunk.keys[at]! < 0 ? null : chunk.bytes, chunk.keys[at], chunk.keyEnds[at]);
    } else {
      const key = keys ? toKey(keys[index]) : keyOf(metadata);
      if (key === "invalid") return false;
      this.hasOwnKey = key !== undefined;
      if (key === undefined && !omitsIdKey) this.selectId(index, this.key);
      else this.key.set(key ?? null);
    }

    // A record that had the id header has it in its metadata.
    if (!omitsIdHeader) this.selectId(index, this.id);
    this.headers = fetched?.foreignHeaders ?? headersOf(metadata, !omitsIdHeader);
    this.selectValue(index, metadata);

    const timestamp = fetched ? fetched.chunk.timestamps[fetched.at]! : timestampOf(metadata);
    this.timestamp =
      timestamp >= 0 && timestamp < MAX_TIMESTAMP && preservesTimestamp?.(timestamp) ? timestamp : undefined;
    return true;
  }

  private selectId(index: number, into: ByteRange): void {
    const ids = this.batch.idBytes?.();
    if (ids) into.set(ids, ID_BYTES * index, ID_BYTES * (index + 1));
    else into.set(idToBytes(this.batch.id(index)), 0, ID_BYTES);
  }

  private selectValue(index: number, metadata: Metadata): void {
    const { batch, value } = this;
    const slab = batch.unsafeSlab;
    if (slab) value.set(slab.bytes, slab.starts[index], slab.ends[index]);
    else value.set(batch.payload(index));

    const mayBeTombstone = value.length === 0 || this.options.hasEncodedTombstones === true;
    if (mayBeTombstone && metadata.get(TOMBSTONE) === "true") value.set(null);
  }
}

function toKey(value: string | undefined): Buffer | undefined {
  return value === undefined ? undefined : Buffer.from(value);
}

/** The default record key: null for no key, undefined for the message id. */
function keyOf(metadata: Metadata): Buffer | null | undefined | "invalid" {
  if (metadata.size === 0) return undefined;
  const key = metadata.get(RECORD.key);
  if (key !== undefined) return Buffer.from(key);
  const binary = metadata.get(RECORD.keyBase64);
  if (binary !== undefined) return readBase64(binary) ?? "invalid";
  if (metadata.get(RECORD.nullKey) === "true") return null;
  return toKey(metadata.get(CHANGE_METADATA.key));
}

/** Returns -1 if there is none. */
function timestampOf(metadata: Metadata): number {
  const value = metadata.get(RECORD.timestamp);
  return value !== undefined && /^\d+$/.test(value) ? Number(value) : -1;
}

/** @param omitsId The id header is written separately. */
export function headersOf(metadata: Metadata, omitsId: boolean): readonly Header[] | EncodedHeaders {
  if (metadata.size === 0) return NO_HEADERS;
  const headers = restoreHeaders(metadata) ?? [...metadata].filter(([name]) => !isReserved(name) && name !== TOMBSTONE);
  return omitsId && metadata.has(ID_HEADER) ? headers.filter(([name]) => name !== ID_HEADER) : headers;
}

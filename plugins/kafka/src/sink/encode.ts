import { idToBytes, type MessageBatch, type MessagePart, type Metadata } from "@mqb/sdk";
import { CHANGE_METADATA, readBase64 } from "@mqb/sdk/tables";
import { RECORD, TOMBSTONE } from "../wire/names.ts";
import type { Partitioner } from "../wire/partitioner.ts";
import { PARTITION_OVERHEAD } from "../wire/produce.ts";
import { RecordWriter } from "../wire/record-writer.ts";
import { orderingOf } from "./change-ordering.ts";
import type { Identity } from "./identity.ts";

/** The records of one record batch for one partition. */
export interface Chunk {
  readonly partition: number;
  /** The encoded records, possibly compressed. */
  body: Buffer;
  /** The codec id of `body`; 0 means uncompressed. */
  codec: number;
  /** The indexes of the messages in the route's batch. */
  readonly positions: readonly number[];
  /** Absent if the records get the time of sending. */
  readonly timestamps?: { readonly first: number; readonly max: number } | undefined;
  /** A record is a change event or has a key other than its id, so consumers may depend on the order. */
  readonly isKeyed?: boolean;
  /** The producer id and sequence of an idempotent write. They are kept while the broker may have stored the batch. */
  sequencing?: ProducerSequence | undefined;
}

export interface ProducerSequence {
  readonly identity: Identity;
  /** The sequence number of the first record. */
  readonly sequence: number;
}

export interface EncodeOptions {
  readonly partitions: number;
  readonly partitioner: Partitioner;
  /** The values of `partition_key` by index, if it is set. A message without one is keyed by its id. */
  readonly keys?: readonly (string | undefined)[] | undefined;
  /** Whether a value of `mqb.kafka.timestamp` becomes the record's timestamp. Default: none does. */
  readonly preservesTimestamp?: ((timestamp: number) => boolean) | undefined;
  /** The payload of a tombstone is not empty, because a middleware has encoded it. */
  readonly hasEncodedTombstones?: boolean | undefined;
  /** Returns the partition of a record that was read from Kafka, or `undefined` to use `partitioner`. */
  readonly sourcePartition?: ((metadata: Metadata, hasKey: boolean, count: number) => number | undefined) | undefined;
  /** See `partitionParts`. */
  readonly partitionParts?: readonly MessagePart[] | undefined;
  /** A message without a key is written with a null key instead of its id. */
  readonly omitsIdKey?: boolean | undefined;
  /** The id header is written only if the metadata has it. */
  readonly omitsIdHeader?: boolean | undefined;
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** No message after one with an invalid key is encoded. */
  readonly stopsAtFailure?: boolean | undefined;
  /** Called for a message whose binary key is not Base64. It gets no record. */
  onInvalidKey(position: number): void;
}

/** Approximate bytes per record in addition to the payload. */
export const OVERHEAD = 100;

/** A hash of the table's name would change when partitions are added, and newer changes could then overtake older ones. */
const ORDERED_PARTITION = 0;

/** Encodes the messages at `positions` (default: all), preserving their order within each partition. */
export function encodeBatch(batch: MessageBatch, options: EncodeOptions, positions?: readonly number[]): Chunk[] {
  const open = new Map<number, Draft>();
  const drafts: Draft[] = [];
  const { keys } = options;
  const ids = batch.idBytes?.();
  const count = positions?.length ?? batch.length;
  for (let n = 0; n < count; n++) {
    const i = positions ? positions[n]! : n;
    const id = ids ?? idToBytes(batch.id(i));
    const idAt = ids ? 16 * i : 0;
    const metadata = withOrdering(batch.metadata(i), options);
    const ownKey = keys ? toKey(keys[i]) : keyOf(metadata);
    if (ownKey === "invalid") {
      options.onInvalidKey(i);
      if (options.stopsAtFailure) break;
      continue;
    }
    const key = ownKey === undefined ? defaultKey(id, idAt, options) : ownKey;
    const partition = partitionOf(key, metadata, options);
    const payload = batch.payload(i);
    const timestamp = timestampOf(metadata, options);
    const value = isTombstone(payload, metadata, options) ? null : payload;
    // A record that had the id header has it in its metadata.
    const header = options.omitsIdHeader ? null : id;
    const record = { id: header, idAt, key, value, metadata, timestamp };
    let draft = open.get(partition);
    if (!draft || !hasRoom(draft, record, options) || !append(draft, record, options.maxBytes)) {
      draft = createDraft(partition, timestamp);
      open.set(partition, draft);
      drafts.push(draft);
      append(draft, record, Infinity);
    }
    draft.positions.push(i);
    draft.isKeyed ||= ownKey !== undefined || metadata.has(CHANGE_METADATA.operation);
  }
  return drafts.map(({ writer, ...rest }) => ({ ...rest, body: writer.written(), codec: 0 }));
}

interface Draft {
  readonly partition: number;
  readonly writer: RecordWriter;
  readonly positions: number[];
  readonly timestamps: { readonly first: number; max: number } | undefined;
  isKeyed: boolean;
}

function createDraft(partition: number, timestamp: number | undefined): Draft {
  const timestamps = timestamp === undefined ? undefined : { first: timestamp, max: timestamp };
  return { partition, writer: new RecordWriter(), positions: [], timestamps, isKeyed: false };
}

interface DraftRecord {
  readonly id: Uint8Array | null;
  readonly idAt: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly metadata: Metadata;
  readonly timestamp: number | undefined;
}

/** Estimates whether a record can join a draft, so that few records are encoded twice. */
function hasRoom({ writer, timestamps }: Draft, { value, timestamp }: DraftRecord, options: EncodeOptions): boolean {
  return (
    writer.count < options.maxRecords &&
    writer.length + (value?.length ?? 0) + OVERHEAD <= options.maxBytes &&
    (timestamps === undefined) === (timestamp === undefined)
  );
}

/** Appends a record unless the draft would exceed `maxBytes`, and returns whether it did. */
function append({ writer, timestamps }: Draft, record: DraftRecord, maxBytes: number): boolean {
  const { id, idAt, key, value, metadata, timestamp } = record;
  const start = writer.length;
  writer.message(id, idAt, key, value, metadata, timestamps ? timestamp! - timestamps.first : 0);
  if (writer.length > maxBytes) {
    writer.removeLast(start);
    return false;
  }
  if (timestamps) timestamps.max = Math.max(timestamps.max, timestamp!);
  return true;
}

function isTombstone(payload: Uint8Array, metadata: Metadata, { hasEncodedTombstones }: EncodeOptions): boolean {
  return (payload.length === 0 || hasEncodedTombstones === true) && metadata.get(TOMBSTONE) === "true";
}

function defaultKey(id: Uint8Array, idAt: number, { omitsIdKey }: EncodeOptions): Uint8Array | null {
  return omitsIdKey ? null : id.subarray(idAt, idAt + 16);
}

function withOrdering(metadata: Metadata, { partitions, partitionParts }: EncodeOptions): Metadata {
  if (partitions === 1 || !metadata.has(CHANGE_METADATA.operation)) return metadata;
  return new Map(metadata).set(CHANGE_METADATA.ordering, orderingOf(metadata, partitionParts));
}

function partitionOf(key: Uint8Array | null, metadata: Metadata, options: EncodeOptions): number {
  const { sourcePartition, partitioner, partitions } = options;
  const chosen = sourcePartition?.(metadata, key !== null, partitions);
  if (chosen !== undefined) return chosen;

  if (!options.partitionParts && metadata.get(CHANGE_METADATA.ordering) === "table") return ORDERED_PARTITION;
  return partitioner(key, 0, key?.length ?? 0, partitions);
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
  const primaryKey = metadata.get(CHANGE_METADATA.key);
  return primaryKey === undefined ? undefined : Buffer.from(primaryKey);
}

function timestampOf(metadata: Metadata, { preservesTimestamp }: EncodeOptions): number | undefined {
  const value = metadata.get(RECORD.timestamp);
  if (value === undefined || !/^\d+$/.test(value)) return undefined;
  const timestamp = Number(value);
  return timestamp < 2 ** 52 && preservesTimestamp?.(timestamp) ? timestamp : undefined;
}

/** Bisects a rejected batch, to isolate the invalid record. */
export function halves(positions: readonly number[]): (readonly number[])[] {
  const middle = positions.length >> 1;
  return [positions.slice(0, middle), positions.slice(middle)];
}

/** Groups chunks into layers, each of which holds at most one batch per partition. */
export function layers(chunks: readonly Chunk[]): Chunk[][] {
  const result: Chunk[][] = [];
  const counts = new Map<number, number>();
  for (const chunk of chunks) {
    const layer = counts.get(chunk.partition) ?? 0;
    counts.set(chunk.partition, layer + 1);
    (result[layer] ??= []).push(chunk);
  }
  return result;
}

/**
 * Groups chunks into requests, by dividing each layer. A partition's chunks keep their order.
 * @param capacity The bytes of records that fit into a request for one partition. A larger chunk is sent alone.
 */
export function requests(chunks: readonly Chunk[], capacity: number): Chunk[][] {
  const result: Chunk[][] = [];
  for (const layer of layers(chunks)) {
    let free = -1;
    for (const chunk of layer) {
      if (chunk.body.length > free) {
        result.push([]);
        free = capacity;
      }
      result.at(-1)!.push(chunk);
      free -= chunk.body.length + PARTITION_OVERHEAD;
    }
  }
  return result;
}

import type { MessageBatch, MessagePart, Metadata } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import type { BufferPool } from "@mqb/sdk/unstable";
import type { Partitioner } from "../wire/partitioner.ts";
import { PARTITION_OVERHEAD } from "../wire/produce.ts";
import { type ByteRange, RecordWriter } from "../wire/record-writer.ts";
import { orderingOf } from "./change-ordering.ts";
import type { Identity } from "./identity.ts";
import { OutgoingRecord, type RecordOptions } from "./outgoing-record.ts";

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

export interface EncodeOptions extends RecordOptions {
  readonly partitions: number;
  readonly partitioner: Partitioner;
  /** Returns the partition of a record that was read from Kafka, or `undefined` to use `partitioner`. */
  readonly sourcePartition?: ((metadata: Metadata, hasKey: boolean, count: number) => number | undefined) | undefined;
  /** See `partitionParts`. */
  readonly partitionParts?: readonly MessagePart[] | undefined;
  /** Provides the memory of the chunks. */
  readonly pool?: BufferPool | undefined;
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
  const record = new OutgoingRecord(batch, options);
  const count = positions?.length ?? batch.length;
  const recordBytes = batch.byteLength / batch.length + OVERHEAD;
  for (let n = 0; n < count; n++) {
    const i = positions ? positions[n]! : n;
    const received = batch.metadata(i);
    const isChange = received.has(CHANGE_METADATA.operation);
    const metadata = isChange ? withOrdering(received, options) : received;
    if (!record.select(i, metadata)) {
      options.onInvalidKey(i);
      if (options.stopsAtFailure) break;
      continue;
    }

    const partition = partitionOf(record.key, metadata, options);
    let draft = open.get(partition);
    if (!draft || !hasRoom(draft, record, options) || !append(draft, record, options.maxBytes)) {
      const expectedBytes = Math.min(options.maxBytes, (recordBytes * (count - n)) / options.partitions);
      draft = createDraft(partition, record.timestamp, new RecordWriter(Math.ceil(expectedBytes), options.pool));
      open.set(partition, draft);
      drafts.push(draft);
      append(draft, record, Infinity);
    }
    draft.positions.push(i);
    draft.isKeyed ||= record.hasOwnKey || isChange;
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

function createDraft(partition: number, timestamp: number | undefined, writer: RecordWriter): Draft {
  const timestamps = timestamp === undefined ? undefined : { first: timestamp, max: timestamp };
  return { partition, writer, positions: [], timestamps, isKeyed: false };
}

/** Estimates whether a record can join a draft, so that few records are encoded twice. */
function hasRoom({ writer, timestamps }: Draft, { value, timestamp }: OutgoingRecord, options: EncodeOptions): boolean {
  return (
    writer.count < options.maxRecords &&
    writer.length + value.length + OVERHEAD <= options.maxBytes &&
    (timestamps === undefined) === (timestamp === undefined)
  );
}

/** Appends a record unless the draft would exceed `maxBytes`, and returns whether it did. */
function append({ writer, timestamps }: Draft, record: OutgoingRecord, maxBytes: number): boolean {
  const { timestamp } = record;
  const start = writer.length;
  writer.record(record, timestamps ? timestamp! - timestamps.first : 0);
  if (writer.length > maxBytes) {
    writer.removeLast(start);
    return false;
  }
  if (timestamps) timestamps.max = Math.max(timestamps.max, timestamp!);
  return true;
}

function withOrdering(metadata: Metadata, { partitions, partitionParts }: EncodeOptions): Metadata {
  if (partitions === 1) return metadata;
  return new Map(metadata).set(CHANGE_METADATA.ordering, orderingOf(metadata, partitionParts));
}

function partitionOf(key: ByteRange, metadata: Metadata, options: EncodeOptions): number {
  const { sourcePartition, partitioner, partitions } = options;
  const chosen = sourcePartition?.(metadata, key.bytes !== null, partitions);
  if (chosen !== undefined) return chosen;

  if (!options.partitionParts && metadata.get(CHANGE_METADATA.ordering) === "table") return ORDERED_PARTITION;
  return partitioner(key.bytes, key.start, key.end, partitions);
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

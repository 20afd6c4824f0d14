import { idToBytes, type MessageBatch, type Metadata } from "@mqb/core/plugin";
import { CHANGE_METADATA } from "@mqb/sdk";
import { RECORD } from "../wire/names.ts";
import type { Partitioner } from "../wire/partitioner.ts";
import { RecordWriter } from "../wire/record-writer.ts";
import type { Identity } from "./identity.ts";

/** Records of one partition that go into one record batch. */
export interface Chunk {
  readonly partition: number;
  /** As they are sent, compressed or not. */
  body: Buffer;
  /** Number of the codec of `body`; 0 = as written. */
  codec: number;
  /** Where their messages stand in the batch of the route. */
  readonly positions: readonly number[];
  /** Absent if the records get the time of sending. */
  readonly timestamps?: { readonly first: number; readonly max: number } | undefined;
  /** A record has a key other than its id, so consumers may depend on the order. */
  readonly isKeyed?: boolean;
  /** How an idempotent producer has numbered it. It keeps its numbers as long as a broker may have it. */
  numbers?: Numbers | undefined;
}

export interface Numbers {
  readonly identity: Identity;
  /** The number of its first record. */
  readonly sequence: number;
}

export interface EncodeOptions {
  readonly partitions: number;
  readonly partitioner: Partitioner;
  /** Metadata entry that holds the key. */
  readonly keyField: string | undefined;
  /** Whether `mqb.kafka.timestamp` becomes the record's timestamp. */
  readonly preservesTimestamps?: boolean;
  readonly maxRecords: number;
  readonly maxBytes: number;
}

/** What a record has around its payload, about. */
export const OVERHEAD = 100;

/** Encodes messages of a batch, in their order within each partition. `positions` undefined = all of them. */
export function encodeBatch(batch: MessageBatch, options: EncodeOptions, positions?: readonly number[]): Chunk[] {
  const open = new Map<number, Draft>();
  const drafts: Draft[] = [];
  const { partitions, partitioner, keyField, maxRecords, maxBytes } = options;
  const ids = batch.idBytes?.();
  const count = positions?.length ?? batch.length;
  for (let n = 0; n < count; n++) {
    const i = positions ? positions[n]! : n;
    const id = ids ?? idToBytes(batch.id(i));
    const idAt = ids ? 16 * i : 0;
    const metadata = batch.metadata(i);
    const ownKey = keyOf(metadata, keyField);
    const key = ownKey === undefined ? id.subarray(idAt, idAt + 16) : ownKey;
    const partition = partitioner(key, 0, key?.length ?? 0, partitions);
    const payload = batch.payload(i);
    const timestamp = options.preservesTimestamps ? timestampOf(metadata) : undefined;
    let draft = open.get(partition);
    if (
      !draft ||
      draft.writer.count >= maxRecords ||
      draft.writer.length + payload.length + OVERHEAD > maxBytes ||
      (draft.timestamps === undefined) !== (timestamp === undefined)
    ) {
      const timestamps = timestamp === undefined ? undefined : { first: timestamp, max: timestamp };
      draft = { partition, writer: new RecordWriter(), positions: [], timestamps, isKeyed: false };
      open.set(partition, draft);
      drafts.push(draft);
    }
    const { timestamps } = draft;
    if (timestamps) timestamps.max = Math.max(timestamps.max, timestamp!);
    draft.writer.message(id, idAt, key, payload, metadata, timestamps ? timestamp! - timestamps.first : 0);
    draft.positions.push(i);
    draft.isKeyed ||= ownKey !== undefined;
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

/** The record key: null for no key, undefined for the message id. */
function keyOf(metadata: Metadata, keyField: string | undefined): Buffer | null | undefined {
  if (metadata.size === 0) return undefined;
  const key = metadata.get(keyField ?? RECORD.key);
  if (key !== undefined) return Buffer.from(key);
  if (keyField !== undefined && keyField !== RECORD.key) return undefined;
  const binary = metadata.get(RECORD.keyBase64);
  if (binary !== undefined) return Buffer.from(binary, "base64");
  if (metadata.get(RECORD.nullKey) === "true") return null;
  const primaryKey = metadata.get(CHANGE_METADATA.key);
  return primaryKey === undefined ? undefined : Buffer.from(primaryKey);
}

function timestampOf(metadata: Metadata): number | undefined {
  const value = metadata.get(RECORD.timestamp);
  return value !== undefined && /^\d+$/.test(value) && Number(value) < 2 ** 52 ? Number(value) : undefined;
}

/** Parts in which one that the broker refuses is told from the others. */
export function halves(positions: readonly number[]): (readonly number[])[] {
  const middle = positions.length >> 1;
  return [positions.slice(0, middle), positions.slice(middle)];
}

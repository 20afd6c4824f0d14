import type { Payloads } from "@mqb/codecs";
import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";

export interface RejectedRecord {
  readonly index: number;
  /** A `permanent` error, or a `connection` error if the target cannot take a valid message. */
  readonly error: unknown;
}

/** An encoded batch, as chunks to write consecutively. */
export interface EncodedBatch {
  /** Read-only, because they may be views of the batch. Empty if every message was rejected. */
  readonly chunks: readonly Buffer[];
  /** The messages that cannot be encoded in this format, in ascending order. */
  readonly rejected: readonly RejectedRecord[];
}

/** Encodes batches as records, each followed by the delimiter. */
export interface RecordEncoder {
  encode(batch: MessageBatch): EncodedBatch;
  /** Recycles the chunks of a batch after they were written. Optional. */
  release(chunks: readonly Buffer[]): void;
}

export const NONE_REJECTED: readonly RejectedRecord[] = [];

/** An encoder fills one buffer while the previous one is being written. */
export const POOLED_OUTPUTS = 2;

/** Returns a slab unchanged, or copies the payloads of message objects into one buffer. */
export function payloadsOf(batch: MessageBatch): Payloads {
  const count = batch.length;
  const { unsafeSlab: slab } = batch;
  if (slab) return { ...slab, count };
  const bytes = Buffer.allocUnsafe(batch.byteLength);
  const starts = new Uint32Array(count);
  const ends = new Uint32Array(count);
  let at = 0;
  for (let i = 0; i < count; i++) {
    const payload = batch.payload(i);
    bytes.set(payload, at);
    starts[i] = at;
    at += payload.length;
    ends[i] = at;
  }
  return { bytes, starts, ends, count };
}

export function payloadAt({ bytes, starts, ends }: Payloads, index: number): Buffer {
  return bytes.subarray(starts[index]!, ends[index]!);
}

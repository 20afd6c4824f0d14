import { isUtf8 } from "node:buffer";
import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import type { Bound, PreparedInsert } from "../contract.ts";

/** Rows that one prepared statement writes. */
export interface RowGroup {
  readonly insert: PreparedInsert;
  /** Where each row comes from in the batch. */
  readonly positions: readonly number[];
  readonly rows: readonly (readonly Bound[])[];
}

/** Messages that one statement takes as bytes; rows are made of them only when it refuses. */
export interface ByteGroup {
  readonly positions: readonly number[];
  readonly execute: (signal: AbortSignal) => Promise<void>;
  readonly asRows: () => Rows;
}

/** What a batch becomes: groups to be written one after another, and the messages that cannot be written. */
export interface Rows {
  readonly groups: readonly (RowGroup | ByteGroup)[];
  readonly failed: ReadonlyMap<number, unknown>;
  /** The messages that the groups have not taken; asked when those have run. */
  readonly rest?: () => Promise<Rows>;
}

/** Makes rows of messages. */
export interface RowMaker {
  make(batch: MessageBatch, verifySchema: () => Promise<void>): Rows | Promise<Rows>;
}

/** All messages of a batch as one group of bytes. */
export function wholeBatch(batch: MessageBatch, execute: ByteGroup["execute"], asRows: () => Rows): Rows {
  const positions: number[] = [];
  for (let i = 0; i < batch.length; i++) positions.push(i);
  return { groups: [{ positions, execute, asRows }], failed: new Map() };
}

/** The bytes that hold a payload, and where in them it lies. */
export function payloadAt(
  batch: MessageBatch,
  index: number,
): { readonly bytes: Buffer; readonly start: number; readonly end: number } {
  const { unsafeSlab: slab } = batch;
  if (slab) return { bytes: slab.bytes, start: slab.starts[index]!, end: slab.ends[index]! };
  const payload = batch.payload(index);
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  return { bytes, start: 0, end: bytes.length };
}

/**
 * Whether all payloads that are JSON are UTF-8, as far as one look tells: JSON begins and ends with a character of one byte.
 * Otherwise each has to be looked at.
 */
export function isTextThroughout({ unsafeSlab: slab }: MessageBatch): boolean {
  if (!slab || slab.starts.length === 0) return false;
  let [from, to] = [slab.starts[0]!, 0];
  for (let i = 0; i < slab.starts.length; i++) {
    from = Math.min(from, slab.starts[i]!);
    to = Math.max(to, slab.ends[i]!);
  }
  return isUtf8(slab.bytes.subarray(from, to));
}

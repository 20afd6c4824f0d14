import type { MessageBatch } from "@mqb/core/plugin";
import type { Bound, Duplicates, PreparedInsert } from "../contract.ts";

/** Rows that one prepared statement writes. */
export interface RowGroup {
  readonly insert: PreparedInsert;
  /** The batch index of each row. */
  readonly positions: readonly number[];
  readonly rows: readonly (readonly Bound[])[];
}

/** Messages that one statement writes as bytes. They are converted to rows only if it is rejected. */
export interface ByteGroup {
  readonly positions: readonly number[];
  readonly execute: (signal: AbortSignal) => Promise<Duplicates>;
  readonly asRows: () => Rows;
}

/** An encoded batch: the groups to write in order, and the messages that cannot be written. */
export interface Rows {
  readonly groups: readonly (RowGroup | ByteGroup)[];
  readonly failed: ReadonlyMap<number, unknown>;
  /** Encodes the remaining messages. Call it after the groups are written. */
  readonly rest?: () => Promise<Rows>;
}

/** Converts messages to rows. */
export interface RowBuilder {
  build(batch: MessageBatch, verifySchema: () => Promise<void>): Rows | Promise<Rows>;
}

/** Returns one group with all messages of a batch. */
export function wholeBatch(batch: MessageBatch, execute: ByteGroup["execute"], asRows: () => Rows): Rows {
  const positions: number[] = [];
  for (let i = 0; i < batch.length; i++) positions.push(i);
  return { groups: [{ positions, execute, asRows }], failed: new Map() };
}

/** Returns the buffer that contains a payload, and its offsets. */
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

import type { MessageBatch } from "@mqb/core/plugin";
import type { Bound, BulkWriter, Encoder, Kind, PreparedInsert, ValueWriter } from "../../contract/statements.ts";

/** Encoded rows that one prepared statement writes. */
export interface RowGroup {
  readonly insert: Pick<PreparedInsert, "execute">;
  /** The batch index of each row. */
  readonly positions: readonly number[];
  readonly rows: readonly (readonly Bound[])[];
}

/** Messages for a bulk writer. They are encoded only if its write is rejected. */
export interface BulkGroup {
  readonly writer: Pick<BulkWriter, "execute">;
  readonly positions: readonly number[];
  readonly asRows: () => Rows;
}

/** An encoded batch: the groups to write in order, and the messages that cannot be written. */
export interface Rows {
  readonly groups: readonly (RowGroup | BulkGroup)[];
  readonly failed: ReadonlyMap<number, unknown>;
}

/** Converts messages to rows. */
export interface RowBuilder {
  build(batch: MessageBatch, verifySchema: () => Promise<void>): Rows | Promise<Rows>;
}

/** The rows of the valid messages, and the error of each other message. */
export type Encoded = Omit<RowGroup, "insert"> & Pick<Rows, "failed">;

/** Returns every index of a batch. */
export function positionsOf(batch: MessageBatch): number[] {
  const positions: number[] = [];
  for (let i = 0; i < batch.length; i++) positions.push(i);
  return positions;
}

/** Encodes each message on its own, so that only an invalid one fails. */
export function encodeEach(candidates: readonly number[], encode: (position: number) => Bound[]): Encoded {
  const positions: number[] = [];
  const rows: Bound[][] = [];
  const failed = new Map<number, unknown>();
  for (const position of candidates) {
    try {
      rows.push(encode(position));
      positions.push(position);
    } catch (error) {
      failed.set(position, error);
    }
  }
  return { positions, rows, failed };
}

/** Returns the encoded rows as one group. */
export function rowsFor(insert: PreparedInsert, { positions, rows, failed }: Encoded): Rows {
  return { groups: [{ insert, positions, rows }], failed };
}

/** Writes each payload unchanged to one column. */
export function payloadRows(insert: PreparedInsert): RowBuilder {
  return {
    build(batch) {
      const encoded = encodeEach(positionsOf(batch), (position) => [insert.bytes(0, batch.payload(position))]);
      return rowsFor(insert, encoded);
    },
  };
}

/** Encodes the values of one row at a time. Propagates encoder errors. */
export class EncodedRow implements ValueWriter {
  private encoders: readonly Encoder[] = [];
  private row: Bound[] = [];

  /** Starts a new row and returns it. */
  begin(encoders: readonly Encoder[]): Bound[] {
    this.encoders = encoders;
    return (this.row = new Array<Bound>(encoders.length));
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    this.row[value] = this.encoders[value]!(kind, bytes, start, end);
  }

  bound(value: number, bound: Bound): void {
    this.row[value] = bound;
  }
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

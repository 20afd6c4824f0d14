import type { MessageBatch } from "@mqb/core/plugin";
import type { Bound, PreparedInsert } from "../contract.ts";
import { type RowBuilder, type Rows, wholeBatch } from "./rows.ts";

/** Smaller batches do not justify the extra round trip of a bulk load. */
const MIN_BULK_ROWS = 32;

/** Writes each payload unchanged to one column. */
export class PayloadRows implements RowBuilder {
  private readonly insert: PreparedInsert;

  constructor(insert: PreparedInsert) {
    this.insert = insert;
  }

  build(batch: MessageBatch): Rows {
    const { insert } = this;
    if (!insert.executePayloads || batch.length < MIN_BULK_ROWS) return this.asRows(batch);
    return wholeBatch(
      batch,
      (signal) => insert.executePayloads!(batch, signal),
      () => this.asRows(batch),
    );
  }

  private asRows(batch: MessageBatch): Rows {
    const positions: number[] = [];
    const rows: Bound[][] = [];
    const failed = new Map<number, unknown>();
    for (let i = 0; i < batch.length; i++) {
      try {
        rows.push([this.insert.bytes(0, batch.payload(i))]);
        positions.push(i);
      } catch (error) {
        failed.set(i, error);
      }
    }
    return { groups: [{ insert: this.insert, positions, rows }], failed };
  }
}

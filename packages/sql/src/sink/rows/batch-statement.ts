import type { MessageBatch } from "@mqb/sdk";
import type { BeforeCommit, Bound, Duplicates, Encoder, PreparedInsert } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import type { BatchRecords } from "./batch-records.ts";
import type { Halves } from "./halves.ts";
import type { RowLayout } from "./row-layout.ts";
import { type BulkGroup, EncodedRow, encodeEach, payloadAt, type RowGroup, type Rows } from "./rows.ts";

/** Prepares the statement for a set of columns, of which a row may lack the last `optional` ones. */
export type Prepare = (columns: readonly ColumnInfo[], optional: number) => Promise<PreparedInsert>;

interface StatementSetup {
  readonly batch: MessageBatch;
  readonly records: BatchRecords;
  /** The columns of the table. */
  readonly table: readonly ColumnInfo[];
  readonly layout: RowLayout;
  /** Prepared for `layout`. */
  readonly insert: PreparedInsert;
  readonly prepare: Prepare;
  readonly halves: Halves | undefined;
}

/**
 * Writes the records of a batch with one statement, whichever fields each has. A record that remains alone after a
 * rejection gets a statement with only its own columns, so it fails exactly if and how it would in a batch of one.
 */
export class BatchStatement {
  private readonly setup: StatementSetup;
  private readonly encoded = new EncodedRow();

  constructor(setup: StatementSetup) {
    this.setup = setup;
  }

  /** Returns the messages at these batch indices, which one execution of the statement can write. */
  rowsAt(positions: readonly number[]): Rows {
    const { insert, halves } = this.setup;
    if (!insert.bulk) return this.encode(positions);

    const groups = halves?.of(positions, (part) => this.bulkGroup(part)) ?? [this.bulkGroup(positions)];
    return { groups, failed: new Map() };
  }

  private bulkGroup(positions: readonly number[]): BulkGroup {
    return {
      writer: { execute: (signal, beforeCommit) => this.writeBulk(positions, signal, beforeCommit) },
      positions,
      asRows: () => this.encode(positions),
    };
  }

  private async writeBulk(
    positions: readonly number[],
    signal: AbortSignal,
    beforeCommit?: BeforeCommit,
  ): Promise<Duplicates> {
    const { batch, records, layout, insert } = this.setup;
    const writer = insert.bulk!();
    if (writer.record && positions.every((position) => records.isVerbatim(position))) {
      for (const position of positions) {
        const { bytes, start, end } = payloadAt(batch, position);
        writer.record(bytes, start, end);
      }
    } else {
      for (const position of positions) layout.write(position, insert, writer);
    }
    return await writer.execute(signal, beforeCommit);
  }

  private encode(candidates: readonly number[]): Rows {
    const { positions, rows, failed } = encodeEach(candidates, (position) => this.encodeRow(position));
    const execute: RowGroup["insert"]["execute"] = (part, signal) =>
      part.length === 1
        ? this.writeAlone(positions[rows.indexOf(part[0]!)]!, signal)
        : this.setup.insert.execute(part, signal);
    return { groups: [{ insert: { execute }, positions, rows }], failed };
  }

  private encodeRow(position: number): Bound[] {
    const { records, layout, insert } = this.setup;
    const row = this.encoded.begin(insert.encoders);
    try {
      layout.write(position, insert, this.encoded);
    } catch (error) {
      // Of several invalid values, the first in the record is reported, whatever the layout's order.
      const parameters = records.ordinalsAt(position).map((ordinal) => layout.parameterOf(ordinal, insert));
      this.encodeOwnValues(
        position,
        parameters.map((parameter) => insert.encoders[parameter]!),
      );
      throw error;
    }
    return row;
  }

  private async writeAlone(position: number, signal: AbortSignal): Promise<Duplicates> {
    const { records, table, prepare } = this.setup;
    const columns = records.ordinalsAt(position).map((ordinal) => table[ordinal]!);
    const insert = await prepare(columns, 0);
    return await insert.execute([this.encodeOwnValues(position, insert.encoders)], signal);
  }

  /** Encodes only the values that a record has, in their order. */
  private encodeOwnValues(position: number, encoders: readonly Encoder[]): Bound[] {
    const { records } = this.setup;
    const row = this.encoded.begin(encoders);
    for (let i = 0; i < encoders.length; i++) records.write(position, records.firsts[position]! + i, this.encoded, i);
    return row;
  }
}

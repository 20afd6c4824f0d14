import type { MessageBatch } from "@mqb/core/plugin";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { PreparedInsert } from "../contract.ts";
import type { ValueWriter } from "./encoded-row.ts";
import { type RowBuilder, type Rows, wholeBatch } from "./rows.ts";
import type { TokenValues } from "./token-values.ts";

/** Binds the tokens of an `insert_query`. */
export class TemplateRows implements RowBuilder {
  private readonly insert: PreparedInsert;
  private readonly values: TokenValues;

  constructor(insert: PreparedInsert, values: TokenValues) {
    this.insert = insert;
    this.values = values;
  }

  build(batch: MessageBatch): Rows {
    if (this.insert.executeWhile) return this.streamed(batch);
    const writer = this.insert.writer?.();
    if (!writer) return this.asRows(batch);
    const isText = isSlabUtf8(batch.unsafeSlab);
    try {
      for (let i = 0; i < batch.length; i++) this.values.write(batch, i, isText, writer);
    } catch {
      // Row by row, only the invalid message fails.
      return this.asRows(batch);
    }
    return wholeBatch(
      batch,
      (signal) => writer.execute(signal),
      () => this.asRows(batch),
    );
  }

  private streamed(batch: MessageBatch): Rows {
    const isText = isSlabUtf8(batch.unsafeSlab);
    let index = 0;
    const next = (writer: ValueWriter): boolean => {
      if (index === batch.length) return false;
      this.values.write(batch, index++, isText, writer);
      return true;
    };
    return wholeBatch(
      batch,
      (signal) => this.insert.executeWhile!(next, signal),
      () => this.asRows(batch),
    );
  }

  private asRows(batch: MessageBatch): Rows {
    const { positions, rows, failed } = this.values.encode(batch);
    return { groups: rows.length > 0 ? [{ insert: this.insert, positions, rows }] : [], failed };
  }
}

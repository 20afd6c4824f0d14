import type { MessageBatch } from "@mqb/core/plugin";
import type { Bound, PreparedInsert } from "../contract.ts";
import type { ValueSource } from "../statement/parse.ts";
import type { ValueTaker } from "./encoded-row.ts";
import { isTextThroughout, type RowMaker, type Rows, wholeBatch } from "./rows.ts";
import { TokenValues } from "./token-values.ts";

/** The values of an `insert_query`. */
export class TemplateRows implements RowMaker {
  private readonly insert: PreparedInsert;
  private readonly values: TokenValues;

  constructor(insert: PreparedInsert, sources: readonly ValueSource[]) {
    this.insert = insert;
    this.values = new TokenValues(sources, insert);
  }

  make(batch: MessageBatch): Rows {
    if (this.insert.executeWhile) return this.streamed(batch);
    const writer = this.insert.writer?.();
    if (!writer) return this.asRows(batch);
    const isText = isTextThroughout(batch);
    try {
      for (let i = 0; i < batch.length; i++) this.values.write(batch, i, isText, writer);
    } catch {
      // There it fails by itself.
      return this.asRows(batch);
    }
    return wholeBatch(
      batch,
      (signal) => writer.execute(signal),
      () => this.asRows(batch),
    );
  }

  private streamed(batch: MessageBatch): Rows {
    const isText = isTextThroughout(batch);
    let index = 0;
    const next = (writer: ValueTaker): boolean => {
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
    const positions: number[] = [];
    const rows: Bound[][] = [];
    const failed = new Map<number, unknown>();
    const isText = isTextThroughout(batch);
    for (let i = 0; i < batch.length; i++) {
      try {
        rows.push(this.values.of(batch, i, isText));
        positions.push(i);
      } catch (error) {
        failed.set(i, error);
      }
    }
    return { groups: rows.length > 0 ? [{ insert: this.insert, positions, rows }] : [], failed };
  }
}

import { setImmediate } from "node:timers/promises";
import type { MessageBatch } from "@mqb/sdk";
import { copyLinesOf } from "../copy-pipe.ts";
import { ColumnRows, type ColumnSetup } from "./column-rows.ts";
import type { RowBuilder, Rows } from "./rows.ts";

const NOT_EARLY = new Error("the batch must be encoded when it is sent");

function notEarly(): never {
  throw NOT_EARLY;
}

/**
 * Encodes the queued batches of an ordered sink while the server writes an earlier one, one at a time and in short slices.
 * An early result has no visible effect: if any row would fail, cause a warning or need the catalog, it is discarded, and
 * `build` encodes the batch again. `setup.prepare` must do no I/O.
 */
export class EarlyRows implements RowBuilder {
  private readonly rows: ColumnRows;
  private readonly early: ColumnRows;
  private readonly results = new WeakMap<MessageBatch, Promise<Rows | undefined>>();
  private latest: Promise<unknown> = Promise.resolve();

  constructor(setup: ColumnSetup) {
    const warnings = { warn: notEarly, count: notEarly, report: notEarly, rounded: notEarly };
    this.rows = new ColumnRows(setup);
    this.early = new ColumnRows({ ...setup, warnings });
  }

  prepare(batch: MessageBatch): void {
    if (copyLinesOf(batch)) return;
    const pause = (failures: number): Promise<void> => (failures > 0 ? notEarly() : setImmediate());
    const result = this.latest
      .then(() => this.early.build(batch, notEarly, pause))
      .then((rows) => (rows.failed.size > 0 ? undefined : rows))
      .catch(() => undefined);
    this.latest = result.then(() => {});
    this.results.set(batch, result);
  }

  async build(batch: MessageBatch, verifySchema: () => Promise<void>): Promise<Rows> {
    const result = this.results.get(batch);
    this.results.delete(batch);
    return (await result) ?? (await this.rows.build(batch, verifySchema));
  }
}

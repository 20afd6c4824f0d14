import { type Publisher, wrapPublisher } from "@mqb/sdk";
import type { TableName } from "../options/table-name.ts";

/**
 * Calls `Dialect.reconcileSequences` for the tables of a sink, after its last write.
 *
 * A route waits only briefly for `close`, which is not enough for a database with many tables. So a drain reconciles
 * them in its final flush, and a load after its commit. `close` remains for a stop or a failure.
 */
export class SequenceReconciler {
  private readonly tables: () => readonly TableName[];
  private readonly reconcileTable: (table: TableName) => Promise<void> | undefined;
  private isReconciled = false;

  /** @param tables May list a table more than once. */
  constructor(tables: () => readonly TableName[], reconcileTable: (table: TableName) => Promise<void> | undefined) {
    this.tables = tables;
    this.reconcileTable = reconcileTable;
  }

  async reconcile(): Promise<void> {
    this.isReconciled = true;
    const distinct = new Map(this.tables().map((table) => [table.written, table]));
    for (const table of distinct.values()) await this.reconcileTable(table);
  }

  /** Returns a publisher that reconciles the sequences when it is flushed with no send pending. */
  afterFlush(inner: Publisher): Publisher {
    let pendingSends = 0;
    return wrapPublisher(inner, {
      send: (batch, signal) => {
        this.isReconciled = false;
        pendingSends++;
        return inner.send(batch, signal).finally(() => pendingSends--);
      },
      flush: async () => {
        const isIdle = pendingSends === 0;
        await inner.flush?.();
        if (isIdle) await this.reconcile();
      },
    });
  }

  async close(): Promise<void> {
    if (!this.isReconciled) await this.reconcile();
  }
}

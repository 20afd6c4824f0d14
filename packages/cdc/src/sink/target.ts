/**
 * An open SQL sink, as the mirror source of the same route sees it. Source tables are named as in `mqb.change.table`.
 * `beginCopy` and `commitCopy` are called only while no message is in flight. The other methods may overlap a send.
 */
export interface MirrorTarget {
  /**
   * Returns, with the reason, those of `sources` that need a new copy: the target table is missing, a change showed that
   * it has diverged, or a repair was requested. A table stays listed, also after a restart, until a copy is committed.
   */
  staleTables(sources: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Set by the source: its server and database, without credentials. It tells two mirrors into one table apart. */
  origin?: string | undefined;
  /** Set by the source. The sink calls it when it has marked a table as stale. */
  onStale?: (() => void) | undefined;
  /** Set by the source. Whether the copy of a table may already include the changes in flight, so that they prove no divergence. */
  mayBeReplayed?: ((source: string) => boolean) | undefined;
  /** Throws if the definition of the target table, or a missing privilege, is certain to stop a copy. Changes nothing. */
  checkCopy(source: string): Promise<void>;
  /**
   * Announces that all messages until `commitCopy` belong to a copy of this table: a truncate event if one is needed, and
   * then its rows. The description of the input is stable meanwhile. If a `switch` or filter sends the sink none of them,
   * it changes its table only if that holds an earlier copy. Another `beginCopy`, or closing the sink, discards the copy.
   * @param isFirst This mirror has never started a copy of the table.
   */
  beginCopy(source: string, isFirst: boolean): Promise<void>;
  /** Replaces the table's rows with the copy, atomically. */
  commitCopy(): Promise<void>;
  /** The source table has gained columns that are NULL in all rows. Adds them, or marks the table as stale. */
  addColumns(source: string): Promise<void>;
}

import type { ColumnDescription, MessageBatch } from "@mqb/core/plugin";

/** Read-only access to the tables of one database, for `mqb verify`. See `EndpointCommands.openTables`. */
export interface TableReader {
  /** Names the server for errors. Must not include credentials. */
  readonly target: string;
  /** The database in which unqualified names are found. */
  readonly database: string;
  /** Returns the names of the tables of `database`, without views. */
  list(signal: AbortSignal): Promise<readonly string[]>;
  /**
   * @param name `table` or `database.table`.
   * @returns `undefined` if there is no such table or view.
   */
  open(name: string, signal: AbortSignal): Promise<ReadableTable | undefined>;
  close(): Promise<void>;
}

export interface ReadableTable {
  /** Without the columns that mqb adds for its own purposes. */
  readonly columns: readonly ReadableColumn[];
  /** Empty unless the rows are unique in these columns. */
  readonly primaryKey: readonly string[];
  /** Passes all rows to `onRows` as JSON objects, and continues only when it resolves. Rejects if any row is missing. */
  scan(onRows: (rows: MessageBatch) => Promise<void>, signal: AbortSignal): Promise<void>;
}

/** A `string` column that was given a binary value holds those bytes, not their hex digits. */
export interface ReadableColumn extends ColumnDescription {
  /** The database computes its values, so a copy need not have it. */
  readonly generated?: boolean;
  /** The database pads strings with zero bytes. */
  readonly isPadded?: boolean;
  /** The IANA time zone in which the database has interpreted timestamps without an offset. Default: UTC. */
  readonly timeZone?: string | undefined;
}

import type { Bound, Encoder } from "./statements.ts";
import type { ColumnInfo } from "./table.ts";

/** A statement as SQL fragments and parameters: encoded column values, or strings whose type the server infers. */
export type Sql = readonly (
  | string
  | { readonly column: ColumnInfo; readonly value: Bound }
  | { readonly text: string }
)[];

/** Stands for the default of a column in a row of `TableTransaction.upsert`. */
export const DEFAULT_VALUE: unique symbol = Symbol("default");

/** The dialect-specific operations needed to apply change events to a table. */
export interface KeyedTable {
  readonly quote: (identifier: string) => string;
  encoder(column: ColumnInfo): Encoder;
  /** A condition that holds if the column has exactly this value, whatever its collation. */
  readonly identical: (column: ColumnInfo, value: Bound) => Sql;
  /** Restricts the condition of a DELETE to one row. */
  readonly firstRow: (condition: Sql) => Sql;
  /** Inspects an error thrown by `transaction`. */
  isUniqueViolation(error: unknown): boolean;
  /** Commits if `work` resolves, and rolls back otherwise. */
  transaction<T>(work: (transaction: TableTransaction) => Promise<T>, signal: AbortSignal): Promise<T>;
}

export interface TableTransaction {
  readonly query: (sql: Sql) => Promise<readonly (readonly unknown[])[]>;
  /** Runs a statement that returns no rows, and returns how many it has written. */
  readonly write: (sql: Sql) => Promise<number>;
  /**
   * Inserts or updates rows with distinct keys, in order. Only inserts if the table has no key. A column with `defaultSql`
   * that is optional in upserts may have `DEFAULT_VALUE`, which also replaces a stored value.
   */
  upsert(columns: readonly ColumnInfo[], rows: readonly (readonly Bound[])[]): Promise<void>;
}

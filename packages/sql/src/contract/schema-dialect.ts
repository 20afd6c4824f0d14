import type { ColumnType } from "@mqb/core/plugin";

/** The dialect-specific parts of creating and altering tables. */
export interface SchemaDialect {
  readonly quote: (identifier: string) => string;
  /** Appended to CREATE TABLE. */
  readonly tableOptions?: string;
  /** Puts `OWNER_MARK` into a CREATE TABLE statement: after its last column or constraint, or after its options. */
  readonly ownerMark: { readonly element?: string; readonly option?: string };
  /** Explains why the database would reject or shorten a table or column name. */
  nameProblem?(name: string): string | undefined;
  /** Returns the form in which column names are compared. Absent if they are case-sensitive. */
  foldName?(name: string): string;
  /** The column names that no table can have, in the form of `foldName`. */
  readonly systemColumns?: readonly string[];
  readonly maxColumns: number;
  /** Whether an error of CREATE TABLE or ALTER TABLE is caused by the names, number or total size of the columns. */
  rejectsColumns?(error: unknown): boolean;
  /**
   * Returns the type that stores every value of a neutral type.
   * @param native The source's own type, if it has the same dialect.
   * @param keyColumns The number of key columns if this is one of them, otherwise 0.
   */
  columnType(type: ColumnType, native: string | undefined, keyColumns: number): string;
  /** A decimal without a precision stores any number and compares as one, so inferred decimals get none. Default: `false`. */
  readonly hasUnboundedDecimal?: boolean;
  /**
   * Gives a column a wider type, and keeps its values. As text, a boolean is `true` or `false`, and an instant has its offset.
   * @param table The quoted name.
   * @param from The column's type so far, if it was inferred.
   */
  changeType(table: string, column: string, type: string, from?: ColumnType): Promise<void>;
  /**
   * Returns the statement that makes other writers of a table wait for this transaction, but not its readers. Absent if a
   * DELETE of all rows also removes those of the transactions that it has waited for.
   * @param table The quoted name.
   */
  lockForWriting?(table: string): string;
  /** Runs ALTER TABLE, and throws a `retryable` error if it waits longer for its lock. Absent if open queries do not block it. */
  alterWithin?(sql: string, seconds: number): Promise<void>;
}

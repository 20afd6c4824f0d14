import type { ColumnInfo } from "../contract/table.ts";

declare module "../contract/dialect.ts" {
  interface Dialect {
    /** Without it, `mqb verify` rejects the database. */
    readonly catalog?: Catalog;
  }
}

/** The queries with which `mqb verify` finds and compares the tables of a database. */
export interface Catalog {
  /** Each row has the schema, the table, and the reason why a mirror skips it, if there is one. */
  readonly tables: string;
  /** The default schema, and a value other than 0 if table names ignore case. */
  readonly nameSettings: string;
  /** The schema and name of each table of a publication, whose name is the parameter. */
  readonly publishedTables?: string;
  /** Lets two databases of this dialect compare rows without sending them. */
  readonly checksums?: Checksums;
}

/** Divides the rows of a table into numbered buckets by the values of its `key` columns. */
export interface Checksums {
  /**
   * Returns a query for the number, the row count and the checksum of each bucket that has rows. A checksum covers the
   * values as a scan reads them, and does not depend on the order of the rows.
   */
  query(table: ChecksumSource): string;
  /** Returns a condition that selects the rows of these buckets. */
  inBuckets(key: readonly ColumnInfo[], buckets: ReadonlySet<number>): string;
}

export interface ChecksumSource {
  /** The table, as a FROM clause names it. */
  readonly from: string;
  readonly columns: readonly ColumnInfo[];
  readonly key: readonly ColumnInfo[];
  /** Hexadecimal digits, which every hash includes. */
  readonly salt: string;
}

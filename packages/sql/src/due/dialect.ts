import { quoteIdentifier } from "../options/table-name.ts";

declare module "../contract/dialect.ts" {
  interface Dialect {
    /** Without it, the database cannot be the `store` of a step that keeps due rows. */
    readonly dueRows?: DueDialect;
  }
}

/** The SQL of a `DueTable` that differs between databases. */
export interface DueDialect {
  quote(name: string): string;
  /** Holds 255 characters, and compares them exactly. */
  readonly idType: string;
  /** Holds text of any length. */
  readonly textType: string;
  /** Follows the columns in CREATE TABLE. */
  readonly tableOptions: string;
  /** Follows a SELECT, and locks its row until the transaction ends. */
  readonly lockClause: string;
  /** A table expression that reads its one parameter, a JSON array of objects, as rows of `table`. Default: VALUES. */
  jsonRows?(table: string): string;
  /** Follows an INSERT, and makes it replace these columns of a row that has the same `id`. */
  upsertClause(columns: readonly string[]): string;
}

/** For a database whose transactions lock the whole file. */
export const STANDARD_DUE_DIALECT: DueDialect = {
  quote: quoteIdentifier,
  idType: "VARCHAR(255)",
  textType: "TEXT",
  tableOptions: "",
  lockClause: "",
  upsertClause: (columns) =>
    `ON CONFLICT (id) DO UPDATE SET ${columns.map((name) => `${name} = excluded.${name}`).join(", ")}`,
};

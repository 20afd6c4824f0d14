import type { Stored } from "./leaks.ts";
import type { Row, RowStore } from "./rows.ts";

/** A new database with the empty source table. Disposal drops it. */
export interface Source extends RowStore, AsyncDisposable {
  readonly uri: string;
  /** What a copy needs to continue where the last one ended. */
  readonly flags: readonly string[];
  readonly schema: string;
  read(): Promise<Row[]>;
}

/** A new database. Disposal drops it. */
export interface Target extends AsyncDisposable {
  readonly uri: string;
  /** A table that mqb has not created yet has no rows. */
  read(): Promise<Row[]>;
  /** Everything in the database, including mqb's own tables and the ids of documents. */
  dump(): Promise<Stored[]>;
}

import type { Slab } from "@mqb/core/plugin";
import type { ValueOptions } from "../options/value-format.ts";
import type { TableInfo } from "./table.ts";

export interface ScanSource extends ValueOptions {
  /** A table, or the text of a query. */
  readonly from: TableInfo | string;
  /** Run in a read-only transaction, so that the query cannot call a function that writes. */
  readonly readOnly?: boolean | undefined;
  /** Only for a table. See `scanClause`. */
  readonly order?: ScanOrder | undefined;
  /** Only for a table: a SQL condition that selects rows. */
  readonly where?: string | null | undefined;
}

export interface ScanOrder {
  /** The names of the columns that the rows are sorted by. */
  readonly columns: readonly string[];
  /** Read only this many rows at the end, of those whose first column is not NULL. */
  readonly last: number | undefined;
  /** With `last`: the rows whose first column is NULL count too, as the oldest. */
  readonly nullsFirst?: boolean;
  /** Read only the rows that have NULL in one of the columns, in any order. */
  readonly onlyNulls?: boolean;
}

export interface PreparedScan {
  readonly table: TableInfo;
  /** Passes the rows to `onPage` as JSON objects, and continues only when it resolves. */
  run(onPage: (page: RowPage) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Set if the rows can be read for the COPY pipe instead. */
  readonly piped?: PipedScan | undefined;
}

export interface PipedScan {
  /** Like `PreparedScan.run`. */
  run(onPage: (page: CopyPage) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Converts whole lines to the rows that `PreparedScan.run` passes, and leaves `lines` unchanged. */
  convert(lines: Buffer): RowPage;
}

/** A column of the COPY pipe. Columns with equal `type` read each other's text without changing a value. */
export interface CopyColumn {
  readonly name: string;
  readonly type: string;
}

/** Adjacent rows in the text format of PostgreSQL's COPY. A line feed follows each. */
export interface CopyPage extends Slab {
  readonly columns: readonly CopyColumn[];
}

export interface RowPage extends Slab {
  /** The columns that hold the JSON value `null` rather than SQL NULL, by row index. */
  readonly jsonNulls?: ReadonlyMap<number, readonly string[]>;
  /** The columns whose value a sink cannot identify as bytes or text from the declared type, by row index. */
  readonly ambiguous?: ReadonlyMap<number, readonly string[]>;
}

import type { TableName } from "../options/table-name.ts";
import type { ValueOptions } from "../options/value-format.ts";
import type { ColumnInfo, TableInfo } from "./table.ts";

/** The roles of the columns of an outbox. Each is an element of `table.columns`. */
export interface OutboxLayout {
  readonly table: TableInfo;
  /** The primary key. */
  readonly key: readonly ColumnInfo[];
  /** The column of `outbox_order`, followed by those that order its equal values. */
  readonly order: readonly [ColumnInfo, ...ColumnInfo[]];
  readonly payload: ColumnInfo | undefined;
  /** All columns except `payload`. */
  readonly fields: readonly ColumnInfo[];
}

export interface OutboxSource extends OutboxLayout, ValueOptions {
  readonly name: TableName;
  /** Create nothing. `remove` is not called. */
  readonly readOnly: boolean;
}

/** The statements of an outbox. On a server, neither may block an insert or wait for an uncommitted one. */
export interface SqlOutbox<Row extends OutboxRow = OutboxRow> {
  /** Whether rows have a `generation`. */
  readonly hasGenerations: boolean;
  /**
   * Returns the first committed rows in this direction of the order, from one snapshot.
   * @param known The keys of rows to omit. They count toward `limit`.
   */
  read(
    limit: number,
    direction: "ASC" | "DESC",
    known: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<readonly Row[]>;
  /** Atomically deletes those of the rows that have not changed since they were read, and returns their number. */
  remove(rows: readonly Row[]): Promise<number>;
}

export interface OutboxRow {
  /** The primary key, in a form that is unique and can appear in an error. */
  readonly key: string;
  /** Distinguishes the row from a deleted one with the same key and values. */
  readonly generation?: string;
  /** The `fields` as a JSON object, with the values that a scan returns. */
  readonly json: Buffer;
  /** See `RowPage.jsonNulls`. */
  readonly jsonNulls?: readonly string[] | undefined;
  /** Empty for NULL, and `undefined` if the table has no such column. */
  readonly payload: Uint8Array | undefined;
}

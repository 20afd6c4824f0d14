import type { FieldKind } from "@mqb/json";
import type { TableName } from "../options/table-name.ts";
import type { Coercion, ColumnInfo } from "./table.ts";

/** A statement as SQL fragments and parameter indices. */
export type StatementPieces = readonly (string | number)[];

export type InsertPlan =
  | {
      readonly kind: "template";
      /** The number of parameters per row. */
      readonly values: number;
      /** The whole statement for one row. */
      readonly whole: StatementPieces;
      /**
       * For a multi-row insert: the text before the VALUES tuple, the tuple with its parentheses, and the text after
       * it.
       */
      readonly repeated?: { readonly head: string; readonly row: StatementPieces; readonly tail: string };
      /** The quoted table name, if the statement only inserts bytes into the column `payload`. */
      readonly payloadsInto?: string;
      /** The statement is an insert that ignores conflicts, so each row that it does not write is a duplicate. */
      readonly skipsDuplicates?: boolean;
      /** The target of a COPY that replaces the statement. */
      readonly copy?: { readonly table: TableName; readonly columns: readonly string[] };
    }
  | {
      readonly kind: "columns";
      /** The quoted name. */
      readonly table: string;
      readonly columns: readonly ColumnInfo[];
      readonly optional?: OptionalColumns | undefined;
      /** The columns of a unique index, for an upsert. */
      readonly key: readonly string[];
      /** Instead of an upsert, omit a row that conflicts in `key` or, without one, in any unique index. */
      readonly skipsDuplicates?: boolean;
      readonly copy: boolean;
    };

/**
 * The last columns of a plan, which a row may lack. Such a row is written as by a statement without the column: a new
 * row gets the default, and a stored row keeps its value. The statement serves one batch. It may reject rows that are
 * valid, because the caller then writes each without the columns that it lacks.
 */
export interface OptionalColumns {
  readonly count: number;
  /** The table, to look up its current defaults. */
  readonly table: TableName;
}

/** A value as the driver binds it. */
export type Bound = unknown;

/** Converts the JSON value in `bytes[start .. end)` to a parameter. Throws a `permanent` error if it does not fit. */
export type Encoder = (kind: Kind, bytes: Buffer, start: number, end: number) => Bound;
export type Kind = (typeof FieldKind)[keyof typeof FieldKind];

/** The number of rows that a statement with `skipsDuplicates` did not write. Any other statement returns nothing. */
// biome-ignore lint/suspicious/noConfusingVoidType: an implementation without a count returns `Promise<void>`
export type Duplicates = number | void;

/** Writes rows in two ways: `bulk` from the bytes of the payloads, and `execute` from encoded values. */
export interface PreparedInsert {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  /** By parameter index. */
  readonly encoders: readonly Encoder[];
  /**
   * Parameter 0 precedes those of the columns. It is a string with a digit for each optional column: 1 if the row lacks
   * the column, and otherwise 0.
   */
  readonly takesFlags?: boolean;
  /** By index in the plan's columns, what is bound for a column that a row lacks. Default: null. */
  readonly absentValues?: readonly Bound[];
  /** How the type of each parameter changes its value, if the server reports the types. */
  readonly coercions?: readonly (Coercion | undefined)[];
  /** Encodes a plain string, such as metadata. Throws like an encoder. */
  text(value: number, text: string): Bound;
  /** Encodes a whole payload. Throws like an encoder. */
  bytes(value: number, bytes: Uint8Array): Bound;
  /** Starts a write that needs no value per field. If it is rejected, the caller writes the rows again with `execute`. */
  bulk?(): BulkWriter;
  /** Writes the rows in order and atomically. Does not retain the arrays. */
  execute(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<Duplicates>;
}

/** Receives the values of each row in order. Does not retain its arguments. */
export interface ValueWriter {
  /** Adds a value that is not null. */
  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void;
  /** Adds an encoded value or null. */
  bound(value: number, bound: Bound): void;
}

export type BeforeCommit = () => Promise<void>;

/** Collects the rows of one atomic write. `execute` throws any error of an encoder. */
export interface BulkWriter extends ValueWriter {
  /**
   * Adds a whole row as a JSON object that has the plan's columns under exactly their names. A writer receives either
   * records or values, never both. Absent if the server cannot parse records, or parses values faster.
   */
  record?(bytes: Buffer, start: number, end: number): void;
  /**
   * Writes the rows atomically. Called once.
   * @param beforeCommit Only for an upsert into a table that `takesConcurrentUpserts`. Called when the rows are written.
   * The commit waits for its result, and a rejection rolls the rows back.
   */
  execute(signal: AbortSignal, beforeCommit?: BeforeCommit): Promise<Duplicates>;
}

export interface PreparedLookup {
  /** Changes when a migration changes the types that the statement was prepared with. */
  readonly signature?: string;
  readonly encoders: readonly Encoder[];
  text(value: number, text: string): Bound;
  /** See `PreparedInsert.coercions`. */
  readonly coercions?: readonly (Coercion | undefined)[];
  /** Runs the query for each parameter row, in order. Returns its first result as a JSON object, or `undefined`. */
  execute(rows: readonly (readonly Bound[])[], signal: AbortSignal): Promise<readonly (Buffer | undefined)[]>;
}

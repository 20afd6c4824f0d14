import type { Slab } from "@mqb/core/plugin";
import type { PassStart } from "@mqb/sdk/tables";
import type { TableName } from "../options/table-name.ts";
import type { ValueOptions } from "../options/value-format.ts";
import type { RowPage } from "./scan.ts";

export interface PageSource extends ValueOptions {
  readonly table: TableName;
  readonly cursor: string;
  /** Columns that order the rows with equal cursor values. */
  readonly tieBreakers?: readonly string[];
  /** A SQL condition that selects rows. See `andWhere`. */
  readonly where?: string | null | undefined;
}

export interface PreparedPages {
  /** Whether positions are integers or strings. */
  readonly kind: "int" | "str";
  /** The cursor's columns as the database names them. With several, a position is a JSON array of strings. */
  readonly columns?: readonly string[];
  /**
   * Returns at most `limit` rows as JSON objects.
   * @param after A position that includes the values of the tie-breakers.
   * @param upTo The greatest cursor value to return.
   * @param start The lower bound of the cursor value, for a read without `after`.
   */
  read(
    after: string | undefined,
    limit: number,
    signal: AbortSignal,
    upTo?: string,
    start?: PassStart,
  ): Promise<RowPage>;
  /** Recycles the memory of a page that is no longer referenced. */
  recycle?(slab: Slab): void;
  /** Counts the rows whose cursor value is greater than `after`, up to `limit`. */
  count(after: string | undefined, limit: number, signal: AbortSignal): Promise<number>;
  /** Returns the greatest cursor value, or `undefined` for an empty table. */
  last(signal: AbortSignal): Promise<string | undefined>;
  /** Absent if only one transaction writes at a time, so that rows are committed in order. */
  prepareFences?(signal: AbortSignal): Promise<Fences>;
}

/** Detects the transactions that may still commit rows among those that are already visible. */
export interface Fences {
  /** Why some open transactions are invisible on this server. */
  readonly limitation?: string | undefined;
  /** Why, according to the catalog, a new row can get a smaller value at any later time. */
  readonly disorder?: string | undefined;
  /** Call it after reading `upTo`. The rows before `from` are not of interest. */
  create(range: { readonly from: string | undefined; readonly upTo: string }, signal: AbortSignal): Promise<Fence>;
}

/** Returns `undefined` once no open transaction can commit a row in the fence's range. */
export type Fence = (signal: AbortSignal) => Promise<Blocker | undefined>;

export interface Blocker {
  /** Names the transaction for a user, such as `an open transaction (pid 12)`. It changes only if the fence progresses. */
  readonly description: string;
  /** `writer`: it has written to the table. `possible`: it could do so. `time`: the fence passes by itself. */
  readonly kind: "writer" | "possible" | "time";
}

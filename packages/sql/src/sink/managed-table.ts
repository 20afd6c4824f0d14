import type { TableDescription } from "@mqb/sdk/tables";
import type { SqlDatabase } from "../contract/database.ts";

/**
 * A table that a `SinkController` keeps equal to a table of the source. The sink rounds no value in it, changes no type
 * because of a value, and leaves triggers and foreign keys to the controller.
 */
export interface ManagedTable {
  /** The table has never existed, so the sink may create it from the first messages. */
  readonly isNew: boolean;
  /** mqb created the table, and may alter it. */
  readonly isOwned: boolean;
  /** The rows are those of one source table. */
  readonly isExclusive: boolean;
  /** The columns follow the source's description, and are not inferred from messages. */
  readonly isDescribed: boolean;
  /** The columns that identify a row, if `isDescribed`. */
  readonly key: readonly string[] | undefined;
  /** The configuration asks to omit the fields that have no column. */
  readonly omitsFields: boolean;
  /** Called if `isDescribed` and a message has a field without a column. */
  addColumns(database: SqlDatabase, description: TableDescription): Promise<void>;
  /** Whether the table must be in exactly the state that this change of the source found. */
  isInStep(source: string | undefined, position: string | undefined): boolean;
  /** Reports evidence that the table differs from its source. */
  markStale(reason: string): void;
}

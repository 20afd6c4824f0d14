import type { ColumnType } from "@mqb/core/plugin";
import type { NameRules } from "../options/table-name.ts";

/**
 * What distinguishes a database, as far as it is known without a connection. Shared code decides by these members and never
 * by the name. An absent member means standard SQL, or that the database lacks the feature. The modules that have hooks
 * of their own, such as `foreign-keys.ts`, add them to this interface.
 */
export interface Dialect extends NameRules {
  /** For messages, and the `system` of its native types. */
  readonly name: string;
  /** The port of a server. Without it, a URL names a file. */
  readonly defaultPort?: number | undefined;
  /** The endpoint that reads several tables from one snapshot. It takes the place of the option `tables`. */
  readonly snapshotEndpoint?: string;
  /** `snapshotEndpoint` has the option `value_format`. Otherwise its values always have the standard forms. */
  readonly formatsSnapshots?: boolean;

  /** Supports `bulk_copy` and `SqlDatabase.copyLines`. */
  readonly hasCopy?: boolean;
  /** Supports `select_query`. */
  readonly hasCustomClaims?: boolean;
  /** Its readers support `timestamps` and `value_format`. */
  readonly formatsValues?: boolean;
  /** `SqlConnection.actAsReplica` also suspends triggers. */
  readonly suspendsTriggers?: boolean;
  /** ALTER TABLE takes several actions, and applies them atomically. Default: one statement for each. */
  readonly combinesAlterations?: boolean;
  /** An UPDATE reads another table with JOIN. Default: with FROM. */
  readonly updatesWithJoin?: boolean;
  /** The statement that drops a temporary table within a transaction. Default: `DROP TABLE`. */
  readonly dropTemporary?: string;

  /** A column stores any value, whatever its declared type. */
  readonly ignoresTypes?: boolean;
  /** An array has typed elements. Default: it is stored as JSON. */
  readonly hasArrays?: boolean;
  /** The digits of the column for a decimal without a precision. A longer value needs a text column. Default: unlimited. */
  readonly decimalLimit?: { readonly integerDigits: number; readonly scale: number };
  /** The first and last timestamp of a date or timestamp column, for `invalid_dates`. Default: unlimited. */
  dateRange?(type: ColumnType): readonly [min: string, max: string];

  readonly rejections?: Rejections;
  /** With a search path: selects the name and the schema of each table that a name without a schema refers to. */
  readonly visibleTables?: string;
}

/** Recognizes why the database rejected a row, in order to name a remedy or to blame a migration. `text` describes the error. */
export interface Rejections {
  /** Matches a unique violation. */
  readonly duplicate: RegExp;
  /** Captures the name of a required column that a statement may have omitted. */
  readonly missingValue: RegExp;
  violatesNotNull(text: string, column: string): boolean;
  /** Whether the default of a column failed, and not a value of the row. */
  isFailedDefault?(error: unknown): boolean;
  /** The options that may prevent this error. Default: none, because the database stores all such values. */
  conversions?(text: string): readonly ("invalid_dates" | "invalid_times" | "nul_characters")[];
}

/** The contract between the operation `verify` and the optional package `@mqb/verify`. */
import type { FindService } from "@mqb/core/plugin";
import type { Logger } from "@mqb/sdk";
import type { TableReader } from "@mqb/sdk/commands";

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly verify: (options: VerifyOptions) => Promise<TableReport[]>;
  }
}

export interface RowDifference {
  /** `missing`: only in the source. `extra`: only in the target. */
  readonly kind: "missing" | "extra" | "changed";
  /** A JSON object of the key columns, or of all columns if there is no key. Long values are shown as hashes. */
  readonly key: string;
  /** The columns that differ in a changed row. */
  readonly columns: string[];
}

export interface TableComparison {
  readonly sourceRows: number;
  readonly targetRows: number;
  readonly missing: number;
  readonly extra: number;
  readonly changed: number;
  /** The target lacks these columns. Rows are compared as if they were NULL there. */
  readonly missingColumns: string[];
  /** The target lacks these generated columns. They hold no data of their own, so they are no difference. */
  readonly missingGeneratedColumns: string[];
  readonly examples: RowDifference[];
}

export interface VerifyOptions {
  /** The options of an `sqlx` or CDC endpoint. Only `table`, `schema`, the conversions and the connection settings are used. */
  readonly source: Readonly<Record<string, unknown>>;
  readonly target: Readonly<Record<string, unknown>>;
  readonly service: FindService;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly assertWritable?: ((path: string) => void) | undefined;
  /** The number of differing rows to list per table. */
  readonly maxExamples: number;
  /** Patterns as in the `tables` option of a CDC endpoint. */
  readonly tables: readonly string[] | undefined;
  /** Ask the mirror of each differing table to copy it again. */
  readonly repair?: boolean | undefined;
  /** Connects to a side whose connector has `openTables`. Returns `undefined` for any other. */
  readonly openReader?: ((path: "source" | "target") => Promise<TableReader> | undefined) | undefined;
}

export interface TableReport extends TableComparison {
  readonly source: string;
  readonly target: string;
  readonly targetExists: boolean;
  readonly equal: boolean;
  /** Why a mirror skips the table. */
  readonly skipReason: string | undefined;
  /** Set for a differing table if a repair was asked for. */
  readonly repair?: "requested" | "no_mirror";
}

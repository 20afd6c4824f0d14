/** The contract between the operations `verify` and `switchover` and the optional package `@mqb/verify`. */
import type { FindService } from "@mqb/core/plugin";
import type { CheckpointContext, Logger } from "@mqb/sdk";
import type { TableReader } from "@mqb/sdk/commands";

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly verify: (options: VerifyOptions) => Promise<TableReport[]>;
    readonly switchover: (options: SwitchoverOptions) => Promise<SwitchoverReport>;
  }
}

export interface DatabasePair {
  /** The options of an `sqlx` or CDC endpoint. Only `table`, `schema`, the conversions and the connection settings are used. */
  readonly source: Readonly<Record<string, unknown>>;
  readonly target: Readonly<Record<string, unknown>>;
  readonly service: FindService;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly assertWritable?: ((path: string) => void) | undefined;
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

export interface VerifyOptions extends DatabasePair {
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

export interface SwitchoverOptions extends CheckpointContext, Pick<DatabasePair, "source" | "target" | "signal"> {
  /** How long the source must be unchanged before the mirror is caught up. */
  readonly quietMs: number;
  /** Report the parts of the schema that the target lacks as notes, instead of refusing. */
  readonly allowIncomplete?: boolean | undefined;
  /** Drains the mirror, as a route with the name `route`. */
  readonly catchUp: () => Promise<void>;
}

export interface SwitchoverReport {
  /** `resumed`: an earlier call has switched over, and this one only removed what was left of the mirror. */
  outcome: "switched" | "resumed" | "refused";
  /** The reasons for a refusal. */
  readonly problems: string[];
  /** After a refusal: SQL that adds the missing parts of the schema to the target. */
  readonly statements: string[];
  readonly tables: TableReport[];
  /** The number of foreign keys that were checked. */
  foreignKeys: number;
  readonly counters: { readonly name: string; readonly next: string }[];
  readonly removed: string[];
  /** What the mirror did not carry. */
  readonly notes: string[];
}

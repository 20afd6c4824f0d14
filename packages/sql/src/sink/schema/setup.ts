import type { OpenContext } from "@mqb/sdk";
import type { ChangeMode, ColumnType, InferredType } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../../options/config.ts";
import type { SqlDatabase } from "../../contract/database.ts";
import type { Dialect } from "../../contract/dialect.ts";
import type { TableName } from "../../options/table-name.ts";
import type { ManagedTable } from "../managed-table.ts";

/** What a sink has learned about its table. It survives reconnects. */
export interface SchemaState {
  /** Decided once, so that a table or column that is dropped later is an environment fault. */
  writes?: "columns" | "payload";
  /** This route created the table, possibly in an earlier run. */
  isCreated?: boolean;
  /** The types in the prefix of the input. A field that is missing from the first batch gets its column later. */
  prefix?: ReadonlyMap<string, InferredType>;
  /** The current types of the inferred columns, by field. */
  readonly inferred: Map<string, ColumnType>;
  /** The described fields that need a text column. See `overflowingColumns`. */
  textFields?: Set<string>;
}

export interface SchemaSetup {
  readonly config: SqlxConfig;
  readonly context: Pick<OpenContext, "tables" | "drain" | "log" | "routeInput" | "session">;
  /** See `isOneTimeCopy`. */
  readonly isOneTime?: boolean;
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly table: TableName;
  readonly target: string;
  readonly mode: ChangeMode;
  readonly schemaState: SchemaState;
  /** The pool, if `database` is a reserved connection. */
  readonly pool?: SqlDatabase | undefined;
  /** Set if the sink has a controller. */
  readonly managed?: ManagedTable | undefined;
}

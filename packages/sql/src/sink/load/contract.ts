import type { MessageBatch, Outcome } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import type { SqlConnection } from "../../contract/database.ts";
import type { TableInfo } from "../../contract/table.ts";
import type { TableName } from "../../options/table-name.ts";

export interface LoadOptions {
  /** `replace` removes the rows that the table had. `append`, which only the copies of a change source use, keeps them. */
  readonly mode: "replace" | "append";
  /**
   * Gives the table this definition, whether it is missing or has other columns or another key. Indexes, grants and
   * views on an existing table survive, or `commit` throws and names the object.
   */
  readonly definition?: TableDescription | undefined;
  /** A reserved connection without an open transaction, which the caller closes. Default: the load opens its own. */
  readonly connection?: SqlConnection | undefined;
  /** Write without firing triggers or checking foreign keys. See `SqlConnection.actAsReplica`. */
  readonly asReplica?: boolean | undefined;
  /**
   * Runs first in each transaction that locks or changes the table, and may run several times. It throws to prevent the
   * change. A load with a guard is a mirror's copy: it writes columns, and its rows have distinct keys.
   */
  readonly guard?: ((connection: SqlConnection) => Promise<void>) | undefined;
  /** Runs last in the transaction that makes the rows visible, or right after it if that needs DDL on MySQL. */
  readonly beforeCommit?: ((connection: SqlConnection) => Promise<void>) | undefined;
}

/**
 * Rows that become visible together. Until `commit` resolves, readers see the table as it was. Calls never overlap, and
 * nothing is locked before the first of them.
 */
export interface TableLoad {
  /** Writes rows as `Publisher.send` does, and reads no change event from their metadata. The load survives a rejected row. */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
  /** @throws If the table is unchanged, or the outcome is unknown. */
  commit(signal: AbortSignal): Promise<void>;
  /** Discards the rows unless they are committed, and releases the connection. Idempotent, and never rejects. */
  close(): Promise<void>;
}

/** How a driver carries out a load. */
export interface LoadPlan {
  /** The table itself or a staging table. If it is missing, the first rows create it. */
  readonly into: TableName;
  /** COPY has the same effect as INSERT. */
  readonly canCopy?: boolean;
  /** Makes the rows visible. */
  commit(): Promise<void>;
}

/** How a table differs from `LoadOptions.definition`. */
export interface TableChanges {
  readonly table: TableInfo;
  readonly added: readonly string[];
  readonly dropped: readonly string[];
  readonly retyped: readonly string[];
  /** The new primary key if it changes. Empty if there is none. */
  readonly key: readonly string[] | undefined;
}

/** A foreign key, with quoted names. */
export interface ForeignKey {
  readonly name: string;
  readonly child: string;
  readonly parent: string;
  readonly columns: readonly (readonly [child: string, parent: string])[];
}

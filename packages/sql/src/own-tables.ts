import type { Clock } from "@mqb/core/plugin";
import type { CheckpointStorage } from "@mqb/sdk";
import type { TableStore } from "./state/table-store.ts";

/** The purpose of a state table. */
export type TablePurpose = "positions" | "dedup" | "aggregate" | "entries";

/**
 * Implements the state tables for a dialect without ON CONFLICT or RETURNING. Stores use the database's pool, and
 * closing a store closes the database.
 */
export interface OwnTables {
  /** Source positions. The first write creates the table. */
  positions(table: string): CheckpointStorage;
  store(kept: TablePurpose, table: string, clock: Clock): TableStore;
}

import type { Clock, StateStore } from "@mqb/core/plugin";
import type { CheckpointStorage } from "@mqb/sdk/unstable";

/** The purpose of a state table. */
export type TablePurpose = "positions" | "dedup" | "aggregate" | "entries";

/**
 * Implements the state tables for a dialect without ON CONFLICT or RETURNING. Stores use the database's pool, and
 * closing a store closes the database.
 */
export interface StateTables {
  /** Source positions. The first write creates the table. */
  positions(table: string, onCreate?: () => void): CheckpointStorage;
  store(purpose: TablePurpose, table: string, clock: Clock): SqlStateStore;
}

/** A state store in a table that `create` creates if necessary. */
export interface SqlStateStore extends StateStore {
  create(): Promise<unknown>;
}

import type { CheckpointContext } from "@mqb/sdk";
import type { TableInfo } from "../contract.ts";
import type { SourceTable } from "../table-pattern.ts";

declare module "../contract.ts" {
  interface SqlDriver {
    /** Returns `undefined` unless `options` are those of this database's CDC endpoint, for a mirror. Does no I/O. */
    mirror?(options: unknown, context: ControlContext): MirrorControl | undefined;
  }
}

export interface ControlContext extends CheckpointContext {
  readonly signal: AbortSignal;
}

export interface WatchedTable extends SourceTable {
  readonly info: TableInfo;
}

export interface SourceActivity {
  /** The tables that have changed, as `schema.table`. */
  readonly changed: readonly string[];
  /** Describes each open or prepared transaction that has written to one of the tables. */
  readonly open: readonly string[];
}

/** The source's part of a switchover. Its methods connect on first use, and are called one at a time. */
export interface MirrorControl {
  /** The slot or cursor that owns the position. */
  readonly owner: string;
  /** Whether the mirror has been started, and still has its position. */
  exists(): Promise<boolean>;
  /** Starts to observe the tables, without blocking their writers. The result reports the activity since then. */
  watch(tables: readonly WatchedTable[]): Promise<() => Promise<SourceActivity>>;
  /**
   * Takes the mirror's lease until `close`, or until a route of this process with the same name opens. A mirror that is
   * running elsewhere becomes a standby.
   */
  takeOver(): Promise<void>;
  /** Describes the privileges that `remove` would lack. */
  missingPrivileges(): Promise<string[]>;
  /** Removes what is left of the mirror's position and its objects in the source, and names the objects. */
  remove(): Promise<string[]>;
  close(): Promise<void>;
}

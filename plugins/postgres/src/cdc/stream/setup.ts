import type { Logger } from "@mqb/core/plugin";
import type { ChangeFilter, IdHash, LatestWriter } from "@mqb/sql";
import type pg from "pg";
import type { UserTypes } from "../../user-types.ts";
import type { RelationMessage } from "../decode/relation.ts";
import type { KeepAliveSetup } from "./keep-alive.ts";

export interface StreamSetup extends KeepAliveSetup {
  readonly client: pg.Client;
  /** START_REPLICATION … */
  readonly command: string;
  readonly slot: string;
  readonly publication: string;
  /** Where it begins. */
  readonly position: bigint;
  /** Of a drain: where the log ended when it was opened. */
  readonly end: bigint | undefined;
  /** Knows those of the tables, as far as they were there when it was opened. */
  readonly types: UserTypes;
  /** Loads the column types of a table into `types` and returns its primary key columns. */
  readonly queryCatalog: (table: RelationMessage) => Promise<readonly string[]>;
  readonly idHash: IdHash;
  readonly sourceMetadata: boolean;
  readonly splitsKeyChange: boolean;
  readonly isMirror?: boolean;
  readonly skips?: ChangeFilter | undefined;
  readonly session: Map<string, unknown>;
  readonly checkpointer: LatestWriter<bigint> | undefined;
  /** The slot is dropped when the route ends with nothing left. */
  readonly isTemporary: boolean;
  readonly log: Logger;
  readonly release: () => Promise<void>;
}

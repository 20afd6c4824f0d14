import type { ChangeFilter, IdHash, LatestWriter } from "@mqb/cdc";
import type { Logger } from "@mqb/sdk";
import type pg from "pg";
import type { UserTypes } from "../../user-types.ts";
import type { RelationMessage } from "../decode/relation.ts";
import type { KeepAliveSetup } from "./keep-alive.ts";

export interface StreamSetup extends KeepAliveSetup {
  readonly client: pg.Client;
  /** The START_REPLICATION command. */
  readonly command: string;
  readonly slot: string;
  readonly publication: string;
  readonly position: bigint;
  /** For a drain: the end of the log when the stream was opened. */
  readonly end: bigint | undefined;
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
  /** Drop the slot when the route ends with no unacked change. */
  readonly isTemporary: boolean;
  readonly log: Logger;
  readonly release: () => Promise<void>;
}

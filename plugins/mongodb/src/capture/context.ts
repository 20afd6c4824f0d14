import type { ConnectorContext, SourcePartition } from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import type { Config } from "../config.ts";
import type { BsonValue } from "../to-json.ts";

export type Context = ConnectorContext<Config, MongoClient>;

/** What was determined when the source opened. */
export interface Opened {
  readonly start: string;
  /** The cluster time that a drain must reach. */
  readonly openedAt: bigint;
  readonly isView: boolean;
  /** The end of the first snapshot, with `last` or in a drain that ends at its backlog. */
  readonly greatestId: BsonValue | undefined;
  /** Set if a sink stores the positions of changes. The documents of a snapshot have none. */
  readonly partition: SourcePartition | undefined;
}

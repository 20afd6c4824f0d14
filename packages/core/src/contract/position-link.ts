import type { SourcePartition } from "../message/position.ts";

/** Connects the input of a route to the sinks that store its positions. See `OpenContext.acks.positionLink`. */
export interface PositionLink {
  /** Whether every middleware before those sinks keeps the positions. If not, the sinks must not skip any message. */
  readonly isIntact: boolean;
  /**
   * Whether a sink declares `storesPositions.requiredBy`. A source that cannot identify its messages must then fail.
   * Otherwise it sets `NO_POSITIONS` on its batches.
   */
  readonly isRequired: boolean;
  /** The paths of the steps with `storesPositions` that the positions reach. A source that finds it has none clears it. */
  steps?: ReadonlySet<string> | undefined;
  /**
   * The partition of an input that allows only one reader, set by `fencePredecessor`. Sinks also check its epoch when
   * they write messages that have no position.
   */
  leader: SourcePartition | undefined;
  /** Each open sink adds a function that takes a new epoch for a partition. `fencePredecessor` calls them. */
  readonly sinks: Set<(partition: SourcePartition) => Promise<void>>;
}

/**
 * Makes the sinks reject the writes of the previous reader. An input that allows only one reader calls it once it holds
 * its lease.
 * @throws The error of a sink that could not take a new epoch.
 */
export async function fencePredecessor(link: PositionLink, partition: SourcePartition): Promise<void> {
  link.leader = partition;
  for (const acquire of link.sinks) await acquire(partition);
}

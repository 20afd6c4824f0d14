/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly from: bigint;
  readonly to: bigint;
}

/**
 * One assignment of an ordered part of a stream to this process. A source creates a new object whenever it starts to read
 * the part, which makes a sink take a new epoch and reject the writes of earlier readers.
 */
export interface SourcePartition {
  /** Names the system, the object, the reader's group and the partition, such as `kafka:CLUSTER/GROUP/orders/0`. */
  readonly id: string;
  /** Differs once offsets may be reused, as in a recreated stream. A sink ignores what it stored for another value. */
  readonly incarnation?: string | undefined;
  /**
   * The id that the system gave the stream, such as a Kafka topic id. A sink that has stored another one treats the stream as
   * `replaced`. Unlike with `incarnation`, positions that were stored without one remain valid.
   */
  readonly streamId?: string | undefined;
  /** Several processes read it at the same time, so none of them excludes the others. */
  readonly isShared?: boolean | undefined;
  /** Its offsets are valid only for this object, as in a mirror's copy of a table, so a sink must not store them. */
  readonly isTransient?: boolean | undefined;
  /** The greatest `SourcePosition.time` among the messages that were read so far. */
  readonly latestTime?: number | undefined;
  /** The acked prefix, from the offset at which reading began. No message before its end may still have to be written. */
  readonly settled: OffsetRange | undefined;
  /**
   * Compares the present state of the source with what a sink has stored. Called after the sink has taken its epoch.
   * @returns `reset` if an operator has moved the position back, so that the messages must be written again, and `replaced`
   *   if the stream is another one than the sink has seen.
   */
  compare?(stored: StoredOffsets): Promise<"same" | "reset" | "replaced">;
}

/** What a sink has stored for a partition. Both ends are exclusive. */
export interface StoredOffsets {
  /** The end of the last `SourcePartition.settled` range. */
  readonly settledEnd: bigint | undefined;
  /** The end of all settled and written offsets. */
  readonly end: bigint;
}

/** Identifies a message every time that it is read. It is not metadata, so a sender cannot set it. */
export interface SourcePosition {
  /** The same object for all messages of one assignment. */
  readonly partition: SourcePartition;
  /** Unique within the partition, and ascending in the order of its acked prefix. */
  readonly offset: bigint;
  /** The offset of the preceding message, if it is known that no message can appear between the two. */
  readonly previous?: bigint | undefined;
  /** When the source stored the message, in Unix milliseconds. A later time at a known offset reveals that the offset was reused. */
  readonly time?: number | undefined;
  /** For a change event: the table, if the result depends on the order of its changes. */
  readonly table?: string | undefined;
  /** Set for each part of a split message except the first. `split` names the step, and the part that it divided. */
  readonly part?: { readonly split: string; readonly index: number } | undefined;
}

/** Returns `undefined` for a message that must be written whatever a sink has stored, such as a row of a `capture_all` snapshot. */
export type BatchPositions = (index: number) => SourcePosition | undefined;

/** The positions of a batch that no source has read, such as replayed dead letters. */
export const NO_POSITIONS: BatchPositions = () => undefined;

/** Connects the input of a route to the sinks that store its positions. See `AckContext.positionLink`. */
export interface PositionLink {
  /** Every middleware on the way to those sinks keeps the positions. Otherwise the sinks must not skip any message. */
  readonly isIntact: boolean;
  /** A sink has `requiredBy`. Otherwise a source that cannot identify its messages sets `NO_POSITIONS` instead of failing. */
  readonly isRequired: boolean;
  /** The partition of an input that allows one reader. Its epoch also guards the messages that have no position. */
  leader: SourcePartition | undefined;
  /** Each open sink adds a function that takes a new epoch. */
  readonly sinks: Set<(partition: SourcePartition) => Promise<void>>;
}

/** Called by an input that allows one reader, once it holds its lease: makes the sinks reject its predecessor's writes. */
export async function fencePredecessor(link: PositionLink, partition: SourcePartition): Promise<void> {
  link.leader = partition;
  for (const acquire of link.sinks) await acquire(partition);
}

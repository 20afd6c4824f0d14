/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly from: bigint;
  readonly to: bigint;
}

/**
 * One assignment of an ordered part of a stream, such as a Kafka partition, to this process. A source creates a new
 * object whenever it starts to read the part. A sink that sees a new object increments a counter in its database, the
 * epoch, so that the writes of an earlier reader are rejected.
 */
export interface SourcePartition {
  /** Names the system, the object, the reader's group and the partition, such as `kafka:CLUSTER/GROUP/orders/0`. */
  readonly id: string;
  /**
   * A value that changes whenever offsets may be reused, as when a stream is recreated. A sink ignores the positions
   * that it stored under another value. Default: offsets are never reused.
   */
  readonly incarnation?: string | undefined;
  /**
   * The id that the system gave the stream, such as a Kafka topic id. A sink that has stored another one treats the stream as
   * `replaced`. Unlike with `incarnation`, positions that were stored without one remain valid.
   */
  readonly streamId?: string | undefined;
  /** Whether several processes read it at the same time, so that none may fence the others. Default: `false`. */
  readonly isShared?: boolean | undefined;
  /**
   * Whether its offsets are valid only for this object, as in the initial copy of a table. A sink must not store such
   * offsets. Default: `false`.
   */
  readonly isTransient?: boolean | undefined;
  /** The greatest `SourcePosition.time` among the messages that were read so far. */
  readonly latestTime?: number | undefined;
  /**
   * The range of offsets that is acked without gaps, from the offset at which reading began, or `undefined` if there is
   * none yet. No message before its end may still have to be written.
   */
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
  /** The part of the stream from which the message was read. */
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
  /** Set by the store of a route's `retry`. Its positions have no meaning apart from this. */
  readonly ticket?: Ticket | undefined;
}

/** Returns `undefined` for a message that must be written whatever a sink has stored, such as a row of a `capture_all` snapshot. */
export type BatchPositions = (index: number) => SourcePosition | undefined;

/** The positions of a batch that no source has read, such as replayed dead letters. */
export const NO_POSITIONS: BatchPositions = () => undefined;

/** Lets a message wait in the store of its route's `retry`. The parts of a split message share its ticket. */
export interface Ticket {
  /** A batch keeps its tickets in a `memory` topic, but they mean nothing to the route that reads it there. */
  readonly route: string;
  /** `undefined` if the message is independent of all others. */
  readonly key: string | undefined;
  /** The attempts that it had used when it was stored. */
  readonly attempts: number;
  /** Since it was stored, other messages were delivered. Stored failures come due together, which is no sign of a broken target. */
  readonly wasPassed: boolean;
  /** It was stored after a failure like HTTP 504 while other messages succeeded, so the next one counts as an attempt too. */
  readonly overloadsAlone: boolean;
  /** It, or an earlier message of its key, is postponed. It is then stored whatever the route does, so it must not start. */
  readonly isBehind: boolean;
  /** Marks the message to be stored at its commit, and delivered again after the delay. */
  postpone(delayMs: number, error: unknown, attempts: number): void;
}

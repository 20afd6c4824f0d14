/**
 * An output or output middleware whose time grows with each message, such as one that makes a request per message. The route
 * then acknowledges finished work about once a second instead of once per batch. See `OpenContext.slowStep`.
 *
 * @example
 * const skipped = failed(errors.NOT_ATTEMPTED({ target }));
 * const slice = step.begin();
 * const outcomes = [];
 * for (const message of batch) {
 *   outcomes.push(slice.isOver(outcomes.length) ? skipped : await request(message));
 * }
 * slice.end();
 */
export interface SlowStep {
  /** Call it when the step starts to work on a batch. */
  begin(): Slice;
}

/** The time that a slow step spends on one batch. */
export interface Slice {
  /**
   * Returns whether the step should start no further message, because a second has passed or the route is stopping.
   * Call it before each message. Once it is `true`, fail the remaining messages with `errors.NOT_ATTEMPTED`, and the
   * route sends them again.
   *
   * It is always `false` if sending them again would repeat the work of an earlier step. The route then sends smaller
   * batches instead.
   * @param started The number of messages of this batch that the step has started.
   */
  isOver(started: number): boolean;
  /** Aborts when a stop ends the slice, for a step that waits between messages. */
  readonly stopping: AbortSignal | undefined;
  /**
   * Call it once, when the step's own work is done. A middleware calls it before it sends to the publisher that it
   * wraps.
   * @param reservedMs The milliseconds that later messages must wait because of the started ones. Default: 0. A rate
   *   limiter sets it, because it passes its first message at once and would otherwise be measured as a fast step.
   */
  end(reservedMs?: number): void;
}

const UNLIMITED_SLICE: Slice = { isOver: () => false, stopping: undefined, end() {} };

/** The slow step of a component that does not carry the messages of a route. */
export const UNPACED: SlowStep = { begin: () => UNLIMITED_SLICE };

/**
 * Lets a source tell the route that another reader may get its messages, as in a rebalance of a consumer group. See
 * `OpenContext.acks.ownership`.
 *
 * `release` and `lose` apply to all uncommitted deliveries, and to those that reach the route before `resume`. The
 * route commits each of them, with a nack for every unfinished message.
 */
export interface Ownership {
  /**
   * Call it before an orderly handover, and then wait for the commits. The route starts no new work or retry, and
   * publishes the messages that are finished.
   */
  release(): void;
  /**
   * Call it if another reader may already have the messages. The route writes nothing more, and aborts the sends in
   * flight.
   */
  lose(): void;
  /** Call it when the source has its new assignment. Later deliveries are processed normally. */
  resume(): void;
  /**
   * For an input middleware that holds messages. Returns the signals of those that it has just received.
   * - `released` aborts when they must no longer be retried, because the source waits for their commit.
   * - `lost` aborts when they must be nacked, because another reader may have them.
   */
  signals?(): { readonly released: AbortSignal; readonly lost: AbortSignal };
}

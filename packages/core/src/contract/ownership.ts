/**
 * Lets a source tell the route that another reader may get its messages, as in a rebalance of a consumer group. Each call
 * concerns all deliveries that are not committed, and those that reach the route before `resume`. The route commits each of
 * them, with a nack for every unfinished message.
 */
export interface Ownership {
  /** An orderly handover: the route starts no new work or retry, and publishes what is finished. Wait for the commits. */
  release(): void;
  /** Another reader may have the messages already: the route writes nothing more, and aborts the sends in flight. */
  lose(): void;
  /** Later deliveries are processed normally. */
  resume(): void;
  /**
   * For an input middleware that holds messages. Returns the signals of those that it has just received.
   * - `released` aborts when they must no longer be retried, because the source waits for their commit.
   * - `lost` aborts when they must be nacked, because another reader may have them.
   */
  signals?(): { readonly released: AbortSignal; readonly lost: AbortSignal };
}

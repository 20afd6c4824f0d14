/**
 * Connects the endpoints of a route whose sink declares `OutputCapabilities.load`. The route commits the load once the
 * whole input has been written, and only then acknowledges the source. It never reconnects, and discards the load after
 * a nack, a stop or a failure.
 */
export interface LoadLink {
  /** For the sink, which calls it in `open`: `commit` makes the messages visible. Closing the sink discards them. */
  onCommit(commit: (signal: AbortSignal) => Promise<void>): void;
  /**
   * For a source with a cumulative position, which calls it in `open`: it stores no position until `store` is called. The
   * route can then commit each delivery at once instead of retaining it.
   */
  deferPosition(store: () => Promise<void>): void;
  /** The route retains deliveries until the load is committed, so the source must not wait for an ack. */
  readonly holdsAcks: boolean;
}

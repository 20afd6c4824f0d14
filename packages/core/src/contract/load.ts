/**
 * Connects a sink that declares `OutputCapabilities.load` to its route. The route commits the load once the whole input has
 * been written. It never reconnects, and discards the load after a nack, a stop or a failure.
 */
export interface LoadLink {
  /** For the sink, which calls it in `open`: `commit` makes the messages visible. Closing the sink discards them. */
  onCommit(commit: (signal: AbortSignal) => Promise<void>): void;
}

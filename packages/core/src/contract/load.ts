/**
 * Connects a sink that declares `OutputCapabilities.load` to its route, as `OpenContext.acks.load`. The route commits
 * the load once the whole input has been written. Such a route never reconnects, and discards the load after a nack, a
 * stop or a failure.
 */
export interface LoadLink {
  /**
   * Registers the function that makes the written messages visible; call it in `open`. If `commit` rejects, the route
   * fails. A sink that is closed before `commit` must discard the messages.
   */
  onCommit(commit: (signal: AbortSignal) => Promise<void>): void;
}

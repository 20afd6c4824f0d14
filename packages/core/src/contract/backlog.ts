/** The data in a source that the route has not acknowledged. A source omits the members that it cannot know. */
export interface SourceBacklog {
  /** Messages that are waiting or unacknowledged. It may be an estimate, or a lower bound if counting is expensive. */
  readonly messages?: number | undefined;
  /** The bytes of a file or a change log after the acknowledged position. */
  readonly bytes?: number | undefined;
  /** The bytes that the server cannot remove because of this reader, such as the WAL of a replication slot. */
  readonly retainedBytes?: number | undefined;
  /** For each partition of a log, by name: the first offset that is not acknowledged, and the offset after its last message. */
  readonly partitions?: ReadonlyMap<string, { readonly acked: bigint; readonly end: bigint }> | undefined;
}

/** Measures the backlog of a source without consuming it. See `EndpointDefinition.openBacklog`. */
export interface BacklogProbe {
  /**
   * Measures the backlog. Called when the route's lag is requested, at most once a second. Calls never overlap.
   * @param signal Aborts after 10 seconds, and when the route ends.
   * @returns `undefined` if the backlog is unknown. The route then reports the `pending` of its open consumer, if any.
   * @throws The error is logged at debug level. As after a timeout, the route closes the probe and later opens another
   *   one.
   */
  measure(signal: AbortSignal): Promise<SourceBacklog | undefined>;
  /**
   * Called when the route ends, after a failed measurement, and when the probe has been idle. An error is only logged.
   */
  close(): Promise<void>;
}

/** What a source holds that the route has not acknowledged. A source reports the members that it can know. */
export interface SourceBacklog {
  /** Messages that are waiting or unacknowledged. It may be an estimate, or a lower bound if counting is expensive. */
  readonly messages?: number | undefined;
  /** The bytes of a file or a change log after the acknowledged position. */
  readonly bytes?: number | undefined;
  /** The bytes that the server cannot remove because of this reader, such as the WAL of a replication slot. */
  readonly retainedBytes?: number | undefined;
}

/** Measures the backlog of a source without consuming it. See `EndpointDefinition.openBacklog`. */
export interface BacklogProbe {
  /**
   * Calls never overlap. After a rejection or a timeout, the route closes the probe and later opens another one.
   * @param signal Aborts at the deadline and when the route ends.
   * @returns `undefined` if the backlog is unknown. The route then reports the `pending` of its open consumer, if any.
   */
  measure(signal: AbortSignal): Promise<SourceBacklog | undefined>;
  close(): Promise<void>;
}

/**
 * Lets a sink accept a batch before it is durable. `send` resolves with the outcomes as soon as the sink has its own copy of
 * the messages, so the route releases their payloads and reads on. The source is acknowledged later.
 */
export interface DeferredAcks {
  /**
   * Called during `send`, before it resolves. No batch whose send settles from now on is acknowledged before `durable` has
   * resolved. If it rejects, the route abandons the batches that it holds and reconnects, so that they are redelivered; a
   * `config` or `permanent` error fails it. Passing the same promise again has no effect.
   */
  until(durable: Promise<void>): void;
  /**
   * Called in `open`. The route calls `complete` when it needs the acks: at the end of input, at a stop, and when the source's
   * prefetch or ack timeout would stall it. The sink then stores all that it has, and reports through the promises of `until`.
   * @returns Removes the listener.
   */
  onDemand(complete: () => void): () => void;
  /** For a source that cannot continue until its deliveries are committed, as between two phases. Calls those listeners. */
  demand(): void;
}

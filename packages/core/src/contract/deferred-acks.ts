/**
 * Lets a sink accept a batch before it is durable, as when it collects many batches in one file. `send` resolves as
 * soon as the sink has its own copy of the messages, so the route can release their payloads and continue to read. The
 * source is acknowledged later. See `OpenContext.acks.deferredAcks`.
 */
export interface DeferredAcks {
  /**
   * Delays acks until `durable` resolves. It applies to every batch whose `send` settles from now on, so call it during
   * `send`, before resolving. Passing the same promise again has no effect.
   *
   * If `durable` rejects, the route abandons the waiting batches and reconnects, so that they are redelivered. A
   * `config` or `permanent` error fails the route instead.
   */
  until(durable: Promise<void>): void;
  /**
   * Registers a listener; call it in `open`. The route calls `complete` when it needs the acks: at the end of input, at
   * a stop, and when the source's prefetch limit or ack timeout would stall it. The sink must then store everything
   * that it has collected, and settle the promises that it passed to `until`.
   * @returns A function that removes the listener.
   */
  onDemand(complete: () => void): () => void;
  /** Calls the listeners of `onDemand`. A source uses it when it cannot continue until its deliveries are committed. */
  demand(): void;
}

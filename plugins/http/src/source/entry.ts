import type { Disposition, Message } from "@mqb/core/plugin";

/** A received message and the means to respond to it. */
export interface Entry {
  readonly message: Message;
  /** Monotonic time in milliseconds at which the current wait began. */
  since: number;
  /** The request was rejected or its client has disconnected, so the message must not be delivered. */
  readonly isCanceled: boolean;
  /** The entry is part of a streamed body. Backpressure limits these, so they have no queue timeout. */
  readonly isStreamed: boolean;
  /** Called once, when the entry enters the buffer. */
  accepted(): void;
  /**
   * Responds according to the disposition; `undefined` is an ack. Returns a promise if the response is asynchronous.
   */
  settle(disposition: Disposition | undefined): Promise<void> | undefined;
  /** Called if `settle` fails: responds with 500 or closes the connection. Never throws. */
  abort(): void;
  /** Responds with an error without delivering the message. */
  reject(status: number, text: string): void;
}

/** The source that owns the entries. */
export interface Owner {
  /** Queues a completely received entry. */
  enqueue(entry: Entry): void;
  /** Frees the concurrency slot of a request. */
  finished(request: object): void;
  /** Rejects the entries that have waited too long. */
  expire(now: number): void;
}

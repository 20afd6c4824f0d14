import type { Disposition, Message } from "@mqb/sdk";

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
  /** Called instead of `settle` if the route will not commit the entry. */
  discarded(): void;
  /** Responds with an error without delivering the message. */
  reject(status: number, text: string): void;
}

/** Holds the entries until the route reads them. */
export interface EntryQueue {
  /** Queues a completely received entry. */
  enqueue(entry: Entry): void;
  /** Rejects the entries that have waited too long. */
  expire(now: number): void;
}

/** A request from its headers until its response is sent. */
export interface OpenRequest {
  /** Monotonic time in milliseconds at which the current wait began. */
  since: number;
  readonly isAbandoned: boolean;
  read(expectsContinue: boolean): void;
  /** Called when the request gets the concurrency slot that it asked for. */
  admitted(): void;
  /** Called while other requests wait for a slot: frees this one's if it is waiting for its client. */
  yieldSlot(now: number): void;
  expire(): void;
  reject(status: number, text: string): void;
  closed(): void;
}

/** The source, as its requests see it. */
export interface Owner extends Pick<EntryQueue, "enqueue"> {
  /** Calls `admitted` now or later, or rejects the request with 503. */
  requestSlot(request: OpenRequest): void;
  releaseSlot(request: OpenRequest): void;
  /** Forgets a request and frees its slot. */
  finished(request: OpenRequest): void;
}

/** The response text for a request that does not fit into the memory budget. */
export const OUT_OF_MEMORY = "The listener is receiving too much data";

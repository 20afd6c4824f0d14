import type { MessageBatch } from "@mqb/sdk";

/** A queued batch and the offset of its first undelivered message. */
export interface Slot {
  readonly batch: MessageBatch;
  readonly from: number;
  /** How often these messages were requeued. */
  readonly nackCount: number;
}

/** A consumer that waits for a batch. */
export interface Waiter {
  /** Called when a batch may be available. */
  wake(): void;
}

/** A consumer's source of batches: a topic's shared queue, or a cursor in its log. */
export interface BatchSource {
  /** Takes up to `max` messages; undefined if there are none. */
  take(max: number): Slot | undefined;
  /** Requeues at the front, preserving order and ignoring the capacity. */
  restore(slots: readonly Slot[]): void;
  /** Requeues at the back, ignoring the capacity. */
  append(slot: Slot): void;
  addWaiter(waiter: Waiter): void;
  cancel(waiter: Waiter): void;
  /** Detaches the consumer. */
  detach(): void;
  /** Number of batches available to this consumer. */
  readonly pending: number;
  /** Whether this consumer is the only recipient of its messages; false for a log. */
  readonly exclusive: boolean;
}

import type { MessageBatch } from "@mqb/sdk";
import type { Result } from "../result.ts";

/** An aggregated batch. */
export interface AggregatedBatch extends Result {
  /** Settles when the batch's states are stored. Undefined if they already are. */
  readonly stored?: Promise<void> | undefined;
}

/** Where states are kept between batches, and when they are stored. */
export interface Mode {
  /** Aggregates a batch. Rejects with a retryable error if the store fails; no message may be delivered then. */
  run(batch: MessageBatch): Promise<AggregatedBatch>;
  /** Waits for a write in progress. Idempotent. */
  close(): Promise<void>;
}

/** Runs tasks one at a time, in call order. */
export class Mutex {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.last.then(work);
    this.last = result.catch(() => {});
    return result;
  }
}

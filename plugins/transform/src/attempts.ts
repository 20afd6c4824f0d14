import { createHash } from "node:crypto";
import type { Clock, MessageBatch } from "@mqb/sdk";

/** The route does not say when it gives a message up, so a count that is unused for this long is discarded. */
const EXPIRY_MS = 120_000;
const MAX_ENTRIES = 10_000;

/** Counts the failed calls of each message for `HandlerContext.attempt`, whether the route or `retry` repeats it. */
export class Attempts {
  private readonly clock: Clock;
  /** In the order of their last failure. */
  private readonly entries = new Map<string, { readonly failures: number; readonly expiresAt: number }>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** The number of the next call with this message, from 1. */
  next(batch: MessageBatch, index: number): number {
    if (this.entries.size === 0) return 1;

    this.evict();
    return (this.entries.get(this.keyOf(batch, index))?.failures ?? 0) + 1;
  }

  failed(batch: MessageBatch, index: number): void {
    const key = this.keyOf(batch, index);
    const failures = (this.entries.get(key)?.failures ?? 0) + 1;
    this.entries.delete(key);
    this.entries.set(key, { failures, expiresAt: this.clock.monotonic() + EXPIRY_MS });
  }

  succeeded(batch: MessageBatch, index: number): void {
    if (this.entries.size > 0) this.entries.delete(this.keyOf(batch, index));
  }

  private evict(): void {
    const now = this.clock.monotonic();
    for (const [key, { expiresAt }] of this.entries) {
      if (expiresAt > now && this.entries.size <= MAX_ENTRIES) return;
      this.entries.delete(key);
    }
  }

  private keyOf(batch: MessageBatch, index: number): string {
    return createHash("sha256").update(batch.payload(index)).update(batch.id(index)).digest("base64");
  }
}

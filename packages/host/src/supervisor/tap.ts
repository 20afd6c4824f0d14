import type { Route } from "@mqb/core";
import type { Clock, MessageBatch, Metadata } from "@mqb/core/plugin";
import { Notifier } from "@mqb/sdk";

const SAMPLES_PER_SECOND = 50;
const CAPACITY = 200;
const MAX_METADATA_ENTRIES = 64;
const MAX_METADATA_LENGTH = 4096;
export const MAX_PAYLOAD_BYTES = 16 * 1024;
/** Copied beyond the limit, so that a secret that crosses it can still be recognized. */
export const REDACTION_MARGIN = 1024;
export const MAX_WAIT_MS = 10_000;
const IDLE_TIMEOUT_MS = MAX_WAIT_MS + 5000;

export interface Sample {
  /** The number of messages that the tap had observed, including this one. */
  readonly sequence: number;
  readonly receivedAt: number;
  readonly id: string;
  /** The start of the payload. */
  readonly bytes: Buffer;
  readonly size: number;
  readonly metadata: Metadata;
}

/** A rate-limited ring buffer of a route's recent messages, shared by all viewers. */
export class Tap {
  private readonly clock: Clock;
  private readonly changed: Notifier;
  private samples: Sample[] = [];
  private observed = 0;
  private tokens = SAMPLES_PER_SECOND;
  private refilledAt = 0;
  private stopObserving: (() => void) | undefined;
  private cancelIdleTimer: (() => void) | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
    this.changed = new Notifier(clock);
  }

  /** Observes `route` until the idle timeout, which every call restarts. */
  attach(route: Pick<Route, "observe"> | undefined): void {
    this.stopObserving?.();
    this.stopObserving = route?.observe((batch) => this.sample(batch));
    this.cancelIdleTimer?.();
    this.cancelIdleTimer = this.clock.timer(IDLE_TIMEOUT_MS, () => this.close());
  }

  /** Returns the samples after the cursor `after`, and waits up to `waitMs` if there are none. */
  async read(after: number | undefined, waitMs: number, signal: AbortSignal) {
    // A cursor beyond the end belongs to an earlier process.
    const isKnown = after !== undefined && after <= this.observed;
    const from = isKnown ? after : (this.samples[0]?.sequence ?? this.observed + 1) - 1;
    const unread = (): Sample[] => this.samples.filter(({ sequence }) => sequence > from);
    if (waitMs > 0 && unread().length === 0) await this.changed.wait(signal, waitMs);
    const samples = unread();
    return { samples, cursor: this.observed, skipped: this.observed - from - samples.length };
  }

  close(): void {
    this.stopObserving?.();
    this.cancelIdleTimer?.();
    this.samples = [];
    this.changed.notify();
  }

  private sample(batch: MessageBatch): void {
    const now = this.clock.monotonic();
    this.tokens = Math.min(SAMPLES_PER_SECOND, this.tokens + ((now - this.refilledAt) * SAMPLES_PER_SECOND) / 1000);
    this.refilledAt = now;
    const count = Math.min(batch.length, Math.floor(this.tokens));
    for (let index = 0; index < count; index++) {
      const payload = batch.payload(index);
      this.samples.push({
        sequence: this.observed + index + 1,
        receivedAt: this.clock.now(),
        id: batch.id(index),
        bytes: Buffer.from(payload.subarray(0, MAX_PAYLOAD_BYTES + REDACTION_MARGIN)),
        size: payload.length,
        metadata: boundedMetadata(batch.metadata(index)),
      });
    }
    this.observed += batch.length;
    if (count === 0) return;
    this.tokens -= count;
    this.samples.splice(0, this.samples.length - CAPACITY);
    this.changed.notify();
  }
}

export function boundedMetadata(metadata: Metadata): Metadata {
  const bounded = (text: string): string => (text.length > MAX_METADATA_LENGTH ? `(${text.length} characters)` : text);
  return new Map([...metadata].slice(0, MAX_METADATA_ENTRIES).map(([key, value]) => [bounded(key), bounded(value)]));
}

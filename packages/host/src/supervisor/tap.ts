import type { Route } from "@mqb/core";
import type { Clock, MessageBatch, Metadata } from "@mqb/core/plugin";
import { Notifier } from "@mqb/sdk";

const SAMPLES_PER_SECOND = 50;
/** Bounds the time that a filter takes from a busy route. */
const SEARCHES_PER_SECOND = 20_000;
export const MAX_TAPS_PER_ROUTE = 4;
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

export interface TapFilter {
  /** Searched in the start of the payload, and in each metadata entry as `name=value`. */
  readonly text: string;
  /** A slower check of a message that contains the text. */
  readonly confirm: (sample: Sample) => boolean;
}

/** A rate-limited ring buffer of a route's recent messages, shared by all viewers with the same filter. */
export class Tap {
  private readonly clock: Clock;
  private readonly changed: Notifier;
  private readonly filter: TapFilter | undefined;
  private samples: Sample[] = [];
  private observed = 0;
  private tokens = SAMPLES_PER_SECOND;
  private searches = SEARCHES_PER_SECOND;
  private refilledAt = 0;
  private stopObserving: (() => void) | undefined;
  private cancelIdleTimer: (() => void) | undefined;

  constructor(clock: Clock, filter?: TapFilter) {
    this.filter = filter;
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
    const seconds = (now - this.refilledAt) / 1000;
    this.tokens = Math.min(SAMPLES_PER_SECOND, this.tokens + seconds * SAMPLES_PER_SECOND);
    this.searches = Math.min(SEARCHES_PER_SECOND, this.searches + seconds * SEARCHES_PER_SECOND);
    this.refilledAt = now;
    const { filter } = this;
    const before = this.samples.length;
    for (let index = 0; index < batch.length && this.tokens >= 1 && this.searches >= 1; index++) {
      this.searches -= 1;
      const payload = batch.payload(index);
      const length = Math.min(payload.length, MAX_PAYLOAD_BYTES + REDACTION_MARGIN);
      const start = Buffer.from(payload.buffer, payload.byteOffset, length);
      const metadata = batch.metadata(index);
      if (filter && !start.includes(filter.text) && !hasEntryWith(metadata, filter.text)) continue;
      this.tokens -= 1;
      const sample = {
        sequence: this.observed + index + 1,
        receivedAt: this.clock.now(),
        id: batch.id(index),
        bytes: Buffer.from(start),
        size: payload.length,
        metadata: boundedMetadata(metadata),
      };
      if (!filter || filter.confirm(sample)) this.samples.push(sample);
    }
    this.observed += batch.length;
    if (this.samples.length === before) return;
    this.samples.splice(0, this.samples.length - CAPACITY);
    this.changed.notify();
  }
}

function hasEntryWith(metadata: Metadata, text: string): boolean {
  for (const [name, value] of metadata) if (`${name}=${value}`.includes(text)) return true;
  return false;
}

export function boundedMetadata(metadata: Metadata): Metadata {
  const bounded = (text: string): string => (text.length > MAX_METADATA_LENGTH ? `(${text.length} characters)` : text);
  return new Map([...metadata].slice(0, MAX_METADATA_ENTRIES).map(([key, value]) => [bounded(key), bounded(value)]));
}

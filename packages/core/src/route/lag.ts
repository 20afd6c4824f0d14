import type { SourceBacklog } from "../contract/backlog.ts";
import type { Clock } from "../contract/clock.ts";
import { Histogram } from "../contract/histogram.ts";

const LATENCY_BOUNDS_S = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600];
/** If a route reads for this long and receives nothing, another consumer has taken the messages that were waiting. */
const IDLE_EXPIRY_MS = 60_000;

/** A batch between its receipt and its commit. */
export interface TrackedBatch {
  /** The monotonic time of the receipt, or of the source's event if that is known. */
  readonly since: number;
  readonly hasSourceTime: boolean;
}

/**
 * Tracks the age of a route's oldest undelivered message, and the time from the source to delivery. It outlives
 * connections. A message is undelivered while it is in flight, or `waiting` at the source: after a nack, after its
 * connection closed, or because a probe saw it while the route was not reading.
 */
export class LagTracker {
  /** Seconds from the source's time of a batch to its delivery, counted once per message. */
  readonly latency = new Histogram(LATENCY_BOUNDS_S);
  private readonly clock: Clock;
  private readonly redelivers: boolean;
  private readonly inFlight = new Set<TrackedBatch>();
  /** `wasReceived` is false if only a probe has seen the messages. */
  private waiting: { readonly since: number; readonly confirmedAt: number; readonly wasReceived: boolean } | undefined;
  /** Set while the route is connected and not paused. */
  private readingSince: number | undefined;

  /** @param redelivers Whether the source keeps a nacked message. */
  constructor(clock: Clock, redelivers: boolean) {
    this.clock = clock;
    this.redelivers = redelivers;
  }

  get oldestAgeMs(): number {
    const now = this.clock.monotonic();
    let oldest = this.waitingSince(now) ?? now;
    for (const { since } of this.inFlight) oldest = Math.min(oldest, since);
    return Math.round(now - oldest);
  }

  setReading(isReading: boolean): void {
    const now = this.clock.monotonic();
    if (this.waitingSince(now) === undefined) this.waiting = undefined;
    this.readingSince = isReading ? (this.readingSince ?? now) : undefined;
  }

  received(sourceTimeMs: number | undefined): TrackedBatch {
    // The source's clock may be ahead.
    const ageMs = sourceTimeMs === undefined ? 0 : Math.max(0, this.clock.now() - sourceTimeMs);
    const batch = { since: this.clock.monotonic() - ageMs, hasSourceTime: sourceTimeMs !== undefined };
    this.inFlight.add(batch);
    return batch;
  }

  /** The sink has accepted `delivered` messages of a batch, and the others were removed or are `nacked`. */
  settled(batch: TrackedBatch, delivered: number, nacked: number): void {
    if (!this.inFlight.has(batch)) return;
    if (batch.hasSourceTime && delivered > 0)
      this.latency.observe((this.clock.monotonic() - batch.since) / 1000, delivered);
    if (nacked > 0 && this.redelivers) this.wait(batch.since, true);
    this.inFlight.delete(batch);
  }

  /** The messages that were waiting have been delivered, or another process is responsible for them. */
  clearWaiting(): void {
    this.waiting = undefined;
  }

  /** The connection has closed, and the source will redeliver the batches in flight. */
  disconnected(): void {
    this.setReading(false);
    if (this.redelivers) for (const { since } of this.inFlight) this.wait(since, true);
    this.inFlight.clear();
  }

  /** Applies the result of a probe. An empty one may miss messages that the route has received, such as rows of a snapshot. */
  measured({ messages, bytes }: SourceBacklog): void {
    const size = messages ?? bytes;
    // While the route reads, a backlog may belong to the partitions of other replicas.
    if (size && this.readingSince === undefined) this.wait(this.clock.monotonic(), false);
    else if (size === 0 && !this.waiting?.wasReceived) this.clearWaiting();
  }

  private wait(since: number, wasReceived: boolean): void {
    const now = this.clock.monotonic();
    this.waiting = {
      since: Math.min(since, this.waitingSince(now) ?? since),
      confirmedAt: now,
      wasReceived: wasReceived || this.waiting?.wasReceived === true,
    };
  }

  private waitingSince(now: number): number | undefined {
    const { waiting, readingSince } = this;
    if (!waiting || readingSince === undefined || this.inFlight.size > 0) return waiting?.since;
    return now - Math.max(readingSince, waiting.confirmedAt) < IDLE_EXPIRY_MS ? waiting.since : undefined;
  }
}

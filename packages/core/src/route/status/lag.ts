import { closeEndpoint } from "../open/close.ts";
import { openBacklog } from "../open/open.ts";
import type { BridgeScope } from "../open/scope.ts";
import type { RoutePlan } from "../../config/check-route.ts";
import { AbortScope, orAborted } from "../../contract/abort.ts";
import type { BacklogProbe, SourceBacklog } from "../../contract/backlog.ts";
import type { Clock } from "../../util/clock.ts";
import { Histogram } from "../../contract/histogram.ts";
import type { Session } from "../../contract/session.ts";
import { describeError } from "../../errors/mqb-error.ts";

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
    // Allow no negative age, although the source's clock may be ahead.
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
    // Count a backlog only while the route is not reading. Otherwise it may belong to the partitions of other replicas.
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

const DEADLINE_MS = 10_000;
/** The pause after a measurement is at least `MIN_PAUSE_MS`, and `PAUSE_FACTOR` times its duration up to `MAX_PAUSE_MS`. */
const MIN_PAUSE_MS = 1000;
const PAUSE_FACTOR = 20;
const MAX_PAUSE_MS = 15_000;
/** A probe is closed, and its result discarded, if it is not used for this long. Longer than usual scrape intervals. */
const IDLE_MS = 150_000;

interface Settings {
  readonly plan: RoutePlan;
  readonly bridge: BridgeScope;
  /** The route's sessions, by config path. */
  readonly sessions: Map<string, Session>;
}

/**
 * Owns the backlog probe of a route's input, independently of the route's connection. It measures only on request.
 *
 * closed ⇄ open. The first request opens the probe, and a failure or `IDLE_MS` without a request closes it.
 *
 * Invariant: at most one measurement runs at a time, and concurrent requests share it.
 */
export class BacklogPoller {
  /** The latest result, unless that measurement failed. */
  latest: SourceBacklog | undefined;
  private readonly settings: Settings;
  private readonly onMeasured: (backlog: SourceBacklog) => void;
  private readonly ended = new AbortController();
  private open: { readonly probe: Promise<BacklogProbe | undefined>; readonly lifetime: AbortScope } | undefined;
  private measuring: Promise<void> | undefined;
  private nextAt = -Infinity;
  private cancelIdle: (() => void) | undefined;

  constructor(settings: Settings, onMeasured: BacklogPoller["onMeasured"]) {
    this.settings = settings;
    this.onMeasured = onMeasured;
  }

  /** Resolves when `latest` is as recent as the rate limit allows. Never rejects. */
  refresh(): Promise<void> {
    const { plan, bridge } = this.settings;
    const isDue = !this.ended.signal.aborted && bridge.clock.monotonic() >= this.nextAt;
    if (isDue && plan.input.definition.openBacklog)
      this.measuring ??= this.measure().finally(() => {
        this.measuring = undefined;
      });
    return this.measuring ?? Promise.resolve();
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.ended.abort();
    await this.measuring;
    await this.release();
  }

  private async measure(): Promise<void> {
    const { plan, bridge, sessions } = this.settings;
    const { clock, log } = bridge;
    const startedAt = clock.monotonic();
    // Use the minimum pause after opening the probe, because the time to connect says nothing about the cost of a measurement.
    const factor = this.open ? PAUSE_FACTOR : 0;
    this.cancelIdle?.();
    const deadline = new AbortScope(this.ended.signal).abortAfter(clock, DEADLINE_MS);
    try {
      if (!this.open) {
        const lifetime = new AbortScope();
        this.open = { lifetime, probe: openBacklog(plan, bridge, sessions, lifetime.signal) };
      }
      const probe = await orAborted(this.open.probe, deadline.signal);
      this.latest = probe && (await orAborted(probe.measure(deadline.signal), deadline.signal));
      if (this.latest) this.onMeasured(this.latest);
      this.cancelIdle = clock.timer(IDLE_MS, () => void this.release());
    } catch (error) {
      log.debug(`cannot measure the backlog: ${describeError(error)}`);
      await this.release();
    } finally {
      deadline.release();
    }
    const now = clock.monotonic();
    this.nextAt = now + Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, (now - startedAt) * factor));
  }

  private async release(): Promise<void> {
    const { open } = this;
    const { plan, bridge } = this.settings;
    this.cancelIdle?.();
    this.open = this.latest = undefined;
    if (!open) return;
    open.lifetime.abort();
    const close = async (): Promise<void> => await (await open.probe.catch(() => undefined))?.close();
    await closeEndpoint({ close }, "backlog probe", { route: plan.name, bridge });
  }
}

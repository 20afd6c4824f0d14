import type { Clock } from "../../util/clock.ts";
import { describeError } from "../../errors/mqb-error.ts";
import { originOf } from "../../errors/step.ts";
import { cameFromHandler } from "../handler/caller.ts";
import type { Accounting } from "./accounting.ts";
import type { FailureLocation, RecentError, RouteFailure, RouteStatus } from "./status.ts";

/** How long a reopened connection must last to count as recovered; multiplied by the number of consecutive failures. */
const PROBATION_MS = 1000;
const MAX_PROBATION_MS = 5000;
/**
 * A delivery failure that does not recur for this long is cleared. Otherwise a listener that a load balancer removed for
 * being unhealthy would never receive the message that proves its recovery.
 */
export const EXPIRY_MS = 300_000;
const MAX_CONSECUTIVE_DROPS = 10;

interface Failure {
  readonly error: unknown;
  /** Monotonic time of the failure or of the latest reopen. */
  since: number;
}

/**
 * Decides whether a connected route is healthy. It outlives connections, because a successful reopen proves little.
 *
 * A route is unhealthy while one of three independent problems lasts:
 * - a *connection failure*, until a commit makes progress or the next connection has passed its probation;
 * - a *delivery failure*, until a batch passes through the whole route;
 * - a run of dropped messages, until one is delivered or dead-lettered.
 *
 * Invariant: each of them also expires, so a route without traffic does not stay unhealthy.
 */
export class HealthMonitor {
  readonly failures: FailureLog;
  private isConnected = false;
  private readonly clock: Clock;
  private readonly accounting: Accounting;
  private connectionFailure: (Failure & { readonly count: number }) | undefined;
  private deliveryFailure: Failure | undefined;
  private totals = { written: 0, lost: 0 };
  private consecutiveDrops = 0;
  private lastDropAt = 0;

  constructor(clock: Clock, accounting: Accounting) {
    this.clock = clock;
    this.accounting = accounting;
    this.failures = new FailureLog(clock);
  }

  /** Why the route is unhealthy, or `undefined` if it is healthy. */
  get problem(): unknown {
    const { connectionFailure: connection } = this;
    const isOnProbation = connection && this.clock.monotonic() - connection.since < this.probationMs;
    return this.messageProblem ?? (isOnProbation ? connection.error : undefined);
  }

  /** The part of `problem` that remains when the connection has passed its probation. */
  get messageProblem(): unknown {
    const now = this.clock.monotonic();
    const { deliveryFailure: delivery } = this;
    if (delivery && now - delivery.since < EXPIRY_MS) return delivery.error;
    if (this.consecutiveDrops >= MAX_CONSECUTIVE_DROPS && now - this.lastDropAt < EXPIRY_MS) {
      const { lastCause = "see the log", lastError: cause } = this.accounting.drops ?? {};
      return new Error(`the last ${this.consecutiveDrops} messages have failed: ${lastCause}`, { cause });
    }
    return undefined;
  }

  /** How long the current connection must last to count as recovered, unless it makes progress. */
  get probationMs(): number {
    return Math.min(MAX_PROBATION_MS, PROBATION_MS * (this.connectionFailure?.count ?? 0));
  }

  /** Both endpoints were opened. */
  connected(): void {
    this.isConnected = true;
    for (const failure of [this.connectionFailure, this.deliveryFailure])
      if (failure) failure.since = this.clock.monotonic();
  }

  /** An open connection failed. Cleared by progress, or when the next connection stays open long enough. */
  connectionFailed(error: unknown): void {
    // Blame the input, unless `deliveryFailed` has already recorded this error.
    if (error !== this.deliveryFailure?.error) this.record(error, { step: "input" });
    this.isConnected = false;
    const count = (this.connectionFailure?.count ?? 0) + 1;
    this.connectionFailure = { error, count, since: this.clock.monotonic() };
  }

  /** Messages could not be sent or committed. Cleared when a batch passes through the whole route. */
  deliveryFailed(error: unknown): void {
    this.record(error, { step: cameFromHandler(error) ? "handler" : "output" });
    this.deliveryFailure = { error, since: this.clock.monotonic() };
  }

  openFailed(error: unknown, location: FailureLocation): void {
    this.record(error, location);
    this.isConnected = false;
  }

  /**
   * Returns the current failure and the recent errors. A problem that no event has announced, such as the status of an
   * endpoint, is recorded now.
   * @param error Why the route is unhealthy, if it is.
   */
  report(error: unknown, location: FailureLocation): Pick<RouteStatus, "failure" | "recentErrors"> {
    const { failures } = this;
    if (error !== undefined && !failures.current) failures.record(error, location);
    if (error === undefined && this.isConnected) failures.recovered();
    const { current, recent } = failures;
    return {
      ...(error !== undefined && current && { failure: current }),
      ...(recent.length > 0 && { recentErrors: recent }),
    };
  }

  /** A commit advanced the source. `published` is false if input middlewares removed the whole batch. */
  progressed(published: boolean): void {
    this.connectionFailure = undefined;
    if (published) this.deliveryFailure = undefined;
  }

  /** Updates the count of consecutive drops. Called after every batch. */
  batchSettled(): void {
    const { accounting, totals } = this;
    // The letter file is only a last resort, so a route that sends everything there is unhealthy.
    const saved = accounting.drops?.saved ?? 0;
    const written = accounting.get("delivered") + accounting.get("replied") + accounting.get("deadLettered") - saved;
    // Exclude failed requests. Their callers were told, and must not be able to make the route unhealthy.
    const lost = accounting.get("dropped") + accounting.get("rejected") + saved - accounting.failedRequests;
    this.consecutiveDrops = written > totals.written ? 0 : this.consecutiveDrops + lost - totals.lost;
    if (lost > totals.lost) this.lastDropAt = this.clock.monotonic();
    this.totals = { written, lost };
  }

  private record(error: unknown, location: FailureLocation): void {
    if (this.isConnected && this.problem === undefined) this.failures.recovered();
    this.failures.record(error, location);
  }
}

const MAX_ENTRIES = 5;
const MAX_ERROR_LENGTH = 4096;

/** Records since when and where a route fails, and its latest errors. */
class FailureLog {
  /** Newest first. */
  recent: readonly RecentError[] = [];
  private readonly clock: Clock;
  private since: number | undefined;
  private location: FailureLocation = {};
  private nextRetryAt: number | undefined;
  private lastError: unknown;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Set from the first `record` until `recovered`. */
  get current(): RouteFailure | undefined {
    const { since, location, nextRetryAt } = this;
    if (since === undefined) return undefined;
    const isWaiting = nextRetryAt !== undefined && nextRetryAt > this.clock.now();
    return { ...location, since, ...(isWaiting && { nextRetryAt }) };
  }

  /** Records an error. If several layers report the same one, it counts once, at the first location. */
  record(cause: unknown, side: FailureLocation): void {
    if (this.since !== undefined && cause === this.lastError) return;
    const middleware = originOf(cause);
    const location = middleware ? { ...side, middleware } : side;
    const now = this.clock.now();
    const since = (this.since ??= now);
    const text = describeError(cause);
    // Replace a long text. Truncating it could leave a part of a secret, which redaction would not recognize.
    const error = text.length > MAX_ERROR_LENGTH ? `an error of ${text.length} characters; see the log` : text;
    const same = this.recent.find((entry) => entry.error === error && entry.lastAt >= since);
    const entry = { ...location, error, firstAt: same?.firstAt ?? now, lastAt: now, count: (same?.count ?? 0) + 1 };
    this.recent = [entry, ...this.recent.filter((other) => other !== same)].slice(0, MAX_ENTRIES);
    this.location = location;
    this.lastError = cause;
  }

  retriesIn(delayMs: number): void {
    this.nextRetryAt = this.clock.now() + Math.round(delayMs);
    // The next attempt counts even if it throws the same object.
    this.lastError = undefined;
  }

  recovered(): void {
    this.since = undefined;
  }
}

import type { Clock } from "../contract/clock.ts";
import { describeError } from "../errors/mqb-error.ts";
import type { FailureLocation, RecentError, RouteFailure } from "./status.ts";

const MAX_ENTRIES = 5;
const MAX_ERROR_LENGTH = 4096;

/** Records since when and where a route fails, and its latest errors. */
export class FailureLog {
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

  /** An error that several layers report counts once, at the first location. */
  record(cause: unknown, location: FailureLocation): void {
    if (this.since !== undefined && cause === this.lastError) return;
    const now = this.clock.now();
    const since = (this.since ??= now);
    const text = describeError(cause);
    // Truncation could leave a part of a secret, which redaction would not recognize.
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

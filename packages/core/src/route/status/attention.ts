import type { Clock } from "../../util/clock.ts";
import type { Attempts } from "../failure/attempts.ts";
import type { Accounting } from "./accounting.ts";
import { EXPIRY_MS } from "./health.ts";
import type { RouteAttention, RouteFailure, RouteStatus } from "./status.ts";

/** A route that has delivered a message needs no attention for this long. */
const QUIET_MS = 60_000;
const MIN_FAILURES = 3;

/**
 * Tells an operator why a route delivers nothing. Such a route can be healthy, as when every message becomes a dead letter, so
 * no probe depends on this. The messages are fixed texts, because the status file is readable without access to errors.
 */
export class AttentionMonitor {
  private readonly clock: Clock;
  private readonly accounting: Accounting;
  private readonly attempts: Attempts;
  /** The route's totals at the previous `update`. */
  private totals = { successes: 0, removed: 0, failed: 0, postponed: 0 };
  /** The messages since the route last worked. `passed` have passed the input middlewares. */
  private streak = { passed: 0, failed: 0, postponed: 0 };
  /** Monotonic times. */
  private deliveredAt = Number.NEGATIVE_INFINITY;
  private failedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, accounting: Accounting, attempts: Attempts) {
    this.clock = clock;
    this.accounting = accounting;
    this.attempts = attempts;
  }

  dispatched(count: number): void {
    this.streak.passed += count;
  }

  /** Notes what has become of the messages since the previous call. */
  update(): void {
    const { accounting, attempts, streak, totals: before } = this;
    const totals = {
      // A send counts before it is durable, which can take minutes with a rolling file.
      successes: accounting.get("delivered") + accounting.get("replied") + attempts.successes.output,
      removed: accounting.get("filtered") + accounting.get("deduplicated") + accounting.get("merged"),
      failed: accounting.get("deadLettered") + accounting.get("rejected") + accounting.get("dropped"),
      postponed: accounting.get("postponed"),
    };
    this.totals = totals;

    const failed = totals.failed - before.failed;
    const postponed = totals.postponed - before.postponed;
    streak.failed += failed;
    streak.postponed += postponed;
    if (failed + postponed > 0) this.failedAt = this.clock.monotonic();

    const hasDelivered = totals.successes > before.successes;
    if (hasDelivered) this.deliveredAt = this.clock.monotonic();
    // A filter or a window that takes most messages works too, as long as it has passed none on to fail later.
    const isAbsorbing = streak.passed === 0 && totals.removed - before.removed > failed;
    if (hasDelivered || isAbsorbing) this.streak = { passed: 0, failed: 0, postponed: 0 };
  }

  /** @param isUnresponsive The failure of the route is an outage or an overdue call. */
  report(status: RouteStatus, wasConnected: boolean, isUnresponsive: boolean): RouteAttention | undefined {
    const { state, role, failure, input } = status;
    this.update();
    const hasFailedToOpen = state === "failed" && !wasConnected;
    const isActive = hasFailedToOpen || ["connecting", "running", "reconnecting"].includes(state);
    if (!isActive || role !== "leader") return undefined;
    if (input?.isMissing) return { reason: "source_missing", message: "The source does not exist yet." };
    if (this.clock.monotonic() - this.deliveredAt < QUIET_MS) return undefined;

    const isSourceFailure = failure?.step === "input" && failure.middleware === undefined;
    if (isSourceFailure && (state !== "running" || input?.healthy === false))
      return { reason: "source_missing", message: "The source cannot be opened." };
    if (hasFailedToOpen) return undefined;

    if (failure?.step && !isSourceFailure) {
      const part = nameOf(failure);
      if (isUnresponsive || state !== "running")
        return { reason: "waiting", message: `${part} is unavailable or does not respond, so nothing is delivered.` };
      return { reason: "rejecting", message: `${part} keeps failing, so nothing is delivered.` };
    }
    return this.isRejecting(status) ? { reason: "rejecting", message: "The latest messages have failed." } : undefined;
  }

  private isRejecting({ waiting }: RouteStatus): boolean {
    const { passed, failed, postponed } = this.streak;
    // A message is postponed again at each attempt, but waits only once.
    const failures = failed + Math.min(postponed, waiting?.messages ?? 0);
    // A route that has worked, and is idle after a few bad messages, has no problem.
    const hasExpired = this.totals.successes > 0 && this.clock.monotonic() - this.failedAt >= EXPIRY_MS;
    // The steps of the target can filter out most of the messages that have passed.
    return failures >= MIN_FAILURES && 2 * (failed + postponed) > passed && !hasExpired;
  }
}

function nameOf({ step, middleware }: RouteFailure): string {
  if (middleware !== undefined) return "A step";
  return step === "handler" ? "The handler" : "The target";
}

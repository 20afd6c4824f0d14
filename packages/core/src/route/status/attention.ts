import type { Clock } from "../../util/clock.ts";
import type { Attempts } from "../failure/attempts.ts";
import type { Accounting } from "./accounting.ts";
import type { RouteAttention, RouteStatus } from "./status.ts";

/** A route that has delivered a message needs no attention for this long. */
const QUIET_MS = 60_000;
const MIN_FAILURES = 3;
const PARTS = { input: "The source", handler: "The handler", output: "The target" };

/**
 * Tells an operator why a route delivers nothing. Such a route can be healthy, as when every message becomes a dead letter, so
 * no probe depends on this. The messages are fixed texts, because status files show them to callers that may not see errors.
 */
export class AttentionMonitor {
  /** The messages that have passed the input middlewares since the latest delivery. */
  passed = 0;
  private readonly clock: Clock;
  private readonly accounting: Accounting;
  private readonly attempts: Attempts;
  /** The monotonic time of the latest delivery, and the totals then. */
  private latest = { at: Number.NEGATIVE_INFINITY, successes: 0, failed: 0, removed: 0 };

  constructor(clock: Clock, accounting: Accounting, attempts: Attempts) {
    this.clock = clock;
    this.accounting = accounting;
    this.attempts = attempts;
  }

  /** Notes a delivery, if there was one. A send counts before it is durable, which can take minutes with a rolling file. */
  update(): void {
    const { accounting, attempts } = this;
    const successes = accounting.get("delivered") + accounting.get("replied") + attempts.successes.output;
    if (successes === this.latest.successes) return;

    this.latest = { at: this.clock.monotonic(), successes, failed: this.failed, removed: this.removed };
    this.passed = 0;
  }

  /** @param isUnresponsive The failure of the route is an outage or an overdue call. */
  report(status: RouteStatus, wasConnected: boolean, isUnresponsive: boolean): RouteAttention | undefined {
    const { state, role, failure, input } = status;
    this.update();
    const hasFailedToOpen = state === "failed" && !wasConnected;
    const isActive = hasFailedToOpen || ["connecting", "running", "reconnecting"].includes(state);
    if (!isActive || role !== "leader" || this.clock.monotonic() - this.latest.at < QUIET_MS) return undefined;

    const isSourceFailure = failure?.step === "input" && failure.middleware === undefined;
    if (input?.isMissing) return { reason: "source_missing", message: "The source does not exist yet." };
    if (isSourceFailure && (state !== "running" || input?.healthy === false))
      return { reason: "source_missing", message: "The source cannot be opened." };
    if (hasFailedToOpen) return undefined;

    const part = failure?.middleware ? "A step" : failure?.step && !isSourceFailure && PARTS[failure.step];
    if (part && (isUnresponsive || state !== "running"))
      return { reason: "waiting", message: `${part} is unavailable or does not respond, so nothing is delivered.` };
    if (part) return { reason: "rejecting", message: `${part} keeps failing, so nothing is delivered.` };

    // Compare with the messages that a filter has let pass, or else with those that it has removed. A route that filters out
    // nearly everything would otherwise need attention after a few invalid messages.
    const failed = this.failed - this.latest.failed;
    const isMost = this.passed > 0 ? 2 * failed > this.passed : failed > this.removed - this.latest.removed;
    if (failed < MIN_FAILURES || !isMost) return undefined;
    return { reason: "rejecting", message: "The messages keep failing, and none is delivered." };
  }

  private get failed(): number {
    const { accounting } = this;
    return (
      accounting.get("deadLettered") +
      accounting.get("rejected") +
      accounting.get("dropped") +
      accounting.get("postponed")
    );
  }

  private get removed(): number {
    return this.accounting.get("filtered") + this.accounting.get("deduplicated");
  }
}

import type { RoutePlan } from "../../config/check-route.ts";
import type { Logger } from "../../contract/log.ts";
import type { TimerGroup } from "../../util/async.ts";
import type { Clock } from "../../util/clock.ts";
import type { Accounting } from "../status/accounting.ts";
import { EXPIRY_MS } from "../status/health.ts";
import type { InFlight } from "./in-flight.ts";

const OVERDUE_MS = 60_000;
const PROBLEMS = {
  handler: `the handler has not returned for more than ${OVERDUE_MS / 1000} s; give it a timeout`,
  output: `send pending for more than ${OVERDUE_MS / 1000} s`,
  sends: `no send has succeeded for ${OVERDUE_MS / 1000} s`,
};

export interface WatchdogSettings {
  readonly plan: RoutePlan;
  readonly log: Logger;
  readonly clock: Clock;
  readonly timers: TimerGroup;
  readonly inFlight: InFlight;
  readonly accounting: Accounting;
  readonly attempts: { readonly isSuspended: boolean; readonly isRetrying: boolean };
}

interface FailedSend {
  /** The monotonic time at which it failed. */
  readonly at: number;
  /** The time in sends since the sink last settled a message. */
  readonly waitedMs: number;
  readonly isInjected: boolean;
  /** The route's count of postponed messages then. */
  readonly postponed: number;
}

/**
 * Reports the batches that have spent a minute in the handler or the sink without finishing a message. It aborts nothing.
 * Sends that time out and are repeated count together, so a sink's own timeout does not hide that it never responds.
 */
export class Watchdog {
  private readonly settings: WatchdogSettings;
  private overdueBatches = 0;
  /** The monotonic time at which the latest send started. */
  private sendStartedAt = 0;
  /** Set if no message of the latest send was delivered. */
  private failure: FailedSend | undefined;

  constructor(settings: WatchdogSettings) {
    this.settings = settings;
  }

  /** Set while a batch is overdue: the step for which it waits, and why the route is unhealthy. */
  get overdue(): { readonly step: "handler" | "output"; readonly problem: string } | undefined {
    const { plan, inFlight, attempts } = this.settings;
    if (attempts.isSuspended) return undefined;
    if (this.overdueBatches === 0)
      return this.waitedMs < OVERDUE_MS ? undefined : { step: "output", problem: PROBLEMS.sends };

    const step = plan.handler && inFlight.sends === 0 ? "handler" : "output";
    return { step, problem: PROBLEMS[step] };
  }

  /**
   * Whether the latest send has failed long ago, was only a test message, or had its messages stored for a later retry.
   * Many sinks report themselves as unhealthy until their next send, which an idle route may never make.
   */
  get isFailureStale(): boolean {
    const { accounting, attempts, clock, inFlight } = this.settings;
    const { failure } = this;
    if (!failure || inFlight.sends > 0) return false;

    const isPostponed = accounting.get("postponed") > failure.postponed && !attempts.isRetrying;
    return failure.isInjected || isPostponed || clock.monotonic() - failure.at >= EXPIRY_MS;
  }

  /** Returns the current time, for `sendFailed`. */
  sendStarted(): number {
    if (this.isFailureStale) this.failure = undefined;
    this.sendStartedAt = this.settings.clock.monotonic();
    return this.sendStartedAt;
  }

  sendSucceeded(): void {
    this.failure = undefined;
  }

  /** @param isTransient The messages are not invalid, so the sink has settled none of them. */
  sendFailed(startedAt: number, isTransient: boolean, isInjected: boolean): void {
    const at = this.settings.clock.monotonic();
    const { at: previousAt = startedAt, waitedMs = 0 } = this.failure ?? {};
    const totalMs = waitedMs + at - Math.max(startedAt, previousAt);
    const postponed = this.settings.accounting.get("postponed");
    this.failure = { at, waitedMs: isTransient ? totalMs : 0, isInjected, postponed };
  }

  private get waitedMs(): number {
    const { clock, inFlight } = this.settings;
    const { failure } = this;
    if (!failure || this.isFailureStale) return 0;
    return failure.waitedMs + (inFlight.sends > 0 ? clock.monotonic() - Math.max(failure.at, this.sendStartedAt) : 0);
  }

  /** Counts a batch as overdue unless the returned function is called in time. That function is idempotent. */
  watch(): () => void {
    const { log, timers } = this.settings;
    let isOverdue = false;

    const cancel = timers.start(OVERDUE_MS, () => {
      isOverdue = true;
      this.overdueBatches += 1;
      if (this.overdueBatches === 1 && this.overdue) log.warn(this.overdue.problem);
    });

    return () => {
      cancel();
      if (isOverdue) this.overdueBatches -= 1;
      isOverdue = false;
    };
  }
}

import type { RoutePlan } from "../config/check-route.ts";
import { DEFAULT_MAX_ATTEMPTS } from "../config/route-options.ts";
import { backoffDelay } from "../contract/backoff.ts";
import type { Clock } from "../contract/clock.ts";
import type { FailingMessage, Retries, RetryDecision, RouteStep } from "../contract/failures.ts";
import type { Logger } from "../contract/log.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, describeError, findMqbError, outageOf, requestedDelay } from "../errors/mqb-error.ts";

/** Ten attempts take about ten seconds. */
const BACKOFF = { initialMs: 20, maxMs: 10_000 };
/** Each shared failure halves its group, so there are few of them, and a long delay would only slow that search. */
const MAX_SHARED_DOUBLINGS = 3;
const MAX_REQUESTED_DELAY_MS = 15 * 60_000;
/** A drain waits this long for a throttled sink, which outlasts a rate limit per minute. */
const THROTTLED_DRAIN_MS = 75_000;
const UNHEALTHY_FAILURES = 3;
/** So many dead letters in a row suggest that the step is broken, and not the messages. */
const MAX_CONSECUTIVE_LETTERS = 3;
const LETTER_INTERVAL_MS = 60_000;
const LOG_INTERVAL_MS = { route: 5000, message: 30_000 };
/** If a nacked message is not redelivered within this time, the broker has moved it, or another reader has it. */
const REDELIVERY_TIMEOUT_MS = 60_000;
const MAX_NACKED = 10_000;

/** What is known about one failing message. */
interface Failure extends FailingMessage {
  readonly step: RouteStep;
  readonly record: string;
  /** The step's count of successes at the first failure. */
  readonly successesBefore: number;
  failures: number;
  attempts: number;
  error: unknown;
  loggedAt: number;
  outages: number;
  /** Its outages since the step last succeeded with any message. */
  outageRun?: { readonly successes: number; readonly since: number; count: number };
}

/** Dead letters of one step without a success between them. The other members describe the latest one. */
interface LetterRun {
  readonly count: number;
  readonly at: number;
  readonly failure: Failure;
  readonly successes: number;
}

export interface RetrySettings {
  readonly plan: RoutePlan;
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether the route fails instead of retrying indefinitely. */
  readonly limitsRetries: () => boolean;
  /** Called with each failure of the oldest failing message, once that makes the route unhealthy. */
  readonly onUnhealthy: (step: RouteStep, error: unknown) => void;
}

/**
 * The one implementation of `max_attempts`: decides what follows a transient failure, and reports the failing messages.
 * It outlives connections. A failing message is either `held` by the route, or `nacked` until its broker redelivers it.
 */
export class RetryPolicy implements Retries {
  /** Whether the route retries at all. Otherwise each transient failure is nacked at once. */
  readonly isEnabled: boolean;
  /** The number of retries so far. */
  count = 0;
  /** The monotonic time until which an overloaded server has asked for no further requests. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  private readonly settings: RetrySettings;
  private readonly held = new Set<Failure>();
  private readonly nacked = new Map<string, { failure: FailingMessage; step: RouteStep; at: number }>();
  private handlerNackedAt = Number.NEGATIVE_INFINITY;
  private readonly successes = { input: 0, handler: 0, output: 0 };
  private readonly letterRuns = new Map<RouteStep, LetterRun>();
  private loggedAt = Number.NEGATIVE_INFINITY;

  constructor(settings: RetrySettings) {
    this.settings = settings;
    this.isEnabled = settings.plan.delivery.retries;
  }

  get isRetrying(): boolean {
    return this.held.size > 0;
  }

  /** Why the route is unhealthy, if a message keeps failing. */
  get problem(): { readonly step: RouteStep; readonly error: unknown } | undefined {
    for (const { step, record, failures, error } of this.held) {
      if (failures >= UNHEALTHY_FAILURES)
        return { step, error: coreErrors.KEEPS_FAILING({ record }, { cause: error }) };
    }
    for (const [step, { count, failure, successes }] of this.letterRuns) {
      if (count >= MAX_CONSECUTIVE_LETTERS && successes === this.successes[step])
        return { step, error: coreErrors.ONLY_DEAD_LETTERS({ count }, { cause: failure.error }) };
    }
    return undefined;
  }

  track(step: RouteStep, record: string): FailingMessage {
    const failure: Failure = {
      step,
      record,
      successesBefore: this.successes[step],
      failures: 0,
      attempts: 0,
      outages: 0,
      error: undefined,
      loggedAt: Number.NEGATIVE_INFINITY,
      failed: (error, isShared = false) => this.failed(failure, error, isShared),
      settled: () => void this.held.delete(failure),
    };
    return failure;
  }

  succeeded(step: RouteStep): void {
    this.successes[step] += 1;
  }

  /** Keeps the counts of a message that goes back to its broker, so that its backoff continues to grow. */
  rememberNacked(identity: string, failure: FailingMessage, step: RouteStep): void {
    const at = this.settings.clock.monotonic();
    if (step === "handler") this.handlerNackedAt = at;
    this.nacked.set(identity, { failure, step, at });
    const [oldest = identity] = this.nacked.keys();
    if (this.nacked.size > MAX_NACKED) this.nacked.delete(oldest);
  }

  takeNacked(identity: string): FailingMessage | undefined {
    const entry = this.nacked.get(identity);
    this.nacked.delete(identity);
    return entry && this.settings.clock.monotonic() - entry.at < REDELIVERY_TIMEOUT_MS ? entry.failure : undefined;
  }

  /** Like `takeNacked`, but only if the handler had failed. The identity is expensive, so it is computed on demand. */
  takeNackedByHandler(identify: () => string): FailingMessage | undefined {
    if (this.settings.clock.monotonic() - this.handlerNackedAt >= REDELIVERY_TIMEOUT_MS) return undefined;

    const identity = identify();
    return this.nacked.get(identity)?.step === "handler" ? this.takeNacked(identity) : undefined;
  }

  /** The connection has closed, so the route holds no message. */
  disconnected(): void {
    this.held.clear();
  }

  private failed(failure: Failure, error: unknown, isShared: boolean): RetryDecision {
    failure.error = error;
    failure.failures += 1;
    this.held.add(failure);

    const [oldest] = this.held;
    if (failure === oldest && failure.failures >= UNHEALTHY_FAILURES) this.settings.onUnhealthy(failure.step, error);

    let decision: RetryDecision;
    if (outageOf(error)) decision = this.afterOutage(failure);
    else if (isShared) decision = retry(error, Math.min(failure.failures - 1, MAX_SHARED_DOUBLINGS));
    else decision = this.afterAttempt(failure);

    if (decision.action === "retry") {
      this.count += 1;
      this.report(failure, decision.delayMs);
    }
    return decision;
  }

  private afterOutage(failure: Failure): RetryDecision {
    const { plan, clock, limitsRetries } = this.settings;
    const now = clock.monotonic();
    const successes = this.successes[failure.step];
    const run = failure.outageRun?.successes === successes ? failure.outageRun : { successes, since: now, count: 0 };
    run.count += 1;
    failure.outageRun = run;

    const requestedMs = requestedDelay(failure.error);
    const isThrottled = findMqbError(failure.error, ({ code }) => code === "MQB_THROTTLED") !== undefined;
    const hasLasted =
      run.count >= Math.max(DEFAULT_MAX_ATTEMPTS, plan.options.maxAttempts) &&
      (!isThrottled || now - run.since >= THROTTLED_DRAIN_MS);
    if (limitsRetries() && (hasLasted || requestedMs > MAX_REQUESTED_DELAY_MS)) return { action: "give_up" };

    this.pausedUntil = Math.max(this.pausedUntil, now + Math.min(requestedMs, MAX_REQUESTED_DELAY_MS));
    return retry(failure.error, failure.outages++);
  }

  private afterAttempt(failure: Failure): RetryDecision {
    const { plan, limitsRetries } = this.settings;
    failure.attempts += 1;

    if (failure.attempts >= plan.options.maxAttempts) {
      if (plan.deadLetter && this.admitLetter(failure)) return { action: "dead_letter" };
      const isLossy = plan.delivery.afterLastAttempt === "drop" && !plan.deadLetter;
      if (limitsRetries() || isLossy) return { action: "give_up" };
    }
    return retry(failure.error, failure.attempts - 1);
  }

  /**
   * Invalid messages that are retried side by side use their last attempt at the same time. So a success between their first
   * failures separates their letters too, and a step is not broken if more messages have passed this one than are failing.
   */
  private admitLetter(failure: Failure): boolean {
    const now = this.settings.clock.monotonic();
    const successes = this.successes[failure.step];
    const latest = this.letterRuns.get(failure.step);
    const isConsecutive = latest?.successes === successes && latest.failure.successesBefore === failure.successesBefore;
    const isException = successes - failure.successesBefore > this.held.size;
    const run = isConsecutive && !isException ? latest : undefined;
    if (run && run.count >= MAX_CONSECUTIVE_LETTERS && now - run.at < LETTER_INTERVAL_MS) return false;

    this.letterRuns.set(failure.step, { count: (run?.count ?? 0) + 1, at: now, failure, successes });
    return true;
  }

  /** Logs each failing message for as long as it fails, but at a limited rate. */
  private report(failure: Failure, delayMs: number): void {
    const { plan, clock, log } = this.settings;
    const now = clock.monotonic();
    if (now - this.loggedAt < LOG_INTERVAL_MS.route || now - failure.loggedAt < LOG_INTERVAL_MS.message) return;
    this.loggedAt = now;
    failure.loggedAt = now;

    const { record, step, failures, error } = failure;
    const times = failures === 1 ? "" : ` ${failures} times`;
    const others = this.held.size > 1 ? ` (${this.held.size} messages are failing)` : "";
    const text = `${record} failed${times} in the ${step}: ${describeError(error)}; retrying in ${delayMs} ms${others}`;

    let hint = findMqbError(error, (link) => link.hint !== undefined)?.hint;
    if (!plan.deadLetter && !outageOf(error))
      hint ??= "to set such messages aside, add dead_letter to the route, or retry and dlq to the output";
    log.warn(`route ${plan.name}: ${text}`, { ...(hint && { hint }), code: codeOf(error), error });
  }
}

function retry(error: unknown, earlierRetries: number): RetryDecision {
  const requestedMs = Math.min(requestedDelay(error), MAX_REQUESTED_DELAY_MS);
  return { action: "retry", delayMs: Math.max(requestedMs, backoffDelay(BACKOFF, earlierRetries)) };
}

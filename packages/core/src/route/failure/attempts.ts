import type { Clock } from "../../contract/clock.ts";
import type {
  FailingMessage,
  FailureCircumstances,
  FailurePolicy,
  Retries,
  RouteStep,
  Verdict,
} from "../../contract/failures.ts";
import type { Logger } from "../../contract/log.ts";
import { coreErrors } from "../../errors/errors.ts";
import { codeOf, describeError, findMqbError, outageOf } from "../../errors/mqb-error.ts";
import { BROKEN_TARGET, decide, type Failure, failureOf, type History, MAX_REQUESTED_DELAY_MS } from "./decide.ts";

const UNHEALTHY_FAILURES = 3;
const LOG_INTERVAL_MS = { route: 5000, message: 30_000 };
/** If a nacked message is not redelivered within this time, the broker has moved it, or another reader has it. */
const REDELIVERY_TIMEOUT_MS = 60_000;
const MAX_NACKED = 10_000;

/** What is known about one failing message. */
interface Tracked extends FailingMessage {
  readonly step: RouteStep;
  readonly record: string;
  /** The step's count of successes at the first failure. */
  readonly successesBefore: number;
  failures: number;
  attempts: number;
  error: unknown;
  loggedAt: number;
  /** Its outages since the step last succeeded with any message. */
  outageRun?: { readonly successes: number; readonly since: number; count: number };
}

/** Dead letters of one step without a success between them. The other members describe the latest one. */
interface LetterRun {
  readonly count: number;
  readonly at: number;
  readonly message: Tracked;
  readonly successes: number;
}

export interface AttemptsSettings {
  readonly route: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Returns the policy of the current connection. */
  readonly policy: () => FailurePolicy;
  /** Called with each failure of the oldest failing message, once that makes the route unhealthy. */
  readonly onUnhealthy: (step: RouteStep, error: unknown) => void;
}

/**
 * Keeps the history of each failing message for `decide`, and reports those messages to the route's log and health. It outlives
 * connections. A failing message is either `held` by the route, or `nacked` until its broker redelivers it.
 */
export class Attempts implements Retries {
  /** The number of retries so far. */
  retries = 0;
  /** The monotonic time until which an overloaded server has asked for no further requests. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  private readonly settings: AttemptsSettings;
  private readonly held = new Set<Tracked>();
  private readonly nacked = new Map<string, { failure: FailingMessage; step: RouteStep; at: number }>();
  private handlerNackedAt = Number.NEGATIVE_INFINITY;
  private readonly successes = { input: 0, handler: 0, output: 0 };
  private readonly letterRuns = new Map<RouteStep, LetterRun>();
  private loggedAt = Number.NEGATIVE_INFINITY;

  constructor(settings: AttemptsSettings) {
    this.settings = settings;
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
    for (const [step, { count, message, successes }] of this.letterRuns) {
      if (count >= BROKEN_TARGET.inARow && successes === this.successes[step])
        return { step, error: coreErrors.ONLY_DEAD_LETTERS({ count }, { cause: message.error }) };
    }
    return undefined;
  }

  track(step: RouteStep, record: string): FailingMessage {
    const message: Tracked = {
      step,
      record,
      successesBefore: this.successes[step],
      failures: 0,
      attempts: 0,
      error: undefined,
      loggedAt: Number.NEGATIVE_INFINITY,
      failed: (error, circumstances) => this.failed(message, error, circumstances),
      retrying: (error) => {
        this.hold(message, error);
        this.report(message, 0);
      },
      settled: () => void this.held.delete(message),
    };
    return message;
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

  private failed(message: Tracked, error: unknown, circumstances: FailureCircumstances = {}): Verdict {
    const policy = this.settings.policy();
    const failure = failureOf(error, message.step, circumstances);
    if (!isRetried(failure, policy)) return decide(policy, failure);

    this.hold(message, error);
    const now = this.settings.clock.monotonic();
    const history = this.count(message, failure, now);
    const verdict = decide(policy, failure, history);

    if (verdict.message === "retry") {
      const pauseMs = failure.class === "outage" ? Math.min(failure.retryAfterMs ?? 0, MAX_REQUESTED_DELAY_MS) : 0;
      this.pausedUntil = Math.max(this.pausedUntil, now + pauseMs);
      this.report(message, verdict.delayMs ?? 0);
    } else if (verdict.message === "dead_letter") {
      const successes = this.successes[message.step];
      this.letterRuns.set(message.step, { count: history.letGoInARow + 1, at: now, message, successes });
    }
    return verdict;
  }

  private hold(message: Tracked, error: unknown): void {
    message.error = error;
    message.failures += 1;
    this.held.add(message);

    const [oldest] = this.held;
    if (message === oldest && message.failures >= UNHEALTHY_FAILURES) this.settings.onUnhealthy(message.step, error);
  }

  /** Counts a failure as an attempt or as an outage, and returns the history that includes it. */
  private count(message: Tracked, failure: Failure, now: number): History {
    const successes = this.successes[message.step];
    if (failure.class === "outage") {
      if (message.outageRun?.successes !== successes) message.outageRun = { successes, since: now, count: 0 };
      message.outageRun.count += 1;
    } else if (!failure.isShared) message.attempts += 1;

    const { failures, attempts, outageRun } = message;
    const streak = this.streakBefore(message);
    return {
      failures,
      attempts,
      outages: outageRun?.count ?? 0,
      outageMs: now - (outageRun?.since ?? now),
      letGoInARow: streak?.count ?? 0,
      msSinceLetGo: now - (streak?.at ?? now),
    };
  }

  /**
   * Returns the streak that this message would continue if it were let go. There is none if the step evidently works:
   * - a message has succeeded since the latest one was let go, or between the first failures of the two;
   * - more messages have succeeded since this one first failed than are failing now.
   */
  private streakBefore(message: Tracked): LetterRun | undefined {
    const successes = this.successes[message.step];
    const streak = this.letterRuns.get(message.step);
    const isConsecutive = streak?.successes === successes && streak.message.successesBefore === message.successesBefore;
    const isException = successes - message.successesBefore > this.held.size;
    return isConsecutive && !isException ? streak : undefined;
  }

  /** Logs each failing message for as long as it fails, but at a limited rate. */
  private report(message: Tracked, delayMs: number): void {
    const { route, clock, log, policy } = this.settings;
    this.retries += 1;
    const now = clock.monotonic();
    if (now - this.loggedAt < LOG_INTERVAL_MS.route || now - message.loggedAt < LOG_INTERVAL_MS.message) return;
    this.loggedAt = now;
    message.loggedAt = now;

    const { record, step, failures, error } = message;
    const times = failures === 1 ? "" : ` ${failures} times`;
    const others = this.held.size > 1 ? ` (${this.held.size} messages are failing)` : "";
    const text = `${record} failed${times} in the ${step}: ${describeError(error)}; retrying in ${delayMs} ms${others}`;

    let hint = findMqbError(error, (link) => link.hint !== undefined)?.hint;
    if (!policy().hasDeadLetter && !outageOf(error))
      hint ??= "to set such messages aside, add dead_letter to the route, or retry and dlq to the output";
    log.warn(`route ${route}: ${text}`, { ...(hint && { hint }), code: codeOf(error), error });
  }
}

/** Whether `decide` may keep the message in memory, so that its history matters. */
function isRetried(failure: Failure, policy: FailurePolicy): boolean {
  if (!policy.retries || failure.hasCaller || failure.hasRequester) return false;
  return failure.class === "transient" || (failure.class === "outage" && !failure.needsReconnect);
}

import type { Clock } from "../../util/clock.ts";
import { sleep } from "../../contract/abort.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import type { FailingMessage, FailureCircumstances, Retries, RouteStep, Verdict } from "../../contract/failures.ts";
import type { Logger } from "../../contract/log.ts";
import type { Waiting } from "../../contract/retry.ts";
import { coreErrors } from "../../errors/errors.ts";
import { codeOf, describeError, findMqbError, outageOf, rootCause } from "../../errors/mqb-error.ts";
import type { Ticket } from "../../message/position.ts";
import type { Advice } from "./advice.ts";
import {
  BROKEN_TARGET,
  besideSuccesses,
  decide,
  type Failure,
  failureOf,
  type History,
  MAX_REQUESTED_DELAY_MS,
  mayRetry,
} from "./decide.ts";
import { POSTPONE } from "./interpret.ts";

const UNHEALTHY_FAILURES = 3;
const PAUSE_POLL_MS = 250;
/** The least time between two warnings, even for a new cause, because each message can fail with its own error. */
const MIN_WARNING_INTERVAL_MS = 5000;

/** A failing message, with what its latest failure means for the other messages of its batch. */
export interface RetriedMessage extends FailingMessage {
  /** The target is unavailable, so the others would fail too. */
  readonly isOutage: boolean;
  /** If others have failed with the same error, one of them is probably the cause, and they should be retried apart. */
  readonly suspectsMessage: boolean;
}

/** What is known about one failing message. */
interface Tracked extends RetriedMessage {
  isOutage: boolean;
  suspectsMessage: boolean;
  readonly step: RouteStep;
  readonly record: string;
  readonly ticket: Ticket | undefined;
  /** The step's count of successes at the first failure. */
  readonly successesBefore: number;
  /** That count at the latest failure. */
  successesAtFailure: number;
  /** The time of the first failure, in Unix milliseconds. */
  readonly since: number;
  failures: number;
  attempts: number;
  error: unknown;
  /** Its outages since the step last succeeded with any message. */
  outageRun?: { readonly successes: number; readonly since: number; count: number };
}

/** The messages that one step has let go after their last attempt, without a success between them. */
interface Streak {
  readonly count: number;
  /** The latest of them, with the monotonic time and the step's count of successes at which it was let go. */
  readonly message: Tracked;
  readonly at: number;
  readonly successes: number;
}

export interface AttemptsSettings {
  readonly clock: Clock;
  readonly log: Logger;
  readonly retryLog: RetryLog;
  readonly advice: Advice;
  /** Returns the policy of the current connection. */
  readonly policy: () => DeliveryPolicy;
  readonly isPaused: () => boolean;
  /** Aborts when the route is told to stop. */
  readonly stopping: AbortSignal;
  /** Called with each failure of the oldest failing message, once that makes the route unhealthy. */
  readonly onUnhealthy: (step: RouteStep, error: unknown) => void;
}

/**
 * Keeps the history of each failing message for `decide`, and reports those messages to the route's log and health.
 *
 * A message is tracked → held → settled or abandoned. It is *held* from its first retry on.
 *
 * Invariants:
 * - Nothing is remembered of a message that went back to its source, so a redelivery starts with a new history.
 * - Streaks outlive connections, so a reconnect does not hide a broken target.
 */
export class Attempts implements Retries {
  /** The number of retries so far. */
  retries = 0;
  /** The monotonic time until which an overloaded server has asked for no further requests. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  readonly successes = { input: 0, handler: 0, output: 0 };
  private readonly settings: AttemptsSettings;
  private readonly held = new Set<Tracked>();
  private readonly streaks = new Map<RouteStep, Streak>();
  private hasWarnedOfStop = false;

  constructor(settings: AttemptsSettings) {
    this.settings = settings;
  }

  get isRetrying(): boolean {
    return this.held.size > 0;
  }

  get isPaused(): boolean {
    return this.settings.isPaused();
  }

  /** Whether a pause holds back a retry. The messages behind it then wait too, or they would overtake it. */
  get isSuspended(): boolean {
    return this.isRetrying && this.isPaused;
  }

  async untilResumed(...signals: (AbortSignal | undefined)[]): Promise<boolean> {
    const { clock, stopping } = this.settings;
    while (this.isPaused) if (!(await sleep(clock, PAUSE_POLL_MS, stopping, ...signals))) return false;
    return true;
  }

  /** Whether a message is held, or a step has had no success since it let one go. */
  get isFailing(): boolean {
    return this.isRetrying || this.openStreaks().length > 0;
  }

  /** Why the route is unhealthy, if a message keeps failing or a step is broken. */
  get problem(): { readonly step: RouteStep; readonly error: unknown } | undefined {
    for (const { step, record, failures, error } of this.held) {
      if (failures >= UNHEALTHY_FAILURES)
        return { step, error: coreErrors.KEEPS_FAILING({ record }, { cause: error }) };
    }

    return this.brokenStep(BROKEN_TARGET.suspect);
  }

  /** Adds the messages that wait in memory to the stored ones. One that has come from the store is still counted there. */
  waiting(stored: Waiting = { messages: 0 }): Waiting {
    const held = [...this.held].filter(({ ticket }) => !ticket?.attempts);
    const since = Math.min(held[0]?.since ?? Infinity, stored.since ?? Infinity);
    return { messages: held.length + stored.messages, ...(since < Infinity && { since }) };
  }

  /** Describes a step that has let at least this many messages go since its last success. */
  brokenStep(inARow: number): Attempts["problem"] {
    const streak = this.openStreaks().find(({ count }) => count >= inARow);
    if (!streak) return undefined;
    const { count, message } = streak;
    return { step: message.step, error: coreErrors.TARGET_BROKEN({ count }, { cause: message.error }) };
  }

  track(step: RouteStep, record: string, ticket?: Ticket): RetriedMessage {
    const message: Tracked = {
      step,
      record,
      ticket,
      successesBefore: this.successes[step],
      successesAtFailure: ticket?.overloadsAlone ? -1 : Number.POSITIVE_INFINITY,
      since: this.settings.clock.now(),
      failures: 0,
      attempts: ticket?.attempts ?? 0,
      error: undefined,
      isOutage: false,
      suspectsMessage: false,
      failed: (error, circumstances) => this.failed(message, error, circumstances),
      retrying: (error) => {
        this.hold(message, error);
        this.reportRetry(message);
      },
      settled: () => void this.held.delete(message),
      abandoned: () => this.abandoned(message),
    };
    return message;
  }

  succeeded(step: RouteStep): void {
    this.successes[step] += 1;
  }

  /** The connection has closed, so the route holds no message. */
  disconnected(): void {
    this.held.clear();
  }

  private failed(message: Tracked, error: unknown, circumstances: FailureCircumstances = {}): Verdict {
    const { ticket } = message;
    if (ticket?.isBehind) return POSTPONE;

    const policy = this.settings.policy();
    const successes = this.successes[message.step];
    const reported = failureOf(error, message.step, circumstances);
    const failure = successes > message.successesAtFailure ? besideSuccesses(reported, error) : reported;
    message.successesAtFailure = successes;
    message.isOutage = failure.class === reported.class && outageOf(error) !== undefined;
    // A first transient failure is probably momentary, so the group stays together for one more send.
    message.suspectsMessage = failure.class === "invalid" || (failure.class === "transient" && message.failures > 0);

    const waitsInMemory = failure.class === "transient" || (failure.class === "outage" && !failure.needsReconnect);
    if (!waitsInMemory || !mayRetry(policy, failure)) return decide(policy, failure);

    const now = this.settings.clock.monotonic();
    this.hold(message, error);
    const history = this.count(message, failure, now);
    const verdict = decide(policy, ticket ? { ...failure, hasTicket: true } : failure, history);

    if (verdict.message === "postpone") {
      ticket!.postpone(verdict.delayMs!, error, history.attempts);
      this.retries += 1;
      this.settings.retryLog.recovered({ isSilent: true });
      return POSTPONE;
    }
    if (verdict.message === "retry") {
      const pauseMs = failure.class === "outage" ? Math.min(failure.retryAfterMs ?? 0, MAX_REQUESTED_DELAY_MS) : 0;
      this.pausedUntil = Math.max(this.pausedUntil, now + pauseMs);
      this.reportRetry(message);
    } else if (verdict.route === "continue") {
      this.streaks.set(message.step, { count: history.letGoInARow + 1, message, at: now, successes });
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
    } else if (!failure.isShared) {
      message.attempts += findMqbError(message.error, (link) => link.attempts !== undefined)?.attempts ?? 1;
    }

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
  private streakBefore(message: Tracked): Streak | undefined {
    const successes = this.successes[message.step];
    const streak = this.streaks.get(message.step);
    const isConsecutive = streak?.successes === successes && streak.message.successesBefore === message.successesBefore;
    const isException = message.ticket?.wasPassed || successes - message.successesBefore > this.held.size;
    return isConsecutive && !isException ? streak : undefined;
  }

  /** The streaks that no success has ended. */
  private openStreaks(): Streak[] {
    return [...this.streaks.values()].filter(({ message, successes }) => successes === this.successes[message.step]);
  }

  private reportRetry({ record, step, failures, error }: Tracked): void {
    const { advice, retryLog, policy } = this.settings;
    this.retries += 1;

    retryLog.retrying(() => {
      // Count distinct records, because the route and a `retry` step can both hold the same message.
      const { size } = new Set(Array.from(this.held, (message) => message.record));
      const others = size > 1 ? ` (${size} messages are failing)` : "";
      const times = failures === 1 ? "" : ` ${failures} times`;
      const text = `${record} failed${times}: ${describeError(error)}${others}`;

      // A drain gives the remedy with its error, if the retries do not help.
      const needsDeadLetter = !policy().hasDeadLetter && !policy().givesUp && !outageOf(error);
      return {
        text,
        error,
        hint: needsDeadLetter ? advice.remedy(error, { class: "transient", step }) : undefined,
      };
    }, MIN_WARNING_INTERVAL_MS);
  }

  /** Warns of the first failing message that a stop gives back. */
  private abandoned(message: Tracked): void {
    const { log, policy, stopping } = this.settings;
    const wasHeld = this.held.delete(message);
    if (!wasHeld || !stopping.aborted || this.hasWarnedOfStop) return;
    this.hasWarnedOfStop = true;

    const { losesAtStop, acksCumulatively } = policy();
    let consequence = "so it will be delivered again";
    if (losesAtStop) consequence = "and the source may not deliver it again";
    else if (acksCumulatively) consequence = "so it and the messages after it will be delivered again";
    log.warn(`stopping while ${message.record} is failing, ${consequence}`, { error: message.error });
  }
}

const REPEAT_MS = 60_000;

export interface RetryWarning {
  /** What has failed, including the error. */
  readonly text: string;
  readonly error: unknown;
  /** Used if the error has no hint. */
  readonly hint?: string | undefined;
  /** A change of it is logged at once. Default: the innermost cause of the error. */
  readonly cause?: string | undefined;
  /** The text says all that is useful, so the entry has neither the error nor a hint. */
  readonly isComplete?: boolean;
}

/** Logs that a route is retrying: once, then each minute or when the cause changes, and finally that it has recovered. */
export class RetryLog {
  private readonly clock: Clock;
  private readonly log: Logger;
  /** The monotonic time of the first failure since the route last worked. */
  private failingSince: number | undefined;
  /** The cause of the latest warning since then. */
  private cause: string | undefined;
  private warnedAt = Number.NEGATIVE_INFINITY;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.clock = clock;
    this.log = log;
  }

  get isFailing(): boolean {
    return this.failingSince !== undefined;
  }

  /**
   * @param describe Called only if a warning may be due.
   * @param minIntervalMs The shortest time since the previous warning, for failures that can be frequent and all differ.
   */
  retrying(describe: () => RetryWarning, minIntervalMs = 0): void {
    const now = this.clock.monotonic();
    this.failingSince ??= now;
    if (now - this.warnedAt < minIntervalMs) return;

    const { text, error, hint: fallback, isComplete, cause = describeError(rootCause(error)) } = describe();
    if (cause === this.cause && now - this.warnedAt < REPEAT_MS) return;

    this.cause = cause;
    this.warnedAt = now;
    const hint = findMqbError(error, (link) => link.hint !== undefined)?.hint ?? fallback;
    const details = isComplete ? {} : { ...(hint && { hint }), error };
    this.log.warn(`${text}; retrying`, { code: codeOf(error), ...details });
  }

  /** Logs nothing unless the failure has had a warning. A postponed message ends it silently, because it has not succeeded. */
  recovered({ isSilent = false } = {}): void {
    if (!isSilent && this.failingSince !== undefined && this.cause !== undefined) {
      const seconds = Math.ceil((this.clock.monotonic() - this.failingSince) / 1000);
      this.log.info(`recovered after ${seconds} s`);
    }
    this.failingSince = undefined;
    this.cause = undefined;
  }
}

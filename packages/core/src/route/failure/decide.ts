// The failure table of docs/routes/failures.md. The route and its input middlewares carry out its verdicts.
//
// | class     | attempts       | then, with dead_letter | then, without               |
// | invalid   | one            | dead letter            | on_error                    |
// | transient | max_attempts   | dead letter            | give it back; a drain fails |
// | outage    | not counted    | keep waiting; a drain fails after a time limit       |
//
// 1. A queue gets a message back with a nack. A log or an ordered route retries it in place. Other sources would lose it.
// 2. A message answers only for itself, so `TaskList` halves a group that has failed together.
// 3. After 100 dead letters or nacks in a row, the target is broken, and only one a minute is let go: dead-lettered or nacked.
// 4. Without dead_letter, a message that its verdict would lose is first saved in the route's letter file.
// 5. If a server is overloaded for one message while it accepts others, that is no outage, but a transient failure.
// 6. A message with a `Ticket` is postponed for a long delay of `retry`. Without dead_letter, its last delay repeats forever.

import { backoffDelay } from "../../contract/backoff.ts";
import type { OnError } from "../../contract/disposition.ts";
import type { FailureCircumstances, FailurePolicy, RouteStep, Verdict } from "../../contract/failures.ts";
import { MAX_MEMORY_DELAY_MS } from "../../contract/retry.ts";
import { classify, type FailureClass } from "../../errors/classify.ts";
import { codeOf, findMqbError, isExhausted, kindOf, outageOf, requestedDelay } from "../../errors/mqb-error.ts";

/** Ten attempts take about ten seconds. */
const BACKOFF = { initialMs: 20, maxMs: 10_000 };
/**
 * The backoff after shared failures doubles at most this often. Each halves its group, so a long delay would only slow
 * that search.
 */
const MAX_SHARED_BACKOFF = 4;
export const MAX_REQUESTED_DELAY_MS = 15 * 60_000;
/**
 * A drain ends after this many failures in one outage. It waits longer for a throttled sink, to outlast a rate limit
 * per minute.
 */
const DRAIN_OUTAGE = { failures: 10, throttledMs: 75_000 };
/**
 * After `inARow` dead letters or nacks in a row, the target counts as broken, and one is allowed per interval. Bad data arrives
 * in runs too, so a streak of `suspect` only makes the route unhealthy, and a longer one fails a drain that ends in it.
 */
export const BROKEN_TARGET = { suspect: 3, inARow: 100, intervalMs: 60_000 };

/** A change event that the sink was not told to apply. Dropping it by default would lose a whole change stream. */
const UNAPPLIED_CHANGE_CODES: readonly unknown[] = ["MQB_CHANGE_NOT_ENABLED", "MQB_CHANGE_NOT_APPENDED"];

const DEAD_LETTER: Verdict = { message: "dead_letter", route: "continue" };

/** One failure of one message. */
export interface Failure extends FailureCircumstances {
  readonly class: FailureClass;
  readonly step: RouteStep;
  /** For a transient failure: it gets no further attempt. */
  readonly isExhausted?: boolean;
  /** For an outage: the endpoint must be opened again. */
  readonly needsReconnect?: boolean;
  /** For an outage: the server is limiting the rate of requests. */
  readonly isThrottled?: boolean;
  /** The shortest delay before the next attempt, in milliseconds. */
  readonly retryAfterMs?: number;
  /** For a skipped message: the route is stopping or failing, instead of reconnecting. */
  readonly isStop?: boolean;
  /** The message is an invalid change event, which only an explicit `on_error: drop` may discard. */
  readonly isUnexpectedChange?: boolean;
  readonly hasTicket?: boolean;
}

/** The failures of a message since it was received, including the current one. */
export interface History {
  readonly failures: number;
  /** Those that count toward `max_attempts`. */
  readonly attempts: number;
  /** Its outages since the step last succeeded with any message, and the milliseconds since the first of them. */
  readonly outages: number;
  readonly outageMs: number;
  /** The messages that the step has let go since its last success, and the milliseconds since the latest of them. */
  readonly letGoInARow: number;
  readonly msSinceLetGo: number;
}

const FIRST_FAILURE: History = { failures: 1, attempts: 1, outages: 0, outageMs: 0, letGoInARow: 0, msSinceLetGo: 0 };

/** Collects what `decide` needs to know about an error. */
export function failureOf(error: unknown, step: RouteStep, circumstances: FailureCircumstances = {}): Failure {
  return {
    ...circumstances,
    class: classify(error),
    step,
    onError: circumstances.onError ?? findMqbError(error, (link) => link.onError !== undefined)?.onError,
    isExhausted: isExhausted(error),
    needsReconnect: kindOf(error, "retryable") === "connection",
    isThrottled: findMqbError(error, ({ code }) => code === "MQB_THROTTLED") !== undefined,
    retryAfterMs: requestedDelay(error),
    isUnexpectedChange: UNAPPLIED_CHANGE_CODES.includes(codeOf(error)),
  };
}

/** Applies rule 5 to a message that has failed before, if another one has passed the step since. */
export function besideSuccesses(failure: Failure, error: unknown): Failure {
  const isOwn = failure.class === "outage" && outageOf(error) === "overloaded";
  return isOwn && !failure.isThrottled && !failure.needsReconnect ? { ...failure, class: "transient" } : failure;
}

/** Decides what becomes of a failed message and of its route. It is pure: it reads no clock, and neither logs nor counts. */
export function decide(policy: FailurePolicy, failure: Failure, history = FIRST_FAILURE): Verdict {
  const verdict = verdictFor(policy, failure, history);
  return policy.hasLetterFile && wouldLose(policy, failure, verdict) ? { ...verdict, isSaved: true } : verdict; // Rule 4.
}

/** Whether the message would be gone, although the configuration does not ask for that and no sender learns of it. */
function wouldLose({ losesAtStop }: FailurePolicy, { hasCaller, isStop }: Failure, verdict: Verdict): boolean {
  const { message, route, isTolerated, sendsErrorReply } = verdict;
  if (isTolerated || sendsErrorReply || hasCaller) return false;
  if (message === "nack") return losesAtStop && (route === "fail" || isStop === true);
  return message === "reject" || message === "drop";
}

function verdictFor(policy: FailurePolicy, failure: Failure, history: History): Verdict {
  switch (failure.class) {
    case "invalid":
      return afterInvalid(policy, failure);
    case "transient":
      return afterTransient(policy, failure, history);
    case "outage":
      return afterOutage(policy, failure, history);
    case "skipped":
      if (failure.isStop && policy.losesAtStop && policy.hasDeadLetter) return DEAD_LETTER;
      return giveBack(policy, "continue");
    case "config":
      return giveBack(policy, "fail");
    case "end":
      return { message: "nack", route: "end" };
  }
}

function afterInvalid(policy: FailurePolicy, failure: Failure): Verdict {
  if (failure.isShared && mayRetry(policy, failure)) return { message: "retry", route: "continue" }; // Rule 2.
  if (policy.hasDeadLetter && failure.onError !== "drop") return DEAD_LETTER;
  return applyOnError(policy, failure);
}

function afterTransient(policy: FailurePolicy, failure: Failure, history: History): Verdict {
  const { hasDeadLetter, afterLastAttempt, givesUp: isDrain } = policy;

  // Waiting callers and loads get the first failure.
  if (failure.hasRequester) return hasDeadLetter ? DEAD_LETTER : errorReply(policy, failure);
  if (!mayRetry(policy, failure)) return giveBack(policy, "continue");

  if (failure.isShared) return retry(failure, Math.min(history.failures, MAX_SHARED_BACKOFF)); // Rule 2.

  const next = nextAttempt(policy, failure, history);
  if (history.attempts < policy.maxAttempts && !failure.isExhausted) return next;
  if (next.message === "postpone" && !hasDeadLetter) return next; // Rule 6.

  // Rule 3: limit what a broken target sends to the dead letters or back to the source.
  if (history.letGoInARow >= BROKEN_TARGET.inARow) {
    if (isDrain) return giveBack(policy, "fail");
    const isTooSoon = history.msSinceLetGo < BROKEN_TARGET.intervalMs;
    if (isTooSoon && policy.afterNack !== "lost") return next;
  }

  if (hasDeadLetter) return DEAD_LETTER;

  // Rule 1. A drain stops only at a message that the source keeps.
  if (afterLastAttempt === "drop") return giveBack(policy, "continue");
  if (isDrain) return giveBack(policy, "fail");
  if (afterLastAttempt === "retry") return next;
  return { message: "nack", route: "continue", delayMs: failure.isExhausted ? backoffMs(failure, Infinity) : 0 };
}

function afterOutage(policy: FailurePolicy, failure: Failure, history: History): Verdict {
  if (failure.hasRequester) return errorReply(policy, failure);
  if (failure.needsReconnect) return giveBack(policy, "reconnect");
  if (!mayRetry(policy, failure)) return giveBack(policy, "continue");
  if (policy.givesUp && hasLastedTooLong(policy, failure, history)) return giveBack(policy, "fail");
  return retry(failure, history.failures);
}

/** Whether the route may try the message again, because neither a caller nor a load needs the first result. */
export function mayRetry(policy: FailurePolicy, { hasCaller, hasRequester }: Failure): boolean {
  return policy.retries && !hasCaller && !hasRequester;
}

/** @param failures The number of failures by which the delay has grown, from 1. */
function retry(failure: Failure, failures: number): Verdict {
  return { message: "retry", route: "continue", delayMs: backoffMs(failure, failures) };
}

/** Retries a transient failure after the route's own delay, if it has `retry`. */
function nextAttempt({ retryDelaysMs: delays }: FailurePolicy, failure: Failure, { attempts }: History): Verdict {
  if (!delays) return retry(failure, attempts);

  const delayMs = Math.max(requestedMs(failure), delays[Math.min(attempts, delays.length) - 1]!);
  const isStored = failure.hasTicket && delayMs > MAX_MEMORY_DELAY_MS;
  return { message: isStored ? "postpone" : "retry", route: "continue", delayMs };
}

/** Nacks a message. If its source cannot redeliver it, it goes to `dead_letter`, or else rule 4 applies. */
function giveBack({ afterNack, hasDeadLetter }: FailurePolicy, route: Verdict["route"]): Verdict {
  if (afterNack !== "lost") return { message: "nack", route };
  return { message: hasDeadLetter ? "dead_letter" : "drop", route };
}

/** Applies `on_error` to an invalid message. A route stops at it only if the source keeps it and no caller is waiting. */
function applyOnError(policy: FailurePolicy, failure: Failure): Verdict {
  const onError = onErrorOf(policy, failure);
  const { hasRequester: sendsErrorReply } = failure;

  const stoppingLoses = policy.afterNack === "lost" || (policy.limitsDeliveries && policy.hasLetterFile);
  if (onError !== "fail" || stoppingLoses)
    return { message: "reject", route: "continue", isTolerated: onError === "tolerate", sendsErrorReply };
  if (sendsErrorReply || policy.afterNack === "returned")
    return { message: "return", route: "continue", sendsErrorReply };
  return { message: "nack", route: "fail" };
}

/** A component's own `on_error` overrides the route's. */
function onErrorOf(policy: FailurePolicy, { onError, isUnexpectedChange }: Failure): OnError | "tolerate" {
  if (onError) return onError === "drop" ? "tolerate" : "fail";
  return isUnexpectedChange && policy.onInvalid === "drop" ? "fail" : policy.onInvalid;
}

function errorReply(policy: FailurePolicy, failure: Failure): Verdict {
  // Reconnect only for the output. It would not repair a connection that belongs to the handler, and would fail the other requests.
  const route = failure.needsReconnect && failure.step === "output" ? "reconnect" : "continue";
  return { message: "return", route, sendsErrorReply: true, isTolerated: onErrorOf(policy, failure) === "tolerate" };
}

function hasLastedTooLong({ maxAttempts }: FailurePolicy, failure: Failure, { outages, outageMs }: History): boolean {
  if ((failure.retryAfterMs ?? 0) > MAX_REQUESTED_DELAY_MS) return true;
  if (failure.isThrottled && outageMs < DRAIN_OUTAGE.throttledMs) return false;
  return outages >= Math.max(DRAIN_OUTAGE.failures, maxAttempts);
}

function backoffMs(failure: Failure, failures: number): number {
  return Math.max(requestedMs(failure), backoffDelay(BACKOFF, failures - 1));
}

function requestedMs({ retryAfterMs = 0 }: Failure): number {
  return Math.min(retryAfterMs, MAX_REQUESTED_DELAY_MS);
}

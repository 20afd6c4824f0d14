// The failure table of docs/routes/failures.md. Nothing else decides what becomes of a failed message.

import { backoffDelay } from "../../contract/backoff.ts";
import type { OnError } from "../../contract/disposition.ts";
import type { FailureCircumstances, FailurePolicy, RouteStep, Verdict } from "../../contract/failures.ts";
import { classify, type FailureClass } from "../../errors/classify.ts";
import { codeOf, findMqbError, kindOf, requestedDelay } from "../../errors/mqb-error.ts";

/** Ten attempts take about ten seconds. */
const BACKOFF = { initialMs: 20, maxMs: 10_000 };
/** Each shared failure halves its group, so there are few of them, and a long delay would only slow that search. */
const MAX_SHARED_DOUBLINGS = 3;
export const MAX_REQUESTED_DELAY_MS = 15 * 60_000;
/** A drain retries an outage at least this often. It waits longer for a throttled sink, to outlast a rate limit per minute. */
const DRAIN_OUTAGE = { failures: 10, throttledMs: 75_000 };
/** So many dead letters in a row suggest that the target is broken. From then on, one is allowed per interval. */
export const BROKEN_TARGET = { inARow: 3, intervalMs: 60_000 };

/** A change event that the sink was not told to apply. Dropping it by default would lose a whole change stream. */
const CHANGE_NOT_ENABLED = "MQB_CHANGE_NOT_ENABLED";

/** One failure of one message. */
export interface Failure extends FailureCircumstances {
  readonly class: FailureClass;
  readonly step: RouteStep;
  /** For an outage: the endpoint must be opened again. */
  readonly needsReconnect?: boolean;
  /** For an outage: the server is limiting the rate of requests. */
  readonly isThrottled?: boolean;
  /** The shortest delay before the next attempt, in milliseconds. */
  readonly retryAfterMs?: number;
  /** The message is an invalid change event, which only an explicit `on_error: drop` may discard. */
  readonly isUnexpectedChange?: boolean;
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
    needsReconnect: kindOf(error, "retryable") === "connection",
    isThrottled: findMqbError(error, ({ code }) => code === "MQB_THROTTLED") !== undefined,
    retryAfterMs: requestedDelay(error),
    isUnexpectedChange: codeOf(error) === CHANGE_NOT_ENABLED,
  };
}

/** Decides what becomes of a failed message and of its route. It is pure: it reads no clock, and neither logs nor counts. */
export function decide(policy: FailurePolicy, failure: Failure, history = FIRST_FAILURE): Verdict {
  const { hasDeadLetter, givesUp: isDrain } = policy;
  const mayRetry = policy.retries && !failure.hasCaller;
  const retry = (doublings: number): Verdict => ({ ...RETRY, delayMs: backoffMs(failure, doublings) });

  switch (failure.class) {
    case "invalid":
      if (hasDeadLetter && failure.onError !== "drop") return DEAD_LETTER;
      return applyOnError(policy, failure);

    case "transient": {
      if (failure.hasRequester) return hasDeadLetter ? DEAD_LETTER : errorReply(policy, failure, "continue");
      if (!mayRetry) return giveBack(policy, "continue");
      if (failure.isShared) return retry(Math.min(history.failures - 1, MAX_SHARED_DOUBLINGS));
      if (history.attempts < policy.maxAttempts) return retry(history.attempts - 1);

      const isBroken = history.letGoInARow >= BROKEN_TARGET.inARow && history.msSinceLetGo < BROKEN_TARGET.intervalMs;
      if (hasDeadLetter && !isBroken) return DEAD_LETTER;
      if (!hasDeadLetter && policy.afterLastAttempt === "drop") return giveBack(policy, "continue");
      return isDrain ? giveBack(policy, "fail") : retry(history.attempts - 1);
    }

    case "outage":
      if (failure.hasRequester) return errorReply(policy, failure, reconnectsForRequest(failure));
      if (failure.needsReconnect) return giveBack(policy, "reconnect");
      if (!mayRetry) return giveBack(policy, "continue");
      if (isDrain && hasLastedTooLong(policy, failure, history)) return giveBack(policy, "fail");
      return retry(history.failures - 1);

    case "skipped":
      return giveBack(policy, "continue");

    case "config":
      return giveBack(policy, "fail");

    case "end":
      return { message: "nack", route: "end" };
  }
}

const RETRY: Verdict = { message: "retry", route: "continue" };
const DEAD_LETTER: Verdict = { message: "dead_letter", route: "continue" };

/** Nacks a message, unless its source would lose it. */
function giveBack(policy: FailurePolicy, route: Verdict["route"]): Verdict {
  return { message: policy.afterNack === "lost" ? "drop" : "nack", route };
}

/** Applies `on_error` to an invalid message. A route stops at it only if the source keeps it and nobody waits for it. */
function applyOnError(policy: FailurePolicy, failure: Failure): Verdict {
  const onError = onErrorOf(policy, failure);
  const { hasRequester: sendsErrorReply } = failure;

  if (onError !== "fail" || policy.afterNack === "lost")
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

function errorReply(policy: FailurePolicy, failure: Failure, route: Verdict["route"]): Verdict {
  return { message: "return", route, sendsErrorReply: true, isTolerated: onErrorOf(policy, failure) === "tolerate" };
}

/** A reconnect would fail the other requesters, and would not repair a connection that belongs to the handler. */
function reconnectsForRequest({ needsReconnect, step }: Failure): Verdict["route"] {
  return needsReconnect && step === "output" ? "reconnect" : "continue";
}

function hasLastedTooLong({ maxAttempts }: FailurePolicy, failure: Failure, { outages, outageMs }: History): boolean {
  if ((failure.retryAfterMs ?? 0) > MAX_REQUESTED_DELAY_MS) return true;
  if (failure.isThrottled && outageMs < DRAIN_OUTAGE.throttledMs) return false;
  return outages >= Math.max(DRAIN_OUTAGE.failures, maxAttempts);
}

function backoffMs({ retryAfterMs = 0 }: Failure, doublings: number): number {
  return Math.max(Math.min(retryAfterMs, MAX_REQUESTED_DELAY_MS), backoffDelay(BACKOFF, doublings));
}

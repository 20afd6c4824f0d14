// Turns errors into the facts and verdicts that the stages act on, so that no stage has to inspect an error.

import type { Outcome } from "../../contract/disposition.ts";
import type { FailurePolicy, RouteStep, Verdict } from "../../contract/failures.ts";
import { classify } from "../../errors/classify.ts";
import { asError, isNotAttempted, kindOf, rootCause } from "../../errors/mqb-error.ts";
import type { ConnectionEnd, Ending } from "../state/phase.ts";
import { type Advice, stopError } from "./advice.ts";
import { decide, failureOf } from "./decide.ts";

export const POSTPONE: Verdict = { message: "postpone", route: "continue" };
export type Success = Exclude<Outcome, { type: "failed" }>;

/** A message that a send has not delivered. */
export interface SendFailure {
  readonly type: "failed";
  readonly error: unknown;
  /** The sink has not attempted it, so this is no failure of the message. */
  readonly isSkipped: boolean;
  /** The number of messages of which any one may have caused the error, including this one. */
  readonly groupSize: number;
}

export type SendOutcome = Success | SendFailure;

export function isSuccess(outcome: Outcome): outcome is Success {
  return outcome.type !== "failed";
}

/**
 * Finds out which messages of a send were skipped, and which share a failure. Failures are compared by their root cause, because
 * a middleware may wrap one error once per message.
 * @param hasRejected The send has failed as a whole. Otherwise a sink that calls a message invalid has examined that message.
 */
export function interpretSend(outcomes: readonly Outcome[], hasRejected: boolean): readonly SendOutcome[] {
  if (outcomes.every(isSuccess)) return outcomes;

  const counts = new Map<unknown, number>();
  for (const outcome of outcomes) {
    if (isSuccess(outcome)) continue;
    const cause = rootCause(outcome.error);
    counts.set(cause, (counts.get(cause) ?? 0) + 1);
  }

  return outcomes.map((outcome) => {
    if (isSuccess(outcome)) return outcome;

    const { error } = outcome;
    const isOwnFailure = !hasRejected && classify(error) === "invalid";
    const groupSize = isOwnFailure ? 1 : (counts.get(rootCause(error)) ?? 1);
    return { type: "failed", error, isSkipped: isNotAttempted(error), groupSize };
  });
}

/** Returns the end of a connection whose source has thrown, or whose endpoint could not be opened. */
export function connectionEndOf(thrown: unknown): ConnectionEnd {
  const kind = kindOf(thrown, "connection");
  const error = asError(thrown);
  if (kind === "end") return { reason: "end", error };
  return { reason: kind === "permanent" || kind === "config" ? "failed" : "connection", error };
}

/** Returns the error with which a message ends its connection or route. It names the record if that may be the cause. */
export function endingError(advice: Advice | undefined, step: RouteStep, record: string, error: unknown): unknown {
  const failure = failureOf(error, step);
  const mayBeRecord = failure.class === "invalid" || failure.class === "transient";
  return mayBeRecord ? stopError(record, error, failure, advice) : error;
}

/** Decides about a message whose dead letter could not be written. */
export function verdictAfterDeadLetter(policy: FailurePolicy, step: RouteStep, error: unknown): Verdict {
  return decide({ ...policy, hasDeadLetter: false, hasLetterFile: false }, failureOf(error, step));
}

/**
 * Decides about the messages that a batch leaves unfinished, without a failure of their own.
 * @param ending Set if another message of the batch has ended the connection.
 * @param isStopping The route was told to stop.
 */
export function verdictForUnfinished(policy: FailurePolicy, ending: Ending | undefined, isStopping: boolean): Verdict {
  const isStop = isStopping || ending?.route === "fail";
  return decide(policy, { class: ending?.route === "end" ? "end" : "skipped", step: "output", isStop });
}

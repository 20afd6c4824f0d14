import type { FailurePolicy } from "../../contract/failures.ts";
import { coreErrors } from "../../errors/errors.ts";
import { findMqbError, type MqbError } from "../../errors/mqb-error.ts";
import type { Failure } from "./decide.ts";

/**
 * Returns the error of a route that fails at a message. Its hint starts with that of the cause.
 * @param record The message's location in its source, or its id.
 */
export function stopError(record: string, cause: unknown, failure: Failure, policy: FailurePolicy): MqbError {
  const remedy = findMqbError(cause, ({ hint }) => hint !== undefined)?.hint;
  const isLost = policy.afterNack === "lost";
  return coreErrors.MESSAGE_FAILED({ record, isLost, side: sideOf(failure, policy), remedy }, { cause });
}

function sideOf({ class: failureClass, step, onError }: Failure, { hasDeadLetter }: FailurePolicy) {
  if (failureClass === "outage") return "outage";
  if (step === "handler" && !hasDeadLetter) return "handler";
  if (failureClass === "transient") return hasDeadLetter ? "letters" : "attempts";
  if (onError) return "component";
  return step === "input" ? "input" : "output";
}

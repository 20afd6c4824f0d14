import { isExhausted, isNotAttempted, kindOf, outageOf } from "./mqb-error.ts";

/**
 * The row of the failure table that applies to a message.
 * - `invalid`: another attempt cannot succeed.
 * - `transient`: another attempt may succeed, and the message may be the cause.
 * - `outage`: any message would fail.
 * - `config`: the route is misconfigured.
 * - `end`: the sink accepts no more, like a closed pipe.
 * - `skipped`: the message was not attempted, so it has not failed.
 */
export type FailureClass = "invalid" | "transient" | "outage" | "config" | "end" | "skipped";

/** Returns the class of an error from a step, a handler or a sink. An unknown error is `transient`. */
export function classify(error: unknown): FailureClass {
  if (isNotAttempted(error)) return "skipped";

  const kind = kindOf(error, "retryable");
  if (kind === "config" || kind === "end") return kind;
  // A step may have wrapped an exhausted error, whose message is not invalid.
  if (kind === "permanent" && !isExhausted(error)) return "invalid";
  return kind === "connection" || outageOf(error) ? "outage" : "transient";
}

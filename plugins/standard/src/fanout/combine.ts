import { ACCEPTED, isExhausted, kindOf, type Outcome } from "@mqb/core/plugin";

/** The most severe error determines the outcome of a message. */
const SEVERITY = { permanent: 0, retryable: 1, connection: 2, end: 3, config: 4 };

/** Combines the outcomes of one message across legs: it fails if any leg failed; otherwise the first reply wins. */
export function combine(outcomes: readonly Outcome[]): Outcome {
  let failure: Outcome | undefined;
  let worst = -1;
  for (const outcome of outcomes) {
    if (outcome.type !== "failed") continue;
    const severity = SEVERITY[kindOf(outcome.error, "retryable")];
    if (severity > worst) [failure, worst] = [outcome, severity];
  }
  return failure ?? success(outcomes);
}

/** Whether a message with this outcome may be redelivered. */
export function mayBeRedelivered(outcome: Outcome): boolean {
  return (
    outcome.type === "failed" && (kindOf(outcome.error, "retryable") !== "permanent" || isExhausted(outcome.error))
  );
}

function success(outcomes: readonly Outcome[]): Outcome {
  const reply = outcomes.find((one) => one.type === "replied");
  if (reply) return reply;
  if (outcomes.some((one) => one.type === "accepted")) return ACCEPTED;
  return outcomes.find((one) => one.type === "dead_lettered") ?? outcomes[0]!;
}

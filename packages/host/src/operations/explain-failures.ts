// Puts the failure table of docs/routes/failures.md into words for one route. Core's `decide` implements that table.

import type { ResolvedEndpoint, RoutePlan } from "@mqb/core";
import { letterFilePath } from "@mqb/core/unstable";
import { MAX_MEMORY_DELAY_MS } from "@mqb/sdk/unstable";
import { totalsStepOf } from "./storing-steps.ts";

/** Says what becomes of an invalid message, of one that fails transiently, and of one during an outage. */
export function explainFailures(plan: RoutePlan): string[] {
  return [
    ...dlqSteps(plan.output),
    `An invalid message, such as malformed JSON, ${afterInvalid(plan)}.`,
    ...(plan.delivery.retries && !plan.responds ? withRetries(plan) : withoutRetries(plan)),
  ];
}

/** Lists the messages that can fail to reach the target and are not kept anywhere. */
export function explainLosses(plan: RoutePlan): string[] {
  const { input, output, delivery, responds } = plan;
  const { hasDeadLetter, onInvalid, losesAtStop } = delivery;
  const losses: string[] = [];

  if (losesAtStop) losses.push("Messages in flight when the process crashes, because the source does not keep them.");
  if (input.input.omissions !== undefined) losses.push(input.input.omissions);
  if (!output.output.confirms) losses.push("Messages that the target loses, because it does not confirm writes.");

  if (!hasDeadLetter && !responds) {
    const exception = dlqSteps(output).length > 0 ? ", except those that dlq takes" : "";
    if (onInvalid === "tolerate") losses.push(`Invalid messages${exception}. Remove on_error: drop to keep them.`);

    if (!delivery.givesUp && (delivery.afterLastAttempt === "nack" || mayBeQueue(plan)))
      losses.push("Messages that keep failing, if the broker has a delivery limit but no dead-letter queue.");
  }

  return losses.length > 0 ? losses : ["Nothing, except messages that a step is configured to discard."];
}

function afterInvalid({ name, deadLetter, delivery, responds }: RoutePlan): string {
  if (deadLetter) return `becomes a dead letter in ${deadLetter.label}`;
  if (responds) return "gets an error reply";
  if (delivery.onInvalid === "tolerate") return "is logged and dropped (on_error: drop)";

  const continues = delivery.afterNack === "lost" || delivery.onInvalid === "drop";
  if (continues && delivery.hasLetterFile) return `becomes a dead letter in ${letterFilePath(name)}`;
  if (delivery.afterNack === "returned") return "is rejected, and its sender gets the error";
  return "stops the route, and is not acknowledged (on_error: fail)";
}

function withoutRetries({ load, deadLetter, responds }: RoutePlan): string[] {
  if (load) return ["The target is written as one unit, so a failed write is not retried on its own."];

  const failures = ["After a transient failure or during an outage, the sender gets the error and must retry."];
  if (responds && deadLetter) failures.push("A request that has failed transiently also becomes a dead letter.");
  return failures;
}

function withRetries(plan: RoutePlan): string[] {
  const { maxAttempts, givesUp, afterNack, hasDeadLetter } = plan.delivery;
  const hasRetryStep = plan.output.middlewares.some(({ definition }) => definition.commands?.role === "retry");
  const failures: string[] = [];

  const subject = "After a transient failure, such as a timeout,";
  const outcome = afterAttempts(plan);
  const attempts = hasRetryStep
    ? "a write gets the attempts of the retry step"
    : `a message gets up to ${maxAttempts} attempts`;
  failures.push(
    outcome ? `${subject} ${attempts}. Then ${outcome}.` : `${subject} a message is retried until it succeeds.`,
  );

  const isLimited = hasDeadLetter || (outcome !== undefined && !givesUp);
  if (isLimited && afterNack !== "lost") {
    const reaction = givesUp ? "exits with an error at the next" : "gives up on at most one a minute";
    failures.push(`After 100 such messages in a row, mqb assumes that the target is broken, and ${reaction}.`);
    if (givesUp) failures.push("It also exits with an error if the source ends after more than three in a row.");
  }

  failures.push(
    givesUp
      ? "During an outage, such as a lost connection, the route retries for a limited time and then fails."
      : "During an outage, such as a lost connection, the route waits and retries without using up attempts.",
  );
  return failures;
}

/** What becomes of a message after its last attempt, or `undefined` if the route keeps retrying it. */
export function afterAttempts(plan: RoutePlan): string | undefined {
  const { delivery } = plan;
  if (delivery.hasDeadLetter) return "it becomes a dead letter";
  if (staysStored(plan)) return undefined;
  if (delivery.afterLastAttempt === "drop") return `it becomes a dead letter in ${letterFilePath(plan.name)}`;
  if (delivery.givesUp) return "the route fails, and the message is not acknowledged";
  if (delivery.afterLastAttempt === "nack") return "it is nacked, and the source delivers it again";
  return mayBeQueue(plan) ? "it is nacked if the source is a queue, and otherwise retried" : undefined;
}

/** Without `dead_letter`, a message is stored again after its last attempt if the next delay is long. */
function staysStored({ retry, delivery }: RoutePlan): boolean {
  if (retry?.store === undefined) return false;

  const next = Math.min(delivery.maxAttempts, retry.delaysMs.length) - 1;
  return retry.delaysMs.slice(next).every((ms) => ms > MAX_MEMORY_DELAY_MS);
}

/** Some sources learn only after connecting whether they read a queue or a log, as RabbitMQ's does. */
function mayBeQueue(plan: RoutePlan): boolean {
  // With `retry`, a queue gets a message back only after an explicit `max_attempts`, and never from a store.
  if (totalsStepOf(plan) || plan.retry?.hasDefaultAttempts || plan.retry?.store !== undefined) return false;

  const { input, order } = plan;
  const { listener, positions } = input.input;
  return order.scope === "none" && input.hints.scaling === "shared" && positions === "none" && !listener;
}

/** Describes the `dlq` steps of a target and of its branches. */
function dlqSteps({ label, middlewares, children }: ResolvedEndpoint): string[] {
  const stores = middlewares.filter(({ definition }) => definition.deadLetters).flatMap((step) => step.children);
  const own = stores.map(
    (store) =>
      `The step dlq sends a message to ${store.label} if ${label} rejects it, or if a retry step gives up on it. The following applies to other failures.`,
  );

  const branches = children.filter((child) => !middlewares.some((step) => step.children.includes(child)));
  return [...own, ...branches.flatMap(dlqSteps)];
}

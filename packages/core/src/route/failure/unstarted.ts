// A source that cannot redeliver has messages at a stop that no step has seen. This module saves them as dead letters.

import { openSteps } from "../open/open.ts";
import type { OpenScope } from "../open/scope.ts";
import type { RoutePlan } from "../../config/check-route.ts";
import { formatPath } from "../../util/path.ts";
import type { ResolvedMiddleware } from "../../config/resolve.ts";
import { failed, type Outcome } from "../../contract/disposition.ts";
import type { DeadLetters, FailedMessage } from "../../contract/failures.ts";
import { batchOf, type MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import { HANDLER, type PlannedStep, stepsBefore } from "./passed-steps.ts";

/**
 * Passes the messages through the route's leading steps that call nothing, so that a field that these hide is in no letter. A
 * message that fails in one of them is saved as that step received it. Each letter records its progress, so it can be replayed.
 * @param failures All have the same error.
 * @param scope Not linked to the route's counters or acks.
 * @returns The same outcome for all of them.
 */
export async function saveUnstarted(
  failures: readonly FailedMessage[],
  letters: DeadLetters,
  plan: RoutePlan,
  scope: OpenScope,
): Promise<readonly Outcome[]> {
  const { error } = failures[0]!;
  const save = async (messages: readonly Message[], at: string): Promise<void> => {
    const unsaved = messages.map((message) => ({ message, error, attempts: 0, location: undefined }));
    const outcomes = await letters.write("input", unsaved, scope.signal, at);
    const failure = outcomes.find((outcome) => outcome.type === "failed");
    if (failure) throw failure.error;
  };

  try {
    let messages = failures.map(({ message }) => message);
    let at = HANDLER;
    const steps = stepsBefore(plan, HANDLER)!;
    for (const [index, step] of steps.entries()) {
      if (standsBeforeEdit(steps.slice(index))) continue;

      // A message does not record its branch of the source, so its progress is unknown.
      const path = step.kind === "middleware" ? formatPath(step.middleware.path) : "input";
      if (step.kind !== "middleware" || !step.middleware.effects?.isPure) {
        at = path;
        break;
      }
      const { results, rejected } = await apply(step.middleware, messages, plan, scope);
      await save(rejected, path);
      messages = results;
    }
    await save(messages, at);
    return failures.map(() => ({ type: "dead_lettered", error }));
  } catch (cause) {
    return failures.map(() => failed(cause));
  }
}

/**
 * Whether to skip the first of the steps, so that the messages reach a later `edit`. That applies to a step such as
 * `deduplication`, which changes no message, but is not pure and so cannot run at a stop.
 */
function standsBeforeEdit(steps: readonly PlannedStep[]): boolean {
  const middlewares = steps.map((step) => (step.kind === "middleware" ? step.middleware : undefined));
  const changing = middlewares.findIndex((one) => !one?.definition.preservesPayload || one.effects?.writes);
  return changing > 0 && !middlewares[0]!.effects?.isPure && middlewares[changing]?.effects?.isPure === true;
}

async function apply(step: ResolvedMiddleware, messages: readonly Message[], plan: RoutePlan, scope: OpenScope) {
  const results: Message[] = [];
  const collect = async (batch: MessageBatch): Promise<undefined> => {
    for (const message of batch) results.push(message.detach());
  };

  const publisher = await openSteps([step], { send: collect, close: async () => {} }, plan.output, scope);
  try {
    const outcomes = await publisher.send(batchOf(messages), scope.signal);
    return { results, rejected: messages.filter((_, index) => outcomes?.[index]?.type === "failed") };
  } finally {
    await publisher.close();
  }
}

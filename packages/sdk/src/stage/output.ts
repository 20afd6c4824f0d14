import {
  ACCEPTED,
  codeOf,
  FILTERED,
  failed,
  kindOf,
  type MessageBatch,
  type MiddlewareContext,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
} from "@mqb/core/plugin";
import { once } from "../async.ts";
import { errors } from "../errors.ts";
import type {} from "./unsafe-members.ts";
import { partsBefore, runAll, StageRunner } from "./runner.ts";
import type { Rejection, Stage, StageResult } from "./types.ts";

/** Applies a stage to what is sent to `inner`. */
export function stagePublisher(
  inner: Publisher,
  stage: Stage,
  context: MiddlewareContext<OutputCapabilities>,
): Publisher {
  const runner = new StageRunner(stage, inner, context);
  /** For each batch that was prepared and not sent yet, a function that returns its result or throws its error. */
  const prepared = new WeakMap<MessageBatch, () => StageResult>();

  function prepare(batch: MessageBatch): void {
    if (batch.length === 0) return;
    try {
      const result = runner.process(batch, batch.length) as StageResult;
      prepared.set(batch, () => result);
      if (result.batch.length > 0) inner.unsafePrepareSend?.(result.batch);
    } catch (error) {
      prepared.set(batch, () => {
        throw error;
      });
    }
  }

  const flush = (): Promise<void> =>
    runAll(
      () => inner.flush?.(),
      () => stage.flush?.(),
    );

  return {
    async send(batch, signal) {
      if (batch.length === 0) return inner.send(batch, signal);
      const takePrepared = prepared.get(batch);
      // A retry processes the batch again, because the result's buffer may be recycled.
      prepared.delete(batch);
      const processed = takePrepared ? takePrepared() : runner.process(batch, batch.length, signal);
      const result = processed instanceof Promise ? await processed : processed;
      const outcomes = await sendResult(inner, batch.length, result, context, signal);
      if (context.below.unsafeBufferReuse) result.unsafeRelease?.();
      return result.onSent ? result.onSent(outcomes, signal) : outcomes;
    },
    close: once(() => runner.close()),
    ...runner.statusMember(),
    ...((inner.flush || stage.flush) && { flush }),
    ...(stage.unsafeRunsEarly && { unsafePrepareSend: prepare }),
  };
}

/**
 * Sends the result of a stage, and returns one outcome for each of the `length` messages that it received. A rejected message
 * fails, so that a `dlq` can take it. If it stops the route instead, the messages after it are not sent.
 */
async function sendResult(
  inner: Publisher,
  length: number,
  result: StageResult,
  context: OpenContext,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  if (!result.origins) return await inner.send(result.batch, signal);
  const { rejected = [] } = result;
  const stops = ({ onError }: Rejection): boolean => context.accounting.policy.action(onError) === "stop";
  const stop = context.failsToRoute ? rejected.find(stops) : undefined;
  const merged = new Array<Outcome>(length).fill(FILTERED);
  for (const { index, error, onError } of rejected)
    merged[index] = onError === "drop" ? { type: "filtered", error } : failed(error);
  if (stop) merged.fill(failed(errors.NOT_ATTEMPTED({ target: context.path })), stop.index + 1);
  const { batch, origins } = partsBefore(stop?.index ?? length, result.batch, result.origins);
  let outcomes: readonly Outcome[] | undefined;
  try {
    if (batch.length > 0) outcomes = await inner.send(batch, signal);
  } catch (error) {
    outcomes = new Array<Outcome>(batch.length).fill(failed(error));
  }
  for (let part = 0; part < origins.length; part++) {
    const index = origins[part]!;
    const outcome = outcomes ? outcomes[part]! : ACCEPTED;
    if (merged[index] === FILTERED || precedence(outcome) > precedence(merged[index]!)) merged[index] = outcome;
  }
  return merged;
}

const PRECEDENCE = { filtered: 0, deduplicated: 1, accepted: 2, replied: 3, dead_lettered: 4 };

/** Ranks the outcomes of a message's parts. A transient failure outranks a permanent one, because it must be retried. */
function precedence(outcome: Outcome): number {
  if (outcome.type !== "failed") return PRECEDENCE[outcome.type];
  if (codeOf(outcome.error) === errors.NOT_ATTEMPTED.code) return 5;
  return kindOf(outcome.error, "retryable") === "permanent" ? 6 : 7;
}

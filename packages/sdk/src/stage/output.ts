import {
  ACCEPTED,
  failed,
  FILTERED,
  findMqbError,
  isNotAttempted,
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
 * fails, so that a `dlq` can take it. If it stops the route, or must not be overtaken, the messages after it are not sent.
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
  const stop = rejected.find((rejection) => blocksLater(rejection, context));
  const merged = new Array<Outcome>(length).fill(FILTERED);
  for (const { index, error, onError } of rejected)
    merged[index] = onError === "drop" ? { type: "filtered", error } : failed(error);
  if (stop) merged.fill(failed(errors.NOT_ATTEMPTED({ target: context.path })), stop.index + 1);
  const { batch, origins } = partsBefore(stop?.index ?? length, result.batch, result.origins);
  let outcomes = await trySend(inner, batch, signal);
  if (outcomes?.some(isSkipped))
    outcomes = await finishStartedMessage(inner, { batch, origins, outcomes }, context, signal);

  for (let part = 0; part < origins.length; part++) {
    const index = origins[part]!;
    const outcome = outcomes ? outcomes[part]! : ACCEPTED;
    if (merged[index] === FILTERED || precedence(outcome, context) > precedence(merged[index]!, context))
      merged[index] = outcome;
  }
  return merged;
}

function blocksLater({ error, onError }: Rejection, context: OpenContext): boolean {
  if (isNotAttempted(error)) return true;
  if (context.keepsOrder && onError !== "drop" && kindOf(error, "retryable") !== "permanent") return true;
  return stopsRoute(onError, context);
}

function stopsRoute(onError: Rejection["onError"], { failsToRoute, accounting }: OpenContext): boolean {
  return failsToRoute === true && accounting.policy.action(onError) === "stop";
}

async function trySend(
  inner: Publisher,
  batch: MessageBatch,
  signal: AbortSignal,
): Promise<readonly Outcome[] | undefined> {
  try {
    return batch.length > 0 ? await inner.send(batch, signal) : undefined;
  } catch (error) {
    return new Array<Outcome>(batch.length).fill(failed(error));
  }
}

/** The messages that a stage produced, the index of the original of each, and the result of sending them. */
interface SentParts {
  readonly batch: MessageBatch;
  readonly origins: Uint32Array;
  readonly outcomes: readonly Outcome[];
}

/**
 * Sends the remaining parts of a message in which the sink has stopped, for example after a part became a dead letter. The route
 * can only send the whole message again, which would repeat its first parts and stop at the same one.
 */
async function finishStartedMessage(
  inner: Publisher,
  sent: SentParts,
  context: OpenContext,
  signal: AbortSignal,
): Promise<readonly Outcome[]> {
  const { batch, origins } = sent;
  const outcomes = sent.outcomes.slice();
  const origin = origins[outcomes.findIndex(isSkipped)]!;
  const end = origins.lastIndexOf(origin) + 1;
  const isBlocked = () => outcomes.slice(0, end).some((outcome) => precedence(outcome, context) > PRECEDENCE.skipped);

  let unsent = origins.map((_, part) => part).subarray(origins.indexOf(origin), end);
  while (!signal.aborted && !isBlocked()) {
    const skipped = unsent.filter((part) => isSkipped(outcomes[part]!));
    // Without progress, the message has not started or the route is stopping.
    if (skipped.length === 0 || skipped.length === unsent.length) break;

    unsent = skipped;
    const results = await trySend(inner, batch.select(unsent), signal);
    for (const [i, part] of unsent.entries()) outcomes[part] = results?.[i] ?? ACCEPTED;
  }
  return outcomes;
}

function isSkipped(outcome: Outcome): boolean {
  return outcome.type === "failed" && isNotAttempted(outcome.error);
}

/**
 * Ranks the outcomes of a message's parts. An invalid part gets the message acked unless it stops the route, so a part that
 * still has to be sent outranks it.
 */
const PRECEDENCE = {
  filtered: 0,
  deduplicated: 1,
  accepted: 2,
  replied: 3,
  dead_lettered: 4,
  invalid: 5,
  skipped: 6,
  stopsRoute: 7,
  transient: 8,
};

function precedence(outcome: Outcome, context: OpenContext): number {
  if (outcome.type !== "failed") return PRECEDENCE[outcome.type];
  if (isNotAttempted(outcome.error)) return PRECEDENCE.skipped;
  if (kindOf(outcome.error, "retryable") !== "permanent") return PRECEDENCE.transient;

  const onError = findMqbError(outcome.error, (link) => link.onError !== undefined)?.onError;
  return stopsRoute(onError, context) ? PRECEDENCE.stopsRoute : PRECEDENCE.invalid;
}

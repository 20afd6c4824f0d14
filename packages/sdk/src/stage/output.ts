import {
  ACCEPTED,
  failed,
  FILTERED,
  findMqbError,
  isNotAttempted,
  type MessageBatch,
  type MiddlewareContext,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
} from "@mqb/core/plugin";
import { classify, isUnfinished } from "@mqb/core/unstable";
import { isPromise, once } from "../async.ts";
import { errors } from "../errors.ts";
import type {} from "./unsafe-members.ts";
import { partsBefore, runAll, StageRunner } from "./runner.ts";
import type { Rejection, Stage, StageResult } from "./types.ts";
import { resumeResult, type Unsent, UnsentResults } from "./unsent.ts";

/** Applies a stage to what is sent to `inner`. */
export function stagePublisher(
  inner: Publisher,
  stage: Stage,
  context: MiddlewareContext<OutputCapabilities>,
): Publisher {
  const runner = new StageRunner(stage, inner, context);
  /** For each batch that was prepared and not sent yet, a function that returns its result or throws its error. */
  const prepared = new WeakMap<MessageBatch, () => StageResult>();
  const unsent = new UnsentResults(context);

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
      prepared.delete(batch);
      const earlier = unsent.take(batch);
      const process = (messages: MessageBatch) => runner.process(messages, messages.length, signal);
      const processed = earlier ? resumeResult(batch, earlier, process) : (takePrepared?.() ?? process(batch));
      const result = isPromise(processed) ? await processed : processed;

      const sent = await sendResult(inner, { length: batch.length, result, earlier }, context, signal);
      const hasFailures = sent.outcomes?.some(isUnfinished);
      if (context.below.unsafeBufferReuse && !hasFailures) result.unsafeRelease?.();
      const outcomes = result.onSent ? await result.onSent(sent.outcomes, signal) : sent.outcomes;

      for (const [index, entry] of hasFailures ? unsentOf(result, sent, earlier, context) : []) {
        // A stage replaces an outcome if its own work has failed, which must then be repeated.
        if (outcomes?.[index] === sent.outcomes?.[index]) unsent.keep(batch.at(index), entry);
      }
      if (sent.thrown) throw sent.thrown.error;
      return outcomes;
    },
    close: once(() => runner.close()),
    ...runner.statusMember(),
    ...((inner.flush || stage.flush) && { flush }),
    ...(stage.unsafeRunsEarly && { unsafePrepareSend: prepare }),
  };
}

/** For each message that a stage has received, what is left of an earlier send. */
type Earlier = readonly (Unsent | undefined)[] | undefined;

/** The outcomes of one send. `undefined` means that all were accepted. */
interface Sent {
  /** For each message that the stage received. */
  readonly outcomes: readonly Outcome[] | undefined;
  /** For each message that it produced. Those that were not sent are missing at the end. */
  readonly ofParts: readonly Outcome[] | undefined;
  /** Set if the send has failed as a whole. */
  readonly thrown?: { readonly error: unknown };
}

/**
 * Sends the result of a stage, and returns one outcome for each of the `length` messages that it received. A rejected message
 * fails, so that a `dlq` can take it. If it stops the route, or must not be overtaken, the messages after it are not sent.
 */
async function sendResult(
  inner: Publisher,
  { length, result, earlier }: { length: number; result: StageResult; earlier: Earlier },
  context: OpenContext,
  signal: AbortSignal,
): Promise<Sent> {
  if (!result.origins) return await sendWhole(inner, result.batch, signal);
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
    const soFar = merged[index] === FILTERED ? earlier?.[index]?.settled : merged[index];
    merged[index] = combine(soFar, outcomes ? outcomes[part]! : ACCEPTED, context);
  }
  return { outcomes: merged, ofParts: outcomes ?? (stop && new Array<Outcome>(origins.length).fill(ACCEPTED)) };
}

async function sendWhole(inner: Publisher, batch: MessageBatch, signal: AbortSignal): Promise<Sent> {
  try {
    const outcomes = await inner.send(batch, signal);
    return { outcomes, ofParts: outcomes };
  } catch (error) {
    const outcomes = new Array<Outcome>(batch.length).fill(failed(error));
    return { outcomes, ofParts: outcomes, thrown: { error } };
  }
}

/** Collects the parts that a retry has to send, by the index of their message. */
function unsentOf({ batch, origins }: StageResult, sent: Sent, earlier: Earlier, context: OpenContext) {
  const entries = new Map<number, { batch: MessageBatch; parts: number[]; settled: Outcome | undefined }>();

  for (let part = 0; part < batch.length; part++) {
    const index = origins?.[part] ?? part;
    if (!isUnfinished(sent.outcomes?.[index] ?? ACCEPTED)) continue;

    const entry = entries.get(index) ?? { batch, parts: [], settled: earlier?.[index]?.settled };
    entries.set(index, entry);

    const outcome = sent.ofParts ? sent.ofParts[part] : ACCEPTED;
    if (!outcome || isUnfinished(outcome)) entry.parts.push(part);
    else entry.settled = combine(entry.settled, outcome, context);
  }
  return [...entries].filter(([, { parts }]) => parts.length > 0);
}

function combine(soFar: Outcome | undefined, next: Outcome, context: OpenContext): Outcome {
  return soFar && precedence(soFar, context) >= precedence(next, context) ? soFar : next;
}

function blocksLater({ error, onError }: Rejection, context: OpenContext): boolean {
  if (isNotAttempted(error)) return true;
  if (context.keepsOrder && onError !== "drop" && classify(error) !== "invalid") return true;
  return stopsRoute(onError, context);
}

function stopsRoute(onError: Rejection["onError"], { failsToRoute, accounting }: OpenContext): boolean {
  return failsToRoute === true && accounting.stopsAtInvalid(onError);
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
 * Sends the remaining parts of a message in which the sink has stopped, for example after a part became a dead letter. If an outer
 * middleware copies messages, the next send would repeat its first parts and stop at the same one.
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
  if (classify(outcome.error) !== "invalid") return PRECEDENCE.transient;

  const onError = findMqbError(outcome.error, (link) => link.onError !== undefined)?.onError;
  return stopsRoute(onError, context) ? PRECEDENCE.stopsRoute : PRECEDENCE.invalid;
}

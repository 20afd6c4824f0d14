import {
  AbortScope,
  batchOf,
  type EndpointStatus,
  inheritOrigin,
  isMqbError,
  type MaybePromise,
  type Message,
  type MessageBatch,
  type OpenContext,
  SOURCE_PART,
} from "@mqb/core/plugin";
import { markOrigin, markStep } from "@mqb/core/unstable";
import { isPromise } from "../async.ts";
import { CHANGE_METADATA, locateChange } from "../tables/changes/change-event.ts";
import { withPositions } from "./positions.ts";
import type { MessageResult, Rejection, Stage, StageCall, StageResult } from "./types.ts";

/** A consumer or a publisher. */
interface Endpoint {
  close(): Promise<void>;
  status?(): EndpointStatus;
}

const UNKNOWN_STATUS: EndpointStatus = { healthy: true, target: "" };

/** The part of the adapter that is the same on an input and on an output: calls, status and closing. */
export class StageRunner {
  private readonly stage: Stage;
  private readonly inner: Endpoint;
  private readonly context: OpenContext;
  private readonly closing = new AbortScope();

  constructor(stage: Stage, inner: Endpoint, context: OpenContext) {
    this.stage = stage;
    this.inner = inner;
    this.context = context;
  }

  /** Aborts when the middleware starts to close. */
  get closed(): AbortSignal {
    return this.closing.signal;
  }

  /** Returns a promise only if the stage or its watch does. */
  process(batch: MessageBatch, max: number, signal?: AbortSignal): MaybePromise<StageResult> {
    const checked = this.stage.watch?.checkDescription(batch);
    if (isPromise(checked)) return checked.then(() => this.processChecked(batch, max, signal));
    return this.processChecked(batch, max, signal);
  }

  private processChecked(batch: MessageBatch, max: number, signal?: AbortSignal): MaybePromise<StageResult> {
    this.stage.watch?.inspect(batch);
    const result = this.call(max, signal, (call) => this.stage.process(batch, call));
    const { context } = this;
    const finish = (value: Awaited<typeof result>): StageResult => {
      const staged = toStageResult(batch, value, context);
      for (const { error } of staged.rejected ?? []) {
        markOrigin(error, context.path);
        if (context.stepName) markStep(error, context.stepName);
      }
      return withEventLocations(withPositions(staged, batch, context.path), batch, context);
    };
    return isPromise(result) ? result.then(finish) : finish(result);
  }

  /** Calls `work` with a signal that aborts with `signal` and on close. */
  call<T>(max: number, signal: AbortSignal | undefined, work: (call: StageCall) => MaybePromise<T>): MaybePromise<T> {
    const call = new Call(max, this.closing.signal, signal);
    const rethrow = (error: unknown): never => {
      // The reason of an abort can be the error of another component.
      if (error !== signal?.reason) markOrigin(error, this.context.path);
      throw error;
    };

    let result: MaybePromise<T> | undefined;
    try {
      result = work(call);
      return isPromise(result) ? result.catch(rethrow).finally(() => call.release()) : result;
    } catch (error) {
      return rethrow(error);
    } finally {
      if (!isPromise(result)) call.release();
    }
  }

  /** Returns the `status` member of the consumer or publisher, if it has one. */
  statusMember(): Pick<Endpoint, "status"> {
    const { stage, inner } = this;
    if (!stage.status) return inner.status ? { status: () => inner.status!() } : {};

    const status = (): EndpointStatus => {
      const below = inner.status?.() ?? UNKNOWN_STATUS;
      const own = stage.status!(below);
      return below.healthy && !own.healthy ? { ...own, middleware: this.context.path } : own;
    };
    return { status };
  }

  /** Closes the stage and the endpoint, even if a step fails. `first` runs while both are still open. */
  async close(first?: () => Promise<void>): Promise<void> {
    const { stage, inner } = this;
    this.closing.abort();
    stage.watch?.close();
    try {
      if (first || stage.beforeClose) await runAll(first, () => stage.beforeClose?.());
    } finally {
      await runAll(
        () => inner.close(),
        () => stage.close?.(),
      );
    }
  }
}

/** Creates its signal on first use, so that a synchronous stage does not pay for one. */
class Call implements StageCall {
  readonly max: number;
  private readonly closing: AbortSignal;
  private readonly caller: AbortSignal | undefined;
  private scope: AbortScope | undefined;

  constructor(max: number, closing: AbortSignal, caller: AbortSignal | undefined) {
    this.max = max;
    this.closing = closing;
    this.caller = caller;
  }

  get signal(): AbortSignal {
    this.scope ??= new AbortScope(this.caller, this.closing);
    return this.scope.signal;
  }

  release(): void {
    this.scope?.release();
  }
}

/** Runs the steps concurrently and waits for all of them. Then throws the first error. */
export async function runAll(...steps: readonly ((() => unknown) | undefined)[]): Promise<void> {
  const settled = await Promise.allSettled(steps.map(async (step) => step?.()));
  const failure = settled.find((result) => result.status === "rejected");
  if (failure) throw failure.reason;
}

/** Returns the parts of the messages below the index `end`. */
export function partsBefore(end: number, batch: MessageBatch, origins: Uint32Array) {
  if (origins.length === 0 || origins.at(-1)! < end) return { batch, origins };
  const before = origins.filter((index) => index < end);
  return { batch: batch.select(before.map((_, part) => part)), origins: before };
}

function toStageResult(
  batch: MessageBatch,
  results: readonly MessageResult[] | StageResult,
  context: OpenContext,
): StageResult {
  if ("batch" in results) return results;
  if (results.length !== batch.length)
    throw new TypeError(`${context.path} returned ${results.length} results for ${batch.length} messages`);
  const rejected: Rejection[] = [];
  const parts: Message[] = [];
  const origins: number[] = [];
  for (let index = 0; index < batch.length; index++) {
    const result = results[index];
    if (!result) throw new TypeError(`${context.path} returned no result for the message at index ${index}`);
    if (isError(result)) {
      rejected.push({ index, error: result });
      continue;
    }
    const messages = "length" in result ? result : [result];
    for (let part = 0; part < messages.length; part++) {
      parts.push(withOrigin(messages[part]!, batch.at(index), messages.length > 1 ? part : undefined, context));
      origins.push(index);
    }
  }
  const continuing = batchOf(parts);
  const { locate } = batch;
  continuing.locate = locate && ((index) => locate(origins[index]!));
  return { batch: continuing, origins: Uint32Array.from(origins), rejected };
}

/** A change source locates an event by its key. If the stage has hidden that, dead letters must not show it either. */
function withEventLocations(result: StageResult, received: MessageBatch, { routeInput }: OpenContext): StageResult {
  const { batch, origins } = result;
  const { locate } = batch;
  if (!locate || batch === received || !routeInput?.changes || routeInput.forwardsChanges) return result;

  batch.locate = (index) => {
    const metadata = batch.metadata(index);
    const key = metadata.get(CHANGE_METADATA.key);
    const isSameKey = key === received.metadata(origins?.[index] ?? index).get(CHANGE_METADATA.key);
    return isSameKey ? locate(index) : locateChange(metadata);
  };
  return result;
}

function isError(result: MessageResult): result is Error {
  return result instanceof Error || isMqbError(result);
}

/** Gives a new message the position of its original, and its number if it is one of several parts. */
export function withOrigin(
  result: Message,
  original: Message,
  part: number | undefined,
  context: OpenContext,
): Message {
  const isNew = result !== original && result.id !== original.id;
  const message = isNew ? inheritOrigin(result, original, context.routeInput?.originKeys) : result;
  if (!context.positions || part === undefined) return message;
  const outer = original.metadata.get(SOURCE_PART);
  return message.with({ metadata: { [SOURCE_PART]: outer === undefined ? `${part}` : `${outer}.${part}` } });
}

import {
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_BATCH,
  EMPTY_DELIVERY,
  type MaybePromise,
  NACK,
  type OpenContext,
  orAborted,
  sleep,
  within,
} from "@mqb/core/plugin";
import { isPromise, once } from "../async.ts";
import { needsRetry, RetryingBatch, withFinalRequests } from "./retrying-batch.ts";
import { StageRunner } from "./runner.ts";
import { StagedDelivery } from "./staged-delivery.ts";
import type { Stage, StageResult } from "./types.ts";

/** How long an aborted `receive` waits for the stage. It is shorter than the route's grace period. */
const ABORT_GRACE_MS = 500;

/**
 * The rest of an asynchronous step. It runs inside `receive`, so that nothing is counted or written for a route that no longer
 * reads. It returns `undefined` if the step has produced nothing for the route.
 */
type Continuation = () => Delivery | undefined;

/**
 * Applies a stage to what `inner` receives.
 *
 * It holds at most one received batch that the route has not seen completely, and reads the source only while it holds none.
 * - `pending`: the stage or the dead-letter endpoint is working on it. That continues after an aborted `receive`.
 * - `unfinished`: further portions follow, or one of its messages stops the route.
 * - `retrying`: in addition, some of its messages have failed transiently.
 */
export function stageConsumer(inner: Consumer, stage: Stage, context: OpenContext): Consumer {
  const runner = new StageRunner(stage, inner, context);
  let pending: Promise<Continuation> | undefined;
  let unfinished: StagedDelivery | undefined;
  let retrying: RetryingBatch | undefined;
  /** See `StagedDelivery.letterError`. */
  let letterError: unknown;
  /** Another stage's successes say nothing about the one that fails, so only a stage that has failed reports them. */
  let hasRetried = false;
  /** Of the latest received batch. See `Ownership.signals`. */
  let owned: { readonly released: AbortSignal; readonly lost: AbortSignal } | undefined;

  /** Calls `use` at once, or makes it the continuation of `pending`. */
  function after<T>(work: MaybePromise<T>, use: (value: T) => Delivery | undefined): Delivery | undefined {
    if (!isPromise(work)) return use(work);
    pending = work.then(
      (value: T) => () => use(value),
      (error: unknown) => () => {
        throw error;
      },
    );
    return undefined;
  }

  async function read(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    if (letterError) throw letterError;
    const requested = stage.beforeRead ? runner.call(max, signal, (call) => stage.beforeRead!(call)) : max;
    const count = typeof requested === "number" ? requested : await requested;
    if (count === 0) return EMPTY_DELIVERY;

    const delivery = await inner.receive(count, signal);
    if (delivery.batch.length === 0) return delivery;
    // A read can complete after the close. The stage would then reserve state that nothing releases.
    if (runner.closed.aborted) return EMPTY_DELIVERY;

    owned = context.acks.ownership?.signals?.();
    return after(runner.process(delivery.batch, max), (result) =>
      begin(delivery, withFinalRequests(delivery.batch, result, context)),
    );
  }

  function begin(delivery: Delivery, result: StageResult): Delivery | undefined {
    const { retries } = context;
    if (retries && needsRetry(result) && !runner.closed.aborted) {
      hasRetried = true;
      retrying = new RetryingBatch(delivery.batch, result, retries, context);
      unfinished = new StagedDelivery(delivery, result, context, true);
      return undefined;
    }

    if (hasRetried && result.batch.length > 0) retries?.succeeded("input");
    if (result.batch === delivery.batch && !result.origins && !result.onCommit) return delivery;
    return deliver(new StagedDelivery(delivery, result, context), result);
  }

  function deliver(staged: StagedDelivery, result: StageResult): Delivery | undefined {
    const update = (): void => {
      unfinished = staged.rest ? staged : undefined;
      if (!staged.rest || staged.stops) retrying = undefined;
      letterError = staged.letterError;
    };

    let portion: MaybePromise<Delivery> | undefined;
    try {
      portion = staged.portion(result);
    } finally {
      if (isPromise(portion)) portion = portion.finally(update);
      else update();
    }
    return after(portion, (delivery) => delivery);
  }

  async function retry(staged: StagedDelivery, batch: RetryingBatch, max: number, signal: AbortSignal) {
    const backoffMs = batch.backoff();
    if (backoffMs === undefined) return deliver(staged, batch.next());

    if (backoffMs > 0) await sleep(context.clock, backoffMs, signal, runner.closed, owned?.released);
    const { retries } = context;
    const mayRetry = !retries?.isPaused || (await retries.untilResumed(signal, runner.closed, owned?.released));
    if (signal.aborted || runner.closed.aborted) return EMPTY_DELIVERY;
    if (owned?.released.aborted) return deliver(staged, batch.requeueRest());
    if (!mayRetry) return EMPTY_DELIVERY;

    const attempt = batch.retry((failed) => runner.process(failed, max));
    return after(attempt, () => (runner.closed.aborted ? EMPTY_DELIVERY : undefined));
  }

  async function resume(work: Promise<Continuation>, signal: AbortSignal): Promise<Delivery | undefined> {
    if (!stage.uninterruptible) {
      const isReady = await orAborted(work, signal).then(
        () => true,
        () => within(context.clock, ABORT_GRACE_MS, work),
      );
      // An empty delivery keeps a drain from ending; the next call returns the batch.
      if (!isReady) return EMPTY_DELIVERY;
    }
    const continuation = await work;
    pending = undefined;
    return continuation();
  }

  /** The route would take these messages for new ones, and write them after the newer ones of their next reader. */
  function returned(delivery: Delivery): Delivery {
    const { length } = delivery.batch;
    context.accounting.settle("nacked", length);
    return { batch: EMPTY_BATCH, commit: () => delivery.commit(new Array<Disposition>(length).fill(NACK)) };
  }

  return {
    async receive(max, signal) {
      let delivery: Delivery | undefined;
      while (!delivery) {
        if (pending) delivery = await resume(pending, signal);
        else if (!unfinished) delivery = await read(max, signal);
        else if (retrying) delivery = await retry(unfinished, retrying, max, signal);
        else delivery = deliver(unfinished, unfinished.rest!.next(max));
      }
      return owned?.lost.aborted && delivery.batch.length > 0 ? returned(delivery) : delivery;
    },
    close: once(() => {
      const staged = unfinished;
      unfinished = undefined;
      retrying?.abandon();
      return runner.close(staged && (() => staged.abandon()));
    }),
    ...runner.statusMember(),
    ...(stage.describe && { describe: async (table) => await stage.describe!(table) }),
  };
}

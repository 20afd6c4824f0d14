import {
  ACK,
  type Accounting,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  kindOf,
  mergeDispositions,
  NACK,
  type OpenContext,
  orAborted,
  within,
} from "@mqb/core/plugin";
import { once } from "../async.ts";
import type {} from "./unsafe-members.ts";
import { partsBefore, StageRunner } from "./runner.ts";
import type { Remainder, Stage, StageResult } from "./types.ts";

/** How long an aborted `receive` waits for the stage. It is shorter than the route's grace period. */
const ABORT_GRACE_MS = 500;

/**
 * Applies a stage to what `inner` receives.
 *
 * It holds at most one received batch that the route has not seen completely. That batch is either `pending`, because the
 * stage is still processing it after an aborted `receive`, or `unfinished`, because further portions follow or one of its
 * messages stops the route. The source is read only while it holds none.
 */
export function stageConsumer(inner: Consumer, stage: Stage, context: OpenContext): Consumer {
  const runner = new StageRunner(stage, inner, context);
  let pending: { readonly delivery: Delivery; readonly result: Promise<StageResult> } | undefined;
  let unfinished: StagedDelivery | undefined;

  function begin(delivery: Delivery, result: StageResult): Delivery {
    if (result.batch === delivery.batch && !result.origins && !result.onCommit) return delivery;
    return deliver(new StagedDelivery(delivery, result.onCommit, context.accounting), result);
  }

  function deliver(staged: StagedDelivery, result: StageResult): Delivery {
    try {
      return staged.portion(result);
    } finally {
      unfinished = staged.rest ? staged : undefined;
    }
  }

  async function resume(signal: AbortSignal): Promise<Delivery> {
    const { delivery, result } = pending!;
    const settled = result.then(ignore, ignore);
    if (stage.uninterruptible) await settled;
    else {
      const isReady = await orAborted(settled, signal).then(
        () => true,
        () => within(context.clock, ABORT_GRACE_MS, settled),
      );
      // An empty delivery keeps a drain from ending; the next call returns the batch.
      if (!isReady) return EMPTY_DELIVERY;
    }
    pending = undefined;
    return begin(delivery, await result);
  }

  return {
    async receive(max, signal) {
      if (unfinished) return deliver(unfinished, unfinished.rest!.next(max));
      if (pending) return resume(signal);
      const requested = stage.beforeRead ? runner.call(max, signal, (call) => stage.beforeRead!(call)) : max;
      const count = typeof requested === "number" ? requested : await requested;
      if (count === 0) return EMPTY_DELIVERY;
      const delivery = await inner.receive(count, signal);
      if (delivery.batch.length === 0) return delivery;
      const result = runner.process(delivery.batch, max);
      if (!(result instanceof Promise)) return begin(delivery, result);
      pending = { delivery, result };
      return resume(signal);
    },
    close: once(() => {
      const staged = unfinished;
      unfinished = undefined;
      return runner.close(staged && (() => staged.abandon()));
    }),
    ...runner.statusMember(),
    ...(stage.describe && { describe: async (table) => await stage.describe!(table) }),
  };
}

/** The received messages `[from, to)` that a portion covers, wholly or in part. */
interface Span {
  readonly from: number;
  readonly to: number;
}

/**
 * A received delivery whose results reach the route in portions, usually one. It applies `on_error`, counts the messages
 * that the stage adds or removes, and commits the source once.
 *
 * The messages below `end` are finished: all of their parts were returned. The source is committed when no portion is
 * `uncommitted` and none can follow, and the messages from `end` on are then nacked. If a message stops the route, `end`
 * stays at its index, so the messages before it are still delivered, and `rest.next` throws from then on.
 */
class StagedDelivery {
  /** Defined until all messages are finished. */
  rest: Remainder | undefined;
  private readonly delivery: Delivery;
  private readonly onCommit: StageResult["onCommit"];
  private readonly accounting: Accounting;
  private readonly uncommitted = new Set<Span>();
  /** By received message. `undefined` while all are acked. */
  private dispositions: Disposition[] | undefined;
  private end = 0;
  /** The index of the received message that the last returned part came from. */
  private lastOrigin = -1;
  private stops = false;
  private progress: "none" | "portion committed" | "source committed" = "none";
  private hasNacked = false;

  constructor(delivery: Delivery, onCommit: StageResult["onCommit"], accounting: Accounting) {
    this.delivery = delivery;
    this.onCommit = onCommit;
    this.accounting = accounting;
  }

  /**
   * Returns the delivery for the route.
   * @throws If a rejection is transient, or if the portion's first message stops the route.
   */
  portion(result: StageResult): Delivery {
    const from = this.end;
    const isOnlyPortion = !this.rest && !result.rest;
    const rejected = this.reject(result);
    this.end = this.rest?.from ?? this.delivery.batch.length;
    let { batch, origins } = result;
    if (origins && this.stops) ({ batch, origins } = partsBefore(this.end, batch, origins));
    if (this.stops && this.end === from) this.rest!.next(0);
    if (origins && !result.counted) this.count(origins, from, rejected);
    const span = { from, to: Math.max(this.end, (origins?.at(-1) ?? 0) + 1) };
    this.uncommitted.add(span);
    return {
      batch,
      commit: (dispositions) => this.settle(span, origins, dispositions),
      // Messages that the stage has rejected, or that it settles itself, need the ordinary commit.
      unsafeDetach: () =>
        isOnlyPortion && !this.stops && !this.dispositions && !this.onCommit
          ? this.delivery.unsafeDetach?.()
          : undefined,
      unsafeRecycle: () => {
        result.unsafeRelease?.();
        // Other portions read the received batch too, and a source may redeliver a nacked message from its memory.
        if (isOnlyPortion && !this.hasNacked) this.delivery.unsafeRecycle?.();
      },
    };
  }

  /** Commits the messages whose parts the route has all settled, if there are any, and nacks the others. */
  async abandon(): Promise<void> {
    if (this.progress !== "portion committed") return;
    const dispositions = this.allDispositions().fill(NACK, this.end);
    for (const { from, to } of this.uncommitted) dispositions.fill(NACK, from, to);
    if (dispositions.some((disposition) => disposition !== NACK)) await this.commitSource();
  }

  /** Applies `on_error` up to the first message that stops the route, and sets `rest`. Returns the number of rejections. */
  private reject({ rejected = [], blocked, rest }: StageResult): number {
    const { batch } = this.delivery;
    const transient = rejected.find(({ error }) => kindOf(error, "retryable") !== "permanent");
    // The route reconnects, and the source redelivers the uncommitted batch.
    if (transient) throw transient.error;
    this.rest = rest;
    if (blocked) this.stopAt(blocked.index, blocked.error);
    let count = 0;
    for (const { index, error, onError } of rejected) {
      if (blocked && index >= blocked.index) break;
      try {
        const location = batch.locate?.(index);
        this.allDispositions()[index] = this.accounting.reject(1, batch.id(index), error, { onError, location });
        count += 1;
      } catch (failure) {
        this.stopAt(index, failure);
        break;
      }
    }
    return count;
  }

  private stopAt(index: number, error: unknown): void {
    this.stops = true;
    this.rest = {
      from: index,
      next() {
        throw error;
      },
    };
  }

  /** Counts the additional parts as received, and the finished messages without a part as filtered. */
  private count(origins: Uint32Array, from: number, rejected: number): void {
    const wasBegun = Number(this.lastOrigin >= from);
    let last = this.lastOrigin;
    let begun = 0;
    for (let part = 0; part < origins.length; part++) {
      begun += Number(origins[part] !== last);
      last = origins[part]!;
    }
    this.lastOrigin = last;
    const finishedWithParts = wasBegun + begun - Number(last >= this.end);
    this.accounting.settle("filtered", this.end - from - finishedWithParts - rejected);
    this.accounting.receive(origins.length - begun);
  }

  /** Resolves immediately except for the last portion, because other portions may wait for this commit. */
  private settle(span: Span, origins: Uint32Array | undefined, parts: readonly Disposition[] | undefined) {
    if (this.progress === "source committed") return Promise.resolve();
    this.progress = "portion committed";
    this.uncommitted.delete(span);
    for (let part = 0; parts && part < parts.length; part++) {
      if (parts[part] === ACK) continue;
      const all = this.allDispositions();
      const index = origins ? origins[part]! : part;
      all[index] = mergeDispositions(all[index]!, parts[part]!);
    }
    const morePortions = this.rest !== undefined && !this.stops;
    return morePortions || this.uncommitted.size > 0 ? Promise.resolve() : this.commitSource();
  }

  private async commitSource(): Promise<void> {
    this.progress = "source committed";
    if (this.rest) this.allDispositions().fill(NACK, this.end);
    const dispositions = this.onCommit ? await this.onCommit(this.dispositions) : this.dispositions;
    this.hasNacked = dispositions?.some(({ type }) => type === "nack") ?? false;
    await this.delivery.commit(dispositions?.every((disposition) => disposition === ACK) ? undefined : dispositions);
  }

  private allDispositions(): Disposition[] {
    this.dispositions ??= new Array<Disposition>(this.delivery.batch.length).fill(ACK);
    return this.dispositions;
  }
}

function ignore(): void {}

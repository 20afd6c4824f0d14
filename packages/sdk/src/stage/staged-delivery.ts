import {
  ACK,
  type Delivery,
  type Disposition,
  type MaybePromise,
  mergeDispositions,
  NACK,
  type OpenContext,
  type Outcome,
  reject,
} from "@mqb/core/plugin";
import { classify, type Verdict } from "@mqb/core/unstable";
import type {} from "./unsafe-members.ts";
import { partsBefore } from "./runner.ts";
import type { Rejection, Remainder, StageResult } from "./types.ts";

/** Committed portions are passed on to the source at this interval. A fast route commits the whole batch sooner. */
const PROGRESS_INTERVAL_MS = 1000;

/** The failure of a message that the stage does not get again. */
export interface FinalRejection extends Rejection {
  /** Set if it was retried, or is a request that gets an error reply instead. Only then may the error be transient. */
  readonly verdict?: Verdict;
  /** For its dead letter. Default: 1. */
  readonly attempts?: number;
}

export interface Portion extends StageResult {
  readonly rejected?: readonly FinalRejection[] | undefined;
}

/** The outcomes of writing dead letters, by the index of the received message. */
type Letters = ReadonlyMap<number, Outcome | undefined>;

/** The received messages `[from, to)` that a portion covers, wholly or in part. */
interface Span {
  readonly from: number;
  readonly to: number;
  /** See `StageResult.origins`. */
  readonly origins: Uint32Array | undefined;
  /** The argument of the portion's latest `commitPart`. */
  parts?: readonly (Disposition | undefined)[];
}

/**
 * A received delivery whose results reach the route in portions, usually one. It applies `dead_letter` or `on_error`,
 * counts the messages that the stage adds or removes, and commits the source once.
 *
 * The messages below `end` are finished: all of their parts were returned. The source is committed when no portion is
 * `uncommitted` and none can follow, and the messages from `end` on are then nacked. If a message stops the route, `end`
 * stays at its index, so the messages before it are still delivered, and `rest.next` throws from then on.
 */
export class StagedDelivery {
  /** Defined until all messages are finished. */
  rest: Remainder | undefined;
  /** Set if a dead letter was not written and the later messages continued. The next read must fail with it. */
  letterError: unknown;
  /** A message stops the route. */
  stops = false;
  private readonly delivery: Delivery;
  private readonly onCommit: StageResult["onCommit"];
  private readonly onCommitPart: StageResult["onCommitPart"];
  private readonly context: OpenContext;
  private readonly commitsParts: boolean;
  private readonly intervalMs: number;
  private readonly uncommitted = new Set<Span>();
  /** By received message. `undefined` while all are acked. */
  private dispositions: Disposition[] | undefined;
  private end = 0;
  /** The index of the received message that the last returned part came from. */
  private lastOrigin = -1;
  private progress: "none" | "portion committed" | "source committed" = "none";
  private hasNacked = false;
  /** The latest `commitPart` of the source. Portions settle concurrently, but these calls must not overlap. */
  private forwarding: Promise<void> | undefined;
  /** The monotonic time from which a committed portion is passed on to the source. */
  private forwardAt: number;

  /** @param isRetrying Later portions may take indefinitely, so the source learns of each committed one at once. */
  constructor(delivery: Delivery, first: StageResult, context: OpenContext, isRetrying = false) {
    this.delivery = delivery;
    this.onCommit = first.onCommit;
    this.onCommitPart = first.onCommitPart;
    this.context = context;
    this.commitsParts = delivery.commitPart !== undefined && (!first.onCommit || first.onCommitPart !== undefined);
    this.intervalMs = isRetrying ? 0 : PROGRESS_INTERVAL_MS;
    this.forwardAt = context.clock.monotonic() + this.intervalMs;
  }

  /**
   * Returns the delivery for the route, after the dead letters of its rejections are written.
   * @throws If a rejection is transient, or if the portion's first message stops the route.
   */
  portion(result: Portion): MaybePromise<Delivery> {
    const { rejected, blocked } = result;
    if (!rejected?.length) return this.deliver(result);

    const transient = rejected.find(({ error, verdict }) => !verdict && classify(error) !== "invalid");
    // The route reconnects, and the source redelivers the uncommitted batch.
    if (transient) throw transient.error;

    const { deadLetters, signal } = this.context;
    const { batch } = this.delivery;
    const kept = deadLetters ? this.needingLetters(rejected, blocked?.index ?? batch.length) : [];
    if (!deadLetters || kept.length === 0) return this.deliver(result);

    const failures = kept.map(({ index, error, attempts = 1 }) => ({
      // The source may reuse the batch's memory after the commit, while the endpoint still has the letter.
      message: batch.at(index).detach(),
      error,
      attempts,
      location: batch.locate?.(index),
    }));
    return deadLetters
      .write("input", failures, signal)
      .then((outcomes) => this.deliver(result, new Map(kept.map(({ index }, at) => [index, outcomes[at]]))));
  }

  /** Selects the rejections below `end` that need a letter, up to the first one that stops the route. */
  private needingLetters(rejected: readonly FinalRejection[], end: number): FinalRejection[] {
    const selected: FinalRejection[] = [];
    for (const rejection of rejected) {
      if (rejection.index >= end) break;

      const { message, route, isSaved } = this.verdictOf(rejection);
      if (isSaved || (message === "dead_letter" && route === "continue")) selected.push(rejection);
      if (route === "fail") break;
    }
    return selected;
  }

  private verdictOf({ index, error, onError, verdict }: FinalRejection): Verdict {
    const { accounting, hasDeadLetter } = this.context;
    return verdict ?? accounting.decide(this.delivery.batch.id(index), error, onError, hasDeadLetter);
  }

  private deliver(result: Portion, letters?: Letters): Delivery {
    const from = this.end;
    const isOnlyPortion = !this.rest && !result.rest;
    const rejected = this.reject(result, letters);
    this.end = this.rest?.from ?? this.delivery.batch.length;
    let { batch, origins } = result;
    if (origins && this.stops) ({ batch, origins } = partsBefore(this.end, batch, origins));
    if (this.stops && this.end === from) this.rest!.next(0);
    if (origins && !result.counted) this.count(origins, from, rejected);
    const span: Span = { from, to: Math.max(this.end, (origins?.at(-1) ?? 0) + 1), origins };
    this.uncommitted.add(span);

    const commitPart: Delivery["commitPart"] = (parts) => {
      span.parts = parts.slice();
      return this.forwardFinished();
    };
    return {
      batch,
      commit: (dispositions) => this.settle(span, dispositions),
      commitPart: this.commitsParts ? commitPart : undefined,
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
    this.dispositions = this.finished().map((disposition) => disposition ?? NACK);
    if (this.dispositions.some((disposition) => disposition !== NACK)) await this.commitSource();
  }

  /** Settles the rejections up to the first one that stops the route, and sets `rest`. Returns their number. */
  private reject({ rejected = [], blocked, rest }: Portion, letters: Letters | undefined): number {
    this.rest = rest;
    if (blocked) this.stopAt(blocked.index, blocked.error);

    let count = 0;
    for (const rejection of rejected) {
      const { index } = rejection;
      if (blocked && index >= blocked.index) break;
      try {
        this.allDispositions()[index] = this.dispositionOf(rejection, letters?.get(index));
        count += 1;
      } catch (failure) {
        this.stopAt(index, failure);
        break;
      }
    }
    return count;
  }

  /** @throws If the message must stay at the source, and no later one may pass it. */
  private dispositionOf(rejection: FinalRejection, letter: Outcome | undefined): Disposition {
    const { index, error, onError, verdict } = rejection;
    const { accounting, hasDeadLetter } = this.context;
    const { batch } = this.delivery;
    const location = batch.locate?.(index);

    if (!letter || this.verdictOf(rejection).route === "fail")
      return accounting.reject(1, batch.id(index), error, { onError, verdict, location });
    if (letter.type !== "failed") {
      accounting.settle("deadLettered", 1);
      // A letter in the route's own folder does not replace the broker's dead-letter queue.
      if (!hasDeadLetter) return reject(error);
      return accounting.requests?.deadLettered(batch.id(index), error) ?? ACK;
    }

    if (accounting.policy.afterNack === "redelivered") throw letter.error;
    // This source would not deliver the rest of the batch again, so the route reopens its `dead_letter` only after it.
    if (hasDeadLetter) this.letterError = letter.error;
    return accounting.reject(1, batch.id(index), letter.error, { onError: "fail", location });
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
    this.context.accounting.settle("filtered", this.end - from - finishedWithParts - rejected);
    this.context.accounting.receive(origins.length - begun);
  }

  /** Does not wait for other portions, because they may wait for this commit. */
  private settle(span: Span, parts: readonly Disposition[] | undefined) {
    if (this.progress === "source committed") return Promise.resolve();
    this.progress = "portion committed";
    this.uncommitted.delete(span);
    for (let part = 0; parts && part < parts.length; part++) {
      if (parts[part] === ACK) continue;
      const all = this.allDispositions();
      const index = span.origins?.[part] ?? part;
      all[index] = mergeDispositions(all[index]!, parts[part]!);
    }
    const morePortions = this.rest !== undefined && !this.stops;
    if (!morePortions && this.uncommitted.size === 0) return this.commitSource();

    const isDue = this.commitsParts && this.context.clock.monotonic() >= this.forwardAt;
    return isDue ? this.forwardFinished() : Promise.resolve();
  }

  /** The disposition of each received message of which the route has settled all parts. */
  private finished(): (Disposition | undefined)[] {
    const finished = Array.from({ length: this.delivery.batch.length }, (_, index) =>
      index < this.end ? (this.dispositions?.[index] ?? ACK) : undefined,
    );
    for (const { from, to, origins, parts } of this.uncommitted) {
      if (!parts) finished.fill(undefined, from, to);
      for (const [part, disposition] of parts?.entries() ?? []) {
        const index = origins?.[part] ?? part;
        const earlier = finished[index];
        finished[index] = earlier && disposition && mergeDispositions(earlier, disposition);
      }
    }
    return finished;
  }

  private forwardFinished(): Promise<void> {
    this.forwardAt = this.context.clock.monotonic() + this.intervalMs;
    const forward = async (): Promise<void> => {
      if (this.progress === "source committed") return;

      // A listener's caller waits for its error. But a stage with state must see the nack, in `onCommit`, before the caller retries.
      const passesNacks = this.context.routeInput?.listener && !this.onCommitPart;
      const finished = this.finished().map((given) => (given?.type === "nack" && !passesNacks ? undefined : given));
      const dispositions = this.onCommitPart ? await this.onCommitPart(finished) : finished;
      if (dispositions.some(Boolean)) await this.delivery.commitPart?.(dispositions);
    };
    this.forwarding = this.forwarding?.then(forward) ?? forward();
    return this.forwarding;
  }

  private async commitSource(): Promise<void> {
    this.progress = "source committed";
    if (this.forwarding) await this.forwarding;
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

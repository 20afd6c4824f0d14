import {
  EMPTY_BATCH,
  isNotAttempted,
  kindOf,
  type MaybePromise,
  type MessageBatch,
  type OpenContext,
} from "@mqb/core/plugin";
import { classify, type FailingMessage, type Retries, type Verdict } from "@mqb/core/unstable";
import type { FinalRejection, Portion } from "./staged-delivery.ts";
import type { StageResult } from "./types.ts";

const GIVE_BACK: Verdict = { message: "nack", route: "continue" };

/** The latest result of one received message. */
interface Entry {
  /** The batch that the stage returned, and the indices of the message's parts in it. */
  readonly batch: MessageBatch;
  readonly parts: number[];
  rejection?: FinalRejection;
  /** Set while it needs another attempt. `failedAt` is a monotonic time. */
  transient?: { readonly error: unknown; readonly isShared: boolean; readonly failedAt: number } | undefined;
}

/** Makes the transient failures of requests final, because their senders get an error reply instead of waiting for a retry. */
export function withFinalRequests(received: MessageBatch, result: StageResult, context: OpenContext): Portion {
  const { accounting, hasDeadLetter } = context;
  const { requests } = accounting;
  if (!requests || !result.rejected?.length) return result;

  const rejected = result.rejected.map((rejection) => {
    const { index, error, onError } = rejection;
    const id = received.id(index);
    if (!isRetryable(error) || !requests.isFinal(id, error)) return rejection;
    return { ...rejection, verdict: accounting.decide(id, error, onError, hasDeadLetter) };
  });
  return { ...result, rejected };
}

/** Whether single messages of a result failed transiently, and the stage keeps no state that ties them to their batch. */
export function needsRetry({ rejected, rest, blocked, counted, onCommit }: Portion): boolean {
  if (!rejected || rest || blocked || counted || onCommit) return false;
  const undecided = rejected.filter(({ error, verdict }) => !verdict && classify(error) !== "invalid");
  return undecided.length > 0 && undecided.every(({ error }) => isRetryable(error));
}

/** Whether the stage may get the message again without a reconnect. */
function isRetryable(error: unknown): boolean {
  return classify(error) === "transient" || kindOf(error, "retryable") === "retryable";
}

/**
 * A received batch of which some messages failed transiently in a stage. It repeats only those, and returns all results in
 * the order of the batch.
 *
 * The messages below `head` were returned. If the one at `head` has failed, `failing` reports it to the route, and the results
 * after it wait. It is retried alone, so that an outage costs one request per backoff. Each success then doubles the number of
 * failed messages that are retried together.
 */
export class RetryingBatch {
  private readonly received: MessageBatch;
  private readonly context: OpenContext;
  private readonly retries: Retries;
  private readonly entries: Entry[] = [];
  private head = 0;
  private failing: FailingMessage | undefined;
  /** The monotonic time of the next attempt, once the route has decided on the latest failure. */
  private retryAt: number | undefined;
  private groupSize = 1;

  constructor(received: MessageBatch, result: StageResult, retries: Retries, context: OpenContext) {
    this.received = received;
    this.context = context;
    this.retries = retries;
    this.store(
      Array.from({ length: received.length }, (_, index) => index),
      result,
    );
  }

  /** Returns the milliseconds until `retry` is due, or `undefined` if `next` has results. */
  backoff(): number | undefined {
    const entry = this.entries[this.head]!;
    if (this.retryAt === undefined) this.decide(entry);
    if (this.retryAt === undefined) return undefined;
    return Math.max(0, this.retryAt - this.context.clock.monotonic());
  }

  /** Passes the first failed messages to the stage again. */
  async retry(process: (batch: MessageBatch) => MaybePromise<StageResult>): Promise<void> {
    this.retryAt = undefined;
    // The first message has only waited for the delay of its nack.
    if (!this.entries[this.head]!.transient) return;

    const failed = this.entries.flatMap(({ transient }, index) => (transient ? index : []));
    const group = failed.slice(0, this.groupSize);
    const selected = this.received.select(Uint32Array.from(group));
    const result = withFinalRequests(selected, await process(selected), this.context);
    if (result.rest || result.blocked || result.counted || result.onCommit) {
      // Such a result cannot be merged with the earlier ones, so the route reconnects.
      throw this.entries[this.head]!.transient?.error;
    }

    this.store(group, result);
    this.groupSize = group.some((index) => this.entries[index]!.transient) ? 1 : 2 * group.length;
  }

  /** Returns the results from `head` up to the next message that has failed or that another call has processed. */
  next(): Portion {
    this.failing?.settled();
    this.failing = undefined;
    const { batch } = this.entries[this.head]!;
    const parts: number[] = [];
    const origins: number[] = [];
    const rejected: FinalRejection[] = [];

    for (; this.head < this.entries.length; this.head++) {
      const entry = this.entries[this.head]!;
      if (entry.transient || entry.batch !== batch) break;
      if (entry.rejection) rejected.push(entry.rejection);
      for (const part of entry.parts) {
        parts.push(part);
        origins.push(this.head);
      }
    }

    // Reported in the order of the batch, so that the route sees the successes between two failures.
    if (parts.length > 0) this.retries.succeeded("input");

    return {
      batch: parts.length > 0 ? batch.select(Uint32Array.from(parts)) : EMPTY_BATCH,
      origins: Uint32Array.from(origins),
      rejected,
      rest: this.head < this.entries.length ? { from: this.head, next: () => this.next() } : undefined,
    };
  }

  /** Returns a last portion that nacks all remaining messages. It names no error, which would count toward a delivery limit. */
  requeueRest(): Portion {
    this.abandon();
    const rejected: FinalRejection[] = [];
    for (; this.head < this.entries.length; this.head++) {
      rejected.push({ index: this.head, error: undefined, verdict: GIVE_BACK });
    }
    return { batch: EMPTY_BATCH, origins: new Uint32Array(0), rejected };
  }

  /** Ends the retries of the failing message, at a stop or a rebalance. */
  abandon(): void {
    this.failing?.abandoned();
    this.failing = undefined;
  }

  /** Reports a new failure of the message at `head`, and either sets `retryAt` or makes the failure final. */
  private decide(entry: Entry): void {
    if (!entry.transient) return;
    const { error, isShared, failedAt } = entry.transient;
    const index = this.head;
    const record = this.received.locate?.(index) ?? `message ${this.received.id(index)}`;
    const ticket = this.received.positions?.(index)?.ticket;
    this.failing ??= this.retries.track("input", record, ticket?.route === this.context.route ? ticket : undefined);
    const verdict = this.failing.failed(error, { isShared });

    if (verdict.message === "retry" || verdict.delayMs) this.retryAt = failedAt + (verdict.delayMs ?? 0);
    if (verdict.message === "retry") return;

    entry.rejection = { index, error, verdict, attempts: Math.max(1, this.failing.attempts) };
    entry.transient = undefined;
  }

  /** @param group The indices of the received messages that the stage has processed. */
  private store(group: readonly number[], { batch, origins, rejected = [] }: Portion): void {
    for (const index of group) this.entries[index] = { batch, parts: [] };
    for (let part = 0; part < batch.length; part++) this.entries[group[origins?.[part] ?? part]!]!.parts.push(part);

    const failedAt = this.context.clock.monotonic();
    const occurrences = new Map<unknown, number>();
    for (const { error } of rejected) occurrences.set(error, (occurrences.get(error) ?? 0) + 1);

    for (const rejection of rejected) {
      const { error } = rejection;
      const index = group[rejection.index]!;
      const entry = this.entries[index]!;
      if (rejection.verdict || !isRetryable(error)) entry.rejection = { ...rejection, index };
      else entry.transient = { error, failedAt, isShared: occurrences.get(error) !== 1 || isNotAttempted(error) };
    }
  }
}

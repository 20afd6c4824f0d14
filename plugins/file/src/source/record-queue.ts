import { AckTracker, type Delivery, finishedPrefix, firstNack, type MessageBatch, type Span } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";

/** Consecutive records of a file or a stream. */
export interface Records {
  /** Empty for a record that was skipped. */
  readonly batch: MessageBatch;
  /** Recycles the batch's memory. */
  readonly release?: (() => void) | undefined;
  /**
   * Called when these records and all earlier ones are acked. It must not reference the batch.
   * Absent if the records cannot be read again after a reconnect, as those of a stream.
   */
  readonly onAcked?: (() => void) | undefined;
  /** Like `onAcked`, for the first `count` records. */
  readonly onPartAcked?: ((count: number) => void) | undefined;
}

interface Entry {
  /** Cleared when the whole entry is detached. */
  records: Records | undefined;
  readonly length: number;
  readonly onAcked: Records["onAcked"];
  /** Number of records whose deliveries have not been recycled. */
  retained: number;
  /** Releases the batch's memory. Cleared if an earlier delivery may still reference it. */
  release: (() => void) | undefined;
}

export interface QueueHandlers {
  /** Called after the acked prefix has grown. The commit resolves when this does. */
  onAdvance(unackedBatches: number): Promise<void>;
  /** Called after each commit. */
  onSettled(): void;
}

/**
 * Holds decoded batches until they are acked, so that a nack never moves the input back. It reports the acked prefix to the
 * batches, and releases a batch's memory when all of its deliveries are recycled.
 */
export class RecordQueue {
  private readonly tracker = new AckTracker<Entry>("requeue");
  private readonly handlers: QueueHandlers;
  /** The entries that the acked prefix has not passed, in order. */
  private readonly unacked: Entry[] = [];

  constructor(handlers: QueueHandlers) {
    this.handlers = handlers;
  }

  /** Whether every record is acked. */
  get isEmpty(): boolean {
    return this.tracker.isEmpty;
  }

  /** Whether a record awaits delivery. */
  get hasQueued(): boolean {
    return this.tracker.hasQueued;
  }

  /** Enqueues records. An empty batch counts as acked, so the result can wait for the position to be stored. */
  async add(records: Records): Promise<void> {
    const { length } = records.batch;
    const entry = { records, length, onAcked: records.onAcked, retained: length, release: records.release };
    this.unacked.push(entry);
    if (length > 0) this.tracker.enqueue(entry, length);
    else await this.advanceTo(this.tracker.skip(entry));
  }

  /** Delivers up to `max` of the oldest queued records. */
  next(max: number): Delivery | undefined {
    const span = this.tracker.take(max);
    if (!span) return undefined;
    let recycle: (() => void) | undefined = () => release(span);
    return {
      batch: batchIn(span),
      commit: (dispositions) => this.commit(span, firstNack(dispositions)),
      commitPart: (dispositions) => this.advanceTo(this.tracker.settlePart(span, finishedPrefix(dispositions))),
      unsafeDetach: () => {
        // The span forgets the buffer, so only this delivery can still recycle it.
        const { release: releaseAll, retained } = span.item;
        const commit = this.detach(span);
        if (commit) recycle = retained === span.item.length ? releaseAll : undefined;
        return commit;
      },
      unsafeRecycle: () => {
        recycle?.();
        recycle = undefined;
      },
    };
  }

  /** Releases the records that will never be delivered. */
  releaseQueued(): void {
    for (const span of this.tracker.queued) release(span);
  }

  /** Requeues the records in flight, whose deliveries will not be committed. */
  requeueInFlight(): void {
    // The sink may still be writing them.
    for (const { item } of this.tracker.inFlight) item.release = undefined;
    this.tracker.requeueInFlight();
  }

  private detach(span: Span<Entry>): (() => Promise<void>) | undefined {
    const { item, ackedTo, to } = span;
    if (!item.onAcked || to - ackedTo < item.length) return undefined;
    item.records = item.release = undefined;
    return () => this.commit(span, undefined);
  }

  private async commit(span: Span<Entry>, nacked: number | undefined): Promise<void> {
    // The sink may still reference nacked records, even after their redelivery.
    if (nacked !== undefined) span.item.release = undefined;
    try {
      await this.advanceTo(this.tracker.settle(span, nacked));
    } finally {
      this.handlers.onSettled();
    }
  }

  /** The tracker reports only the last span of the acked prefix, but the entries before it may come from other files. */
  private async advanceTo(last: Span<Entry> | undefined): Promise<void> {
    if (!last) return;

    const { item, to } = last;
    const isWhole = to === item.length;
    const passed = this.unacked.splice(0, this.unacked.indexOf(item) + (isWhole ? 1 : 0));
    for (const { onAcked } of passed) onAcked?.();
    if (!isWhole) item.records?.onPartAcked?.(to);
    await this.handlers.onAdvance(this.unacked.length);
  }
}

function batchIn({ item, from, to }: Span<Entry>): MessageBatch {
  const { batch } = item.records!;
  if (to - from === batch.length) return batch;
  return batch.select(Uint32Array.from({ length: to - from }, (_, index) => from + index));
}

function release({ item, from, to }: Span<Entry>): void {
  item.retained -= to - from;
  if (item.retained === 0) item.release?.();
}

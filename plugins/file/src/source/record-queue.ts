import type { DecodedBatch } from "@mqb/formats";
import { AckTracker, type Delivery, finishedPrefix, firstNack, type MessageBatch, type Span } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import type { LateBatch } from "./late-writes.ts";
import type { Generation } from "./regular-input.ts";

/** The end of the contiguous acknowledged prefix of a source. */
export interface Acked {
  /** The file that the offset refers to; undefined for a stream. */
  readonly generation: Generation | undefined;
  /** Offset in the decoded stream after the last acked record. */
  readonly offset: number;
  /** Number of records up to the offset, in this run. */
  readonly records: number;
}

/** Where late records came from, and the offset in the current file at which they were inserted. */
export interface LateOrigin {
  readonly advance: LateBatch["advance"];
  readonly currentOffset: number;
}

interface Entry {
  /** If set, the entry's offsets are those of the predecessor. */
  readonly late: LateOrigin | undefined;
  /** Cleared when the whole entry is detached. */
  decoded: DecodedBatch | undefined;
  /** The offset after its last record. */
  readonly offset: number;
  readonly generation: Generation | undefined;
  /** Index of the first record after the entry. */
  readonly records: number;
  /** Number of records whose deliveries have not been recycled. */
  retained: number;
  /** Releases the batch's memory. Cleared if an earlier delivery may still reference it. */
  release: (() => void) | undefined;
}

export interface QueueHandlers {
  /** Called when the acked position advances. The commit resolves when this does. */
  onAdvance(acked: Acked): Promise<void>;
  /** Called after each commit. */
  onSettled(): void;
}

/**
 * Holds decoded batches until they are acked, because a pipe or a replaced file cannot be read again. It maps the
 * tracker's spans to file offsets, and releases a batch's memory when all of its deliveries are recycled.
 */
export class RecordQueue {
  private readonly tracker = new AckTracker<Entry>("requeue");
  private readonly handlers: QueueHandlers;
  /** The ends of the late entries that the acked prefix has not passed, in order. */
  private readonly lateEntries: { late: LateOrigin; offset: number; records: number }[] = [];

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

  /** Enqueues a decoded batch. `records` is the total record count at its end. */
  add(decoded: DecodedBatch, generation: Generation | undefined, records: number, late?: LateOrigin): void {
    const {
      offset,
      batch: { length },
    } = decoded;
    if (late) this.lateEntries.push({ late, offset, records });
    this.tracker.enqueue(
      { decoded, offset, generation, records, late, retained: length, release: decoded.release },
      length,
    );
  }

  /** Advances past a skipped record, whose batch is empty. */
  skip(decoded: DecodedBatch, generation: Generation | undefined, records: number, late?: LateOrigin): Promise<void> {
    const { offset } = decoded;
    if (late) this.lateEntries.push({ late, offset, records });
    return this.advanceTo(
      this.tracker.skip({ decoded, offset, generation, records, late, retained: 0, release: undefined }),
    );
  }

  /** Delivers up to `max` of the oldest queued records. */
  next(max: number): Delivery | undefined {
    const span = this.tracker.take(max);
    if (!span) return undefined;
    let isRecycled = false;
    return {
      batch: batchIn(span),
      commit: (dispositions) => this.commit(span, firstNack(dispositions)),
      commitPart: (dispositions) => this.advanceTo(this.tracker.settlePart(span, finishedPrefix(dispositions))),
      unsafeDetach: () => this.detach(span),
      unsafeRecycle: () => {
        if (!isRecycled) release(span);
        isRecycled = true;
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

  /** A regular file is read again after a reconnect, and a stream is not. */
  private detach(span: Span<Entry>): (() => Promise<void>) | undefined {
    const { item, ackedTo, to } = span;
    if (!item.generation || to - ackedTo < item.decoded!.batch.length) return undefined;
    item.decoded = item.release = undefined;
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

  private async advanceTo(acked: Span<Entry> | undefined): Promise<void> {
    if (!acked) return;
    const { decoded, generation, records, late } = acked.item;
    const unacked = decoded ? decoded.batch.length - acked.to : 0;
    const offset = unacked === 0 ? acked.item.offset : decoded!.offsetAfter(acked.to - 1);
    this.advancePredecessors(acked.item, offset);
    await this.handlers.onAdvance({ generation, offset: late?.currentOffset ?? offset, records: records - unacked });
  }

  /** The tracker reports only the last entry of the acked prefix, but earlier ones may come from other files. */
  private advancePredecessors(last: Entry, offset: number): void {
    const passed = this.lateEntries.filter(({ records }) => records < last.records);
    this.lateEntries.splice(0, passed.length);
    for (const entry of passed) entry.late.advance(entry.offset);
    last.late?.advance(offset);
  }
}

function batchIn({ item, from, to }: Span<Entry>): MessageBatch {
  const { batch } = item.decoded!;
  if (to - from === batch.length) return batch;
  return batch.select(Uint32Array.from({ length: to - from }, (_, index) => from + index));
}

function release({ item, from, to }: Span<Entry>): void {
  item.retained -= to - from;
  if (item.retained === 0) item.release?.();
}

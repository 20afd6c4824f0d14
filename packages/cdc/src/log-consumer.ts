import {
  AckTracker,
  type Clock,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  endOfInput,
  type EndpointStatus,
  finishedPrefix,
  firstNack,
  Notifier,
  type Span,
} from "@mqb/sdk";
import { NO_POSITIONS } from "@mqb/sdk/unstable";
import { batchOfRows } from "./batches.ts";
import type { ChangeChunk, ChangedTable, RowRange } from "./chunk.ts";
import type { FieldOptions } from "./fields.ts";
import type { ChangeLog } from "./log.ts";

/** The effect of one commit on the log. */
export interface CommitResult {
  /** The last row of the acked prefix, if the prefix grew. */
  readonly last: { readonly chunk: ChangeChunk; readonly row: number } | undefined;
  /** All rows after the acked prefix will be redelivered. */
  readonly hasNacked: boolean;
  /** The confirmed position advanced. */
  readonly hasAdvanced: boolean;
}

/** Returns `true` for a change that is acked without being delivered. `operation` is an index of `OPERATIONS`. */
export type ChangeFilter = (table: ChangedTable, position: bigint, operation: number) => boolean;

/** Row `n` of a delivery is row `from + n` of the chunk. After a detach, the chunk has only the last one. */
interface TrackedRows {
  chunk: ChangeChunk;
  from: number;
}

/**
 * Delivers the ready rows of a log without copying them, for both streams and snapshots. A subclass provides the
 * producer, decides when the input ends and stores the progress.
 *
 * It is running until `stop`, which is final: `receive` then throws, and the producer no longer waits for capacity.
 * Commits still take effect. The log is acked only up to the tracker's prefix, and both rewind together after a nack,
 * which makes the later deliveries stale.
 */
export abstract class LogConsumer implements Consumer {
  readonly log: ChangeLog;
  /** Notified when a row is ready, the input has ended or the consumer has stopped. */
  protected readonly rows: Notifier;
  protected stopReason: Error | undefined;
  private readonly capacity: Notifier;
  private readonly tracker = new AckTracker<TrackedRows>("rewind");
  private readonly fields: FieldOptions;
  private readonly skips: ChangeFilter | undefined;

  constructor(log: ChangeLog, fields: FieldOptions, clock: Clock, skips?: ChangeFilter) {
    this.log = log;
    this.fields = fields;
    this.skips = skips;
    this.rows = new Notifier(clock);
    this.capacity = new Notifier(clock);
  }

  abstract close(): Promise<void>;
  abstract status(): EndpointStatus;
  /** Whether the input has ended. Evaluated only while no row is ready. */
  protected abstract get isFinished(): boolean;
  /** Called for each commit that is not stale. The commit resolves with the returned promise. */
  protected abstract onCommit(result: CommitResult): Promise<void>;

  get isStopped(): boolean {
    return this.stopReason !== undefined;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      if (this.stopReason) throw this.stopReason;
      const range = this.log.take(max);
      if (range) {
        const delivery = this.deliver(range);
        this.onCapacity();
        return delivery;
      }
      if (signal.aborted) return EMPTY_DELIVERY;
      if (this.isFinished) throw endOfInput();
      await this.waitForRows(signal);
    }
  }

  /** Resolves when the log has capacity or the consumer has stopped. */
  async waitForCapacity(): Promise<void> {
    await this.capacity.until(() => !this.log.isFull || this.isStopped);
  }

  protected get hasDeliveries(): boolean {
    return this.tracker.inFlight.size > 0;
  }

  protected waitForRows(signal: AbortSignal): Promise<void> {
    return this.rows.wait(signal);
  }

  /** Rows were taken from the log. */
  protected onCapacity(): void {
    this.capacity.notify();
  }

  /** Only the first reason is kept. */
  protected stop(reason: Error): void {
    this.stopReason ??= reason;
    this.rows.notify();
    this.capacity.notify();
  }

  private deliver(range: RowRange): Delivery {
    const { chunk, from, to } = range;
    const span = this.tracker.deliver({ chunk, from }, to - from);
    this.log.retain(range);
    const batch = batchOfRows(range, this.fields);
    batch.positions = this.fields.partition?.deliver(chunk, from) ?? NO_POSITIONS;
    batch.sourceTimeMs = chunk.times[from] || undefined;
    const selected = this.selectedRows(range);
    let isRecycled = false;
    return {
      batch: selected ? batch.select(selected) : batch,
      commit: (dispositions) => this.commit(span, dispositions, selected),
      commitPart: (dispositions) => this.commitPart(span, finishedPrefix(dispositions), selected),
      unsafeDetach: () => (span.state === "inFlight" && span.ackedTo === 0 ? this.detach(span, range) : undefined),
      unsafeRecycle: () => {
        if (isRecycled) return;
        isRecycled = true;
        this.log.recycle(range);
      },
    };
  }

  private detach(span: Span<TrackedRows>, range: RowRange): () => Promise<void> {
    span.item.chunk = range.chunk.copyOf(range.to - 1);
    span.item.from = 1 - span.to;
    this.log.detach(range);
    return () => this.commit(span, undefined, undefined);
  }

  /** Returns `undefined` if no row is skipped. */
  private selectedRows({ chunk, from, to }: RowRange): Uint32Array | undefined {
    const { skips } = this;
    if (!skips) return undefined;
    const selected: number[] = [];
    for (let row = from; row < to; row++)
      if (!skips(chunk.relations[chunk.relationOf[row]!]!, chunk.lsns[row]!, chunk.operations[row]!))
        selected.push(row - from);
    return selected.length === to - from ? undefined : Uint32Array.from(selected);
  }

  private async commit(
    span: Span<TrackedRows>,
    dispositions: readonly Disposition[] | undefined,
    selected: Uint32Array | undefined,
  ): Promise<void> {
    const isStale = span.state !== "inFlight";
    const nacked = firstNack(dispositions);
    const hasNacked = nacked !== undefined;
    const acked = this.tracker.settle(span, hasNacked && selected ? selected[nacked] : nacked);
    if (!isStale) await this.advance(acked, hasNacked);
  }

  private async commitPart(span: Span<TrackedRows>, count: number, selected: Uint32Array | undefined): Promise<void> {
    const rows = selected ? (selected[count] ?? span.to) : count;
    const acked = this.tracker.settlePart(span, rows);
    if (acked) await this.advance(acked, false);
  }

  private async advance(acked: Span<TrackedRows> | undefined, hasNacked: boolean): Promise<void> {
    const { log } = this;
    const before = log.confirmed;
    const last = acked && { chunk: acked.item.chunk, row: acked.item.from + acked.to - 1 };
    if (last) {
      this.fields.partition?.ack(last.chunk, last.row);
      log.ack(last, last.row + 1);
    }
    if (hasNacked && !log.canRewind) this.stop(new Error("a change was nacked, so the later ones must be read again"));
    else if (hasNacked) {
      log.rewind();
      this.rows.notify();
    }
    await this.onCommit({ last, hasNacked, hasAdvanced: log.confirmed !== before });
  }
}

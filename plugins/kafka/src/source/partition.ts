import { AckTracker, type Span } from "@mqb/sdk";
import type { RecordChunk } from "../wire/chunk.ts";
import { partitionKey } from "../wire/produce.ts";
import type { FetchedRecords } from "../wire/record-reader.ts";
import type { Incarnation } from "./incarnation.ts";

/** Approximate memory that a queued response needs besides its records; it dominates under live traffic. */
const RESPONSE_OVERHEAD = 1024;

/** The records of one partition within a delivery. */
export interface Segment {
  readonly partition: Partition;
  readonly runs: RecordRun[];
  readonly offsets: number[];
  /** The offset to commit once all records are acked. */
  next: number;
  /** How many leading records transactions have already committed. */
  transacted: number;
}

/** Consecutive records of one chunk. */
export interface RecordRun {
  readonly chunk: RecordChunk;
  readonly from: number;
  readonly to: number;
  readonly next: number;
}

/**
 * One assignment of a partition: its fetch position, prefetched records and settled offset. Once it is revoked, its
 * offsets are no longer committed.
 *
 * A record is fetched (`queue`), delivered (`acks`), settled and then committed. A rewind discards the prefetched records
 * and makes the deliveries in flight stale; fetching resumes once they are settled. `isLost` is final: a partition that is
 * assigned again is a new instance. `settled` never passes a record that is in flight or was nacked.
 */
export class Partition {
  readonly topic: string;
  readonly number: number;
  readonly key: string;
  /** Undefined if the broker has no topic ids. */
  readonly incarnation: Incarnation | undefined;
  /** The offset at which this assignment began. */
  readonly start: number;
  /** The next offset to fetch. */
  position: number;
  /** The offset to commit. All earlier records are settled. */
  settled: number;
  /** The last committed offset, or -1 if unknown. */
  committed: number;
  readonly acks = new AckTracker<Segment>("rewind");
  /** The offset at which a drain ends. */
  end: number | undefined;
  /** Records at or after `end` are not delivered, even if a fetch returned them. */
  omitsNewer = false;
  /** Delivery waits for this partition, so it is fetched even if the others have used up the prefetch limit. */
  isAwaited = false;
  highWatermark: number;
  /** When the high watermark was reported, on the monotonic clock. */
  highWatermarkAt = Number.NEGATIVE_INFINITY;
  isLost = false;
  /** After a rewind, fetching waits until all deliveries are settled, so that no message is in flight twice. */
  private awaitsSettlement = false;
  private readonly queue: FetchedRecords[] = [];
  /** The chunk being delivered. */
  private current: RecordChunk | undefined;
  private consumed = 0;
  queuedBytes = 0;
  /** Called when `settled` has passed offsets without messages. No ack follows that would store the new offset. */
  onSkip: ((partition: Partition) => void) | undefined;

  constructor(topic: string, number: number, position: number, incarnation?: Incarnation) {
    this.topic = topic;
    this.incarnation = incarnation;
    this.number = number;
    this.key = partitionKey(topic, number);
    this.start = position;
    this.position = position;
    this.settled = position;
    this.committed = position;
    this.highWatermark = position;
  }

  /** The number of unsettled deliveries. */
  get inFlightCount(): number {
    return this.acks.inFlight.size;
  }

  get hasRecords(): boolean {
    return this.current !== undefined || this.queue.length > 0;
  }

  get mayFetch(): boolean {
    if (this.awaitsSettlement && this.inFlightCount === 0) this.awaitsSettlement = false;
    // Otherwise a live producer could keep a drain running forever.
    if (this.end !== undefined && this.position >= this.end) return false;
    return !this.isLost && !this.awaitsSettlement;
  }

  get isDrained(): boolean {
    return !this.hasRecords && !this.awaitsSettlement && this.end !== undefined && this.position >= this.end;
  }

  /** The approximate number of unsettled messages. */
  get lag(): number {
    return Math.max(0, this.highWatermark - this.settled);
  }

  /** Records the high watermark reported at time `at`. */
  updateHighWatermark(highWatermark: number, at: number): void {
    this.highWatermark = highWatermark;
    this.highWatermarkAt = at;
  }

  add(fetched: FetchedRecords): void {
    this.position = fetched.next;
    // A response with only markers and aborted records produces no delivery.
    if (!fetched.isEmpty) {
      this.queue.push(fetched);
      this.queuedBytes += fetched.size + RESPONSE_OVERHEAD;
    } else if (!this.hasRecords) this.skipTo(fetched.next);
  }

  /** Settles offsets without messages. If a delivery is in flight, `settle` passes them later. */
  private skipTo(offset: number): void {
    if (this.inFlightCount > 0) return;
    this.settled = offset;
    this.onSkip?.(this);
  }

  /**
   * Takes up to `max` consecutive records. Returns undefined if all prefetched records were skipped.
   * @param followsRun Earlier records were taken for a delivery that `acks` does not track yet.
   * @throws {CorruptBatchError}
   */
  take(max: number, followsRun = false): RecordRun | undefined {
    const chunk = (this.current ??= this.read());
    const from = this.consumed;
    const to = Math.min(chunk.count, from + max);
    if (this.omitsNewer && this.end !== undefined && from < to && chunk.offsets[to - 1]! >= this.end) {
      const before = chunk.offsets.findIndex((offset) => offset >= this.end!);
      this.discardPrefetched(this.end);
      if (from < before) return { chunk, from, to: before, next: this.end };
      if (!followsRun) this.skipTo(this.end);
      return undefined;
    }
    if (to < chunk.count) {
      this.consumed = to;
      return { chunk, from, to, next: chunk.offsets[to - 1]! + 1 };
    }
    this.current = undefined;
    this.consumed = 0;
    if (from < to) return { chunk, from, to, next: chunk.next };
    // Compaction removed the rest of the batch.
    if (!followsRun) this.skipTo(this.hasRecords ? chunk.next : this.position);
    return undefined;
  }

  private read(): RecordChunk {
    const first = this.queue[0]!;
    const chunk = first.read();
    if (first.isEmpty) {
      this.queue.shift();
      this.queuedBytes -= first.size + RESPONSE_OVERHEAD;
    }
    return chunk;
  }

  /** Advances `settled` over a delivery, or rewinds to its first nack. A stale delivery changes nothing. */
  settle(span: Span<Segment>, nacked: number | undefined): void {
    const [oldest] = this.acks.inFlight;
    this.advanceOver(this.acks.settle(span, nacked));
    if (span.state === "nacked") {
      if (span === oldest) this.settled = span.item.offsets[span.ackedTo]!;
      this.rewind(this.settled);
    } else if (span.state === "acked" && this.inFlightCount === 0 && !this.hasRecords) {
      // The fetch position is past trailing transaction markers, which produce no delivery.
      this.settled = this.position;
    }
  }

  /** Advances `settled` over the first `count` records of a delivery, once all earlier records are acked. */
  settlePart(span: Span<Segment>, count: number): void {
    this.advanceOver(this.acks.settlePart(span, count));
  }

  private advanceOver(acked: Span<Segment> | undefined): void {
    if (acked) this.settled = acked.item.offsets[acked.to] ?? acked.item.next;
  }

  /** Rereads from an offset. */
  rewind(offset: number): void {
    this.acks.rewind();
    this.discardPrefetched(offset);
    // The committed offset may be ahead of the new position and must be overwritten.
    this.committed = -1;
    this.awaitsSettlement = this.inFlightCount > 0;
  }

  private discardPrefetched(position: number): void {
    this.position = position;
    this.queue.length = 0;
    this.current = undefined;
    this.consumed = 0;
    this.queuedBytes = 0;
  }

  /** Continues at `offset` after an out-of-range fetch. Prefetched records that the broker has since deleted are kept. */
  reset(offset: number): void {
    const isBackwards = offset < this.position;
    if (isBackwards) this.rewind(offset);
    this.position = offset;
    if (isBackwards || (!this.hasRecords && this.inFlightCount === 0)) this.settled = offset;
  }

  revoke(): void {
    this.isLost = true;
    this.rewind(this.settled);
  }
}

import type { DecodedBatch } from "@mqb/formats";
import { batchOf, type Delivery, type Disposition, type MessageBatch } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";

/** The end of the contiguous acknowledged prefix of a source. */
export interface Acked<G> {
  /** The file that the offset refers to. */
  readonly generation: G;
  /** Offset in the decoded stream after the last acked record. */
  readonly offset: number;
  /** Number of records up to the offset, in this run. */
  readonly records: number;
}

interface Entry<G> {
  readonly batch: MessageBatch;
  readonly generation: G;
  readonly offsetAfter: (index: number) => number;
  /** Offset after the entry. */
  readonly end: number;
  /** Index of the first record after the entry. */
  readonly records: number;
  /** Releases the batch's memory. Cleared if an earlier delivery may still reference it. */
  release?: (() => void) | undefined;
  state: "inFlight" | "acked" | "queued";
}

/**
 * Tracks records in source order until they are acked. A delivery is requeued from its first nacked record and
 * redelivered before newer records. The acked position only advances over a contiguous prefix.
 */
export class AckTracker<G> {
  private readonly entries: Entry<G>[] = [];
  private readonly onAdvance: (acked: Acked<G>) => Promise<void>;
  /** Number of entries awaiting delivery. */
  private queued = 0;
  /** Called after each commit. */
  onSettled: () => void = () => {};

  constructor(onAdvance: (acked: Acked<G>) => Promise<void>) {
    this.onAdvance = onAdvance;
  }

  /** Whether no entry is queued or in flight. */
  get empty(): boolean {
    return this.entries.length === 0;
  }

  /** Whether an entry awaits delivery. */
  get hasQueued(): boolean {
    return this.queued > 0;
  }

  /** Enqueues a decoded batch. `records` is the total record count at its end. */
  add(decoded: DecodedBatch, generation: G, records: number): void {
    const { batch, offsetAfter, offset: end, release } = decoded;
    this.entries.push({ batch, generation, offsetAfter, end, records, release, state: "queued" });
    this.queued += 1;
  }

  /** Advances past data that is not delivered, such as a skipped record. */
  async skip(offset: number, generation: G, records: number): Promise<void> {
    this.entries.push({
      batch: EMPTY_BATCH,
      generation,
      offsetAfter: () => offset,
      end: offset,
      records,
      state: "acked",
    });
    await this.advance();
  }

  /** Delivers up to `max` of the oldest queued records. */
  next(max: number): Delivery | undefined {
    if (this.queued === 0) return undefined;
    const at = this.entries.findIndex((entry) => entry.state === "queued");
    const entry = this.entries[at]!;
    if (entry.batch.length > max) this.split(at, max);
    const first = this.entries[at]!;
    first.state = "inFlight";
    this.queued -= 1;
    return {
      batch: first.batch,
      commit: (dispositions) => this.commit(first, dispositions),
      unsafeRecycle: () => this.release(first),
    };
  }

  /** Releases the entries that will never be delivered. */
  releasePending(): void {
    for (const entry of this.entries) if (entry.state === "queued") this.release(entry);
  }

  /** Requeues all in-flight entries, whose deliveries will not be committed. */
  requeueInFlight(): void {
    for (const entry of this.entries) {
      if (entry.state !== "inFlight") continue;
      entry.state = "queued";
      // The sink may still be writing it.
      entry.release = undefined;
      this.queued += 1;
    }
  }

  private release(entry: Entry<G>): void {
    const { release } = entry;
    entry.release = undefined;
    release?.();
  }

  private async commit(entry: Entry<G>, dispositions: readonly Disposition[] | undefined): Promise<void> {
    // The entry was requeued before this commit.
    if (entry.state !== "inFlight") return;
    const nacked = dispositions?.findIndex((disposition) => disposition.type === "nack") ?? -1;
    if (nacked < 0) entry.state = "acked";
    else {
      // The sink may still reference it, even after redelivery.
      entry.release = undefined;
      const at = this.entries.indexOf(entry);
      let requeued = entry;
      if (nacked > 0) {
        this.split(at, nacked);
        this.entries[at]!.state = "acked";
        requeued = this.entries[at + 1]!;
      }
      requeued.state = "queued";
      this.queued += 1;
    }
    try {
      await this.advance();
    } finally {
      this.onSettled();
    }
  }

  /** Splits an entry after its first `count` messages. */
  private split(at: number, count: number): void {
    const entry = this.entries[at]!;
    const { batch, generation, offsetAfter, end, records, state } = entry;
    const rest = batch.length - count;
    const release = entry.release && releaseAfterBoth(entry.release);
    if (state === "queued") this.queued += 1;
    this.entries.splice(
      at,
      1,
      {
        batch: batch.select(range(0, count)),
        generation,
        offsetAfter,
        end: offsetAfter(count - 1),
        records: records - rest,
        release,
        state,
      },
      {
        batch: batch.select(range(count, batch.length)),
        generation,
        offsetAfter: (index) => offsetAfter(index + count),
        end,
        records,
        release,
        state,
      },
    );
  }

  private async advance(): Promise<void> {
    let last: Entry<G> | undefined;
    let count = 0;
    while (this.entries[count]?.state === "acked") last = this.entries[count++];
    if (!last) return;
    this.entries.splice(0, count);
    await this.onAdvance({ generation: last.generation, offset: last.end, records: last.records });
  }
}

const EMPTY_BATCH = batchOf([]);

/** Returns a function that calls `release` on its second call, when both halves are released. */
function releaseAfterBoth(release: () => void): () => void {
  let remaining = 2;
  return () => {
    remaining -= 1;
    if (remaining === 0) release();
  };
}

function range(from: number, to: number): Uint32Array {
  return Uint32Array.from({ length: to - from }, (_, index) => from + index);
}

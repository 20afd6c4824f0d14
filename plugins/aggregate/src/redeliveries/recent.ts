import type { MessageBatch } from "@mqb/sdk";
import type { BatchResults } from "../aggregator.ts";

const MAX_MESSAGES = 65_536;
const MAX_BYTES = 8 * 1024 * 1024;
const MAX_BATCHES = 1024;

interface Settled {
  readonly batch: MessageBatch;
  readonly results?: BatchResults;
}

/** The batches that were settled last, in case the source reads them again. The oldest are dropped beyond any limit. */
export class RecentBatches<T extends Settled> {
  private readonly bytesByBatch = new Map<T, number>();
  private messages = 0;
  private bytes = 0;

  add(settled: T): void {
    const { bytesByBatch } = this;
    const bytes = settled.batch.byteLength + (settled.results?.results.length ?? 0);
    bytesByBatch.set(settled, bytes);
    this.messages += settled.batch.length;
    this.bytes += bytes;

    for (const [oldest, oldestBytes] of bytesByBatch) {
      if (this.messages <= MAX_MESSAGES && this.bytes <= MAX_BYTES && bytesByBatch.size <= MAX_BATCHES) break;
      bytesByBatch.delete(oldest);
      this.messages -= oldest.batch.length;
      this.bytes -= oldestBytes;
    }
  }

  /** Removes and returns all batches, oldest first. */
  takeAll(): T[] {
    const all = [...this.bytesByBatch.keys()];
    this.bytesByBatch.clear();
    this.messages = 0;
    this.bytes = 0;
    return all;
  }
}

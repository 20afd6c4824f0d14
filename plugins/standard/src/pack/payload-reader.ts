import type { MessageBatch } from "@mqb/sdk";
import type { Slab } from "@mqb/sdk/unstable";

const MAX_INLINE_COPY_BYTES = 48;

/** Reads payloads in place, without creating views of a slab. */
export class PayloadReader {
  private readonly batch: MessageBatch;
  private readonly slab: Slab | undefined;

  constructor(batch: MessageBatch) {
    this.batch = batch;
    this.slab = batch.unsafeSlab;
  }

  length(index: number): number {
    const { slab } = this;
    return slab ? slab.ends[index]! - slab.starts[index]! : this.batch.payload(index).length;
  }

  /** Returns the end offset. */
  copy(index: number, into: Buffer, at: number): number {
    const { slab } = this;
    if (!slab) {
      const payload = this.batch.payload(index);
      into.set(payload, at);
      return at + payload.length;
    }
    const start = slab.starts[index]!;
    const end = slab.ends[index]!;
    if (end - start > MAX_INLINE_COPY_BYTES) return at + slab.bytes.copy(into, at, start, end);
    for (let from = start; from < end; ) into[at++] = slab.bytes[from++]!;
    return at;
  }
}

import { poisonRecycled } from "@mqb/core/unstable";

const MAX_POOLED_BYTES = 16 * 1024 * 1024;

/** A pool of output buffers. Garbage-collecting one buffer per batch would cost more than filling it. */
export class OutputPool {
  private readonly free: Buffer[] = [];
  /** The buffers allocated by this pool. No others are recycled. */
  private readonly allocated = new WeakSet<ArrayBufferLike>();
  /** Maximum number of idle buffers. */
  private readonly maxIdle: number;

  constructor(maxIdle = 2) {
    this.maxIdle = maxIdle;
  }

  /** Returns an uninitialized buffer of exactly this size. */
  readonly take = (size: number): Buffer => {
    const at = this.free.findIndex((buffer) => buffer.length >= size);
    const block = at < 0 ? Buffer.allocUnsafeSlow(roundUp(size)) : this.free.splice(at, 1)[0]!;
    this.allocated.add(block.buffer);
    return block.subarray(0, size);
  };

  /** Recycles buffers from `take` that are no longer referenced. Other buffers are ignored. */
  release(chunks: readonly Buffer[]): void {
    for (const { buffer } of chunks) {
      if (!this.allocated.delete(buffer) || buffer.byteLength > MAX_POOLED_BYTES) continue;
      if (this.free.length >= this.maxIdle) this.free.shift();
      const bytes = Buffer.from(buffer);
      poisonRecycled(bytes);
      this.free.push(bytes);
    }
  }
}

/** Rounds up so that batches of similar size can reuse each other's buffers. */
function roundUp(size: number): number {
  return size <= 4096 ? 4096 : 2 ** Math.ceil(Math.log2(size));
}

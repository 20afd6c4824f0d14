import type { Slab } from "@mqb/core/unstable";
import { poisonRecycled } from "@mqb/core/unstable";

/** Enough for a route with several workers. Further and oversized buffers are garbage-collected. */
const MAX_POOLED = 4;
const SPARE_BYTES = 8 * 1024 * 1024;
/** Headroom for a slightly larger next page. */
const HEADROOM = 1.125;

/** Pools page buffers, because the garbage collector would let tens of megabytes accumulate. */
export class PageBufferPool {
  private readonly spare: ArrayBufferLike[] = [];

  /** Returns at least `size` uninitialized bytes with their own `ArrayBuffer`. */
  take(size: number): Buffer {
    const kept = this.spare.pop();
    return kept && kept.byteLength >= size ? Buffer.from(kept) : Buffer.allocUnsafeSlow(Math.ceil(size * HEADROOM));
  }

  /** The page must not share its `ArrayBuffer`. */
  recycle({ bytes: { buffer } }: Slab): void {
    poisonRecycled(new Uint8Array(buffer));
    if (this.spare.length < MAX_POOLED && buffer.byteLength <= SPARE_BYTES) this.spare.push(buffer);
  }
}

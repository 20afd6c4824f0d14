import { poisonRecycled, type Slab } from "@mqb/core/unstable";

/** Enough for a route with several workers. Further and oversized buffers are garbage-collected. */
const MAX_POOLED = 4;
const MAX_POOLED_BYTES = 8 * 1024 * 1024;
/** Headroom for a slightly larger next page. */
const HEADROOM = 1.125;

/** Pools page buffers, because the garbage collector would let tens of megabytes accumulate. */
export class PageBufferPool {
  private readonly pool: ArrayBufferLike[] = [];

  /** Returns at least `size` uninitialized bytes with their own `ArrayBuffer`. */
  take(size: number): Buffer {
    const pooled = this.pool.pop();
    return pooled && pooled.byteLength >= size
      ? Buffer.from(pooled)
      : Buffer.allocUnsafeSlow(Math.ceil(size * HEADROOM));
  }

  /** The page must not share its `ArrayBuffer`. */
  recycle({ bytes: { buffer } }: Slab): void {
    poisonRecycled(new Uint8Array(buffer));
    if (this.pool.length < MAX_POOLED && buffer.byteLength <= MAX_POOLED_BYTES) this.pool.push(buffer);
  }
}

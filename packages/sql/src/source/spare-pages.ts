import type { Slab } from "@mqb/core/unstable";
import { poisonRecycled } from "@mqb/core/unstable";

/** Pages that a route with several workers has in flight; the memory of more of them, and of giant rows, is left to be collected. */
const MOST_SPARE = 4;
const SPARE_BYTES = 8 * 1024 * 1024;
/** Rows of the next page may be a little longer. */
const SLACK = 1.125;

/** Memory of pages that were given back, for later ones: the collector lets tens of megabytes of it pile up. */
export class SparePages {
  private readonly spare: ArrayBufferLike[] = [];

  /** At least `size` bytes of any content, which share their `buffer` with nobody. */
  take(size: number): Buffer {
    const kept = this.spare.pop();
    return kept && kept.byteLength >= size ? Buffer.from(kept) : Buffer.allocUnsafeSlow(Math.ceil(size * SLACK));
  }

  /** The page must have its `buffer` to itself. */
  giveBack({ bytes: { buffer } }: Slab): void {
    poisonRecycled(new Uint8Array(buffer));
    if (this.spare.length < MOST_SPARE && buffer.byteLength <= SPARE_BYTES) this.spare.push(buffer);
  }
}

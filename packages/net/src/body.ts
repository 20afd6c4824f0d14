const EMPTY = Buffer.alloc(0);
/** Small chunks are merged in groups of this size, because each has a fixed memory overhead. */
const MERGE_COUNT = 256;
const SMALL_BYTES = 64 * 1024;
/** A body of known length moves to its final buffer after this much has arrived, so that it is never held twice. */
const LARGE_BYTES = 1024 * 1024;

/** Collects the chunks of an HTTP body. The caller enforces a limit on `size` (bytes). */
export class Body {
  size = 0;
  private chunks: Buffer[] = [];
  /** Chunks before this index are not merged again. */
  private mergedCount = 0;
  private unmergedBytes = 0;
  private readonly length: number;
  private whole: Buffer | undefined;

  /** @param length The declared length in bytes, which the chunks must not exceed. 0 if it is unknown. */
  constructor(length = 0) {
    this.length = length;
  }

  add(chunk: Buffer): void {
    if (!this.whole && this.length > 0 && this.size > LARGE_BYTES) {
      const whole = Buffer.allocUnsafeSlow(this.length);
      this.toBuffer().copy(whole);
      this.whole = whole;
      this.chunks = [];
    }
    this.size += chunk.length;
    if (this.whole) {
      this.whole.set(chunk, this.size - chunk.length);
      return;
    }
    this.unmergedBytes += chunk.length;
    if (this.chunks.push(chunk) - this.mergedCount < MERGE_COUNT) return;
    if (this.unmergedBytes < SMALL_BYTES) this.chunks.push(Buffer.concat(this.chunks.splice(this.mergedCount)));
    this.mergedCount = this.chunks.length;
    this.unmergedBytes = 0;
  }

  /** Number of buffers held. */
  get count(): number {
    return this.chunks.length;
  }

  toBuffer(): Buffer {
    if (this.whole) return this.whole.subarray(0, this.size);
    if (this.chunks.length < 2) return this.chunks[0] ?? EMPTY;
    return Buffer.concat(this.chunks, this.size);
  }
}

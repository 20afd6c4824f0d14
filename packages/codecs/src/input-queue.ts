/** A FIFO byte queue over input chunks. */
export class InputQueue {
  /** The input offset of the first buffered byte. */
  offset = 0;
  /** The number of buffered bytes. */
  length = 0;
  private chunks: Buffer[] = [];

  push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.chunks.push(bytes);
    this.length += bytes.length;
  }

  /** The first `count` bytes without consuming them; undefined when there are fewer. Valid until the next `push`. */
  peek(count: number): Buffer | undefined {
    if (this.length < count) return undefined;
    if (this.chunks[0] === undefined) return Buffer.alloc(0);
    if (this.chunks[0].length < count) this.coalesce(count);
    return this.chunks[0].subarray(0, count);
  }

  /** Copies `count` bytes at offset `at`, or returns undefined if they have not arrived. */
  copyAt(at: number, count: number): Buffer | undefined {
    if (this.length < at + count) return undefined;
    const out = Buffer.allocUnsafe(count);
    let skip = at;
    let copied = 0;
    for (const chunk of this.chunks) {
      if (copied === count) break;
      if (skip >= chunk.length) skip -= chunk.length;
      else {
        copied += chunk.copy(out, copied, skip);
        skip = 0;
      }
    }
    return out;
  }

  /** Discards up to `count` bytes and returns the number discarded. */
  drop(count: number): number {
    let remaining = Math.min(count, this.length);
    const dropped = remaining;
    while (remaining > 0) {
      const first = this.chunks[0]!;
      if (first.length > remaining) {
        this.chunks[0] = first.subarray(remaining);
        break;
      }
      this.chunks.shift();
      remaining -= first.length;
    }
    this.length -= dropped;
    this.offset += dropped;
    return dropped;
  }

  /** Discards zero padding after a member. Does nothing at the start of the input. */
  dropZeros(): void {
    if (this.offset === 0) return;
    for (;;) {
      const first = this.chunks[0];
      if (first === undefined) return;
      let zeros = 0;
      while (zeros < first.length && first[zeros] === 0) zeros++;
      this.drop(zeros);
      if (zeros < first.length) return;
    }
  }

  /** Joins just enough chunks that the first holds `count` bytes. */
  private coalesce(count: number): void {
    let size = 0;
    let used = 0;
    while (size < count) size += this.chunks[used++]!.length;
    this.chunks.splice(0, used, Buffer.concat(this.chunks.slice(0, used), size));
  }
}

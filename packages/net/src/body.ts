const EMPTY = Buffer.alloc(0);
/** Small chunks are merged in groups of this size, because each has a fixed memory overhead. */
const PIECES = 256;
const SMALL_BYTES = 64 * 1024;

/** Collects the chunks of an HTTP body. The caller enforces a limit on `size` (bytes). */
export class Body {
  size = 0;
  private pieces: Buffer[] = [];
  /** Chunks before this index are not merged again. */
  private packed = 0;
  private loose = 0;

  add(chunk: Buffer): void {
    this.size += chunk.length;
    this.loose += chunk.length;
    if (this.pieces.push(chunk) - this.packed < PIECES) return;
    if (this.loose < SMALL_BYTES) this.pieces.push(Buffer.concat(this.pieces.splice(this.packed)));
    this.packed = this.pieces.length;
    this.loose = 0;
  }

  /** Number of buffers held. */
  get count(): number {
    return this.pieces.length;
  }

  whole(): Buffer {
    if (this.pieces.length < 2) return this.pieces[0] ?? EMPTY;
    return Buffer.concat(this.pieces, this.size);
  }
}

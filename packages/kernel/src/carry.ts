const EMPTY = Buffer.alloc(0);

/** A growable queue for the bytes carried over between chunks. */
export class Carry {
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** The buffered bytes; valid until the next `append`. */
  get bytes(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  /** Appends a copy of `source[from .. to)`. The capacity does not double beyond `limit`. */
  append(source: Buffer, from: number, to: number, limit = Number.MAX_SAFE_INTEGER): void {
    const size = to - from;
    if (size === 0) return;
    if (this.#end + size > this.#buffer.length) this.#reserve(size, limit);
    source.copy(this.#buffer, this.#end, from, to);
    this.#end += size;
  }

  /** Drops the first `count` bytes. */
  drop(count: number): void {
    this.#start += count;
    if (this.#start === this.#end) this.clear();
  }

  /** Empties the queue and releases a large buffer. */
  clear(): void {
    this.#start = 0;
    this.#end = 0;
    if (this.#buffer.length > 1 << 20) this.#buffer = EMPTY;
  }

  /** Transfers the buffered bytes to the caller and resets the queue. */
  release(): Buffer {
    const bytes = this.bytes;
    this.#buffer = EMPTY;
    this.#start = 0;
    this.#end = 0;
    return bytes;
  }

  #reserve(size: number, limit: number): void {
    const required = this.length + size;
    if (required <= this.#buffer.length / 2) {
      this.#buffer.copy(this.#buffer, 0, this.#start, this.#end);
    } else {
      const next = Buffer.allocUnsafeSlow(Math.max(required, Math.min(2 * required, limit), 1024));
      this.#buffer.copy(next, 0, this.#start, this.#end);
      this.#buffer = next;
    }
    this.#end -= this.#start;
    this.#start = 0;
  }
}

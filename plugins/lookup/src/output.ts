const MAX_INLINE_COPY = 40;

/** A growing output buffer. */
export class Output {
  length = 0;
  private buffer: Buffer;

  constructor(capacity: number) {
    this.buffer = Buffer.allocUnsafeSlow(Math.max(capacity, 1024));
  }

  /** The written bytes, valid until the next write. */
  get bytes(): Buffer {
    return this.buffer.subarray(0, this.length);
  }

  byte(byte: number): void {
    if (this.length === this.buffer.length) this.grow(1);
    this.buffer[this.length++] = byte;
  }

  put(bytes: Uint8Array): void {
    this.copy(bytes, 0, bytes.length);
  }

  /** Appends `source[from .. to)`. */
  copy(client: Uint8Array, from: number, to: number): void {
    const size = to - from;
    if (this.length + size > this.buffer.length) this.grow(size);
    if (size > MAX_INLINE_COPY) this.buffer.set(client.subarray(from, to), this.length);
    else for (let i = from, at = this.length; i < to; i++) this.buffer[at++] = client[i]!;
    this.length += size;
  }

  private grow(additional: number): void {
    const larger = Buffer.allocUnsafeSlow(Math.max(2 * this.buffer.length, this.length + additional));
    this.buffer.copy(larger, 0, 0, this.length);
    this.buffer = larger;
  }
}

const MIN_CAPACITY = 1024;

/** An append-only buffer that is reallocated as it grows. */
export class GrowingBuffer {
  /** Bytes beyond `length` are uninitialized. */
  bytes: Buffer;
  length = 0;

  constructor(capacity: number) {
    this.bytes = Buffer.allocUnsafeSlow(Math.max(capacity, MIN_CAPACITY));
  }

  /** Ensures capacity for `size` more bytes. */
  reserve(size: number): void {
    if (this.length + size <= this.bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(2 * this.bytes.length, this.length + size));
    this.bytes.copy(larger, 0, 0, this.length);
    this.bytes = larger;
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  written(): Buffer {
    return this.bytes.subarray(0, this.length);
  }
}

import { isUtf8 } from "node:buffer";
import type { Slab } from "./batch.ts";

const POISON = process.env["MQB_BUFFER_REUSE"] === "poison";
const POISON_BYTE = 0xdb;
const MIN_CAPACITY = 1024;
/** Up to these lengths, a loop is faster than a native call. */
const MAX_LOOP_BYTES = 64;
const MAX_LOOP_CHARACTERS = 32;
const MAX_WORD_LOOP_BYTES = 256;
const WORD = 4;
const MAX_ASCII = 0x7f;
const MAX_POOLED_BYTES = 16 * 1024 * 1024;
/** A pool allocates more than was requested, so that the next batch of similar size fits. */
const POOL_HEADROOM = 1.125;
/** Validating this many bytes per byte of payload in one call is still cheaper than one call per payload. */
const MAX_VALIDATED_RATIO = 16;

/**
 * An append-only byte buffer. The data is `bytes[0 .. length)`, and the rest is uninitialized. Growing replaces `bytes`
 * and leaves earlier views intact.
 *
 * @example
 * const out = new GrowingBuffer(batch.byteLength);
 * out.put(batch.payload(0));
 * out.byte(0x0a);
 * await file.write(out.written());
 */
export class GrowingBuffer {
  bytes: Buffer;
  /** Assign a smaller value to truncate, or a larger one after writing to reserved capacity. */
  length = 0;
  private readonly pool: BufferPool | undefined;
  private readonly sourceWords = new WordView();
  private readonly targetWords = new WordView();

  /**
   * @param capacity The minimum initial capacity in bytes.
   * @param pool Provides the memory. The caller releases the result of `written` to it.
   */
  constructor(capacity = 0, pool?: BufferPool) {
    this.pool = pool;
    this.bytes = this.allocate(Math.max(capacity, MIN_CAPACITY));
  }

  /** Ensures capacity for `size` more bytes, and returns `bytes`. */
  reserve(size: number): Buffer {
    if (this.length + size > this.bytes.length) this.grow(size);
    return this.bytes;
  }

  byte(byte: number): void {
    this.reserve(1)[this.length++] = byte;
  }

  put(source: Uint8Array): void {
    const size = source.length;
    const into = this.reserve(size);
    const at = this.length;
    if (size > MAX_LOOP_BYTES) into.set(source, at);
    else for (let i = 0; i < size; i++) into[at + i] = source[i]!;
    this.length = at + size;
  }

  /** The same as `put`; it completes the `ByteSink` interface. */
  constant(source: Uint8Array): void {
    this.put(source);
  }

  /**
   * Appends `source[start .. end)`. It is fastest if consecutive calls have the same source.
   * @param view A view of all of `source`, which makes alternating between sources as fast.
   */
  copy(source: Uint8Array, start: number, end: number, view?: DataView): void {
    const size = end - start;
    const into = this.reserve(size);
    const at = this.length;
    if (size > MAX_WORD_LOOP_BYTES) into.set(source.subarray(start, end), at);
    else if (size < 2 * WORD) for (let i = 0; i < size; i++) into[at + i] = source[start + i]!;
    else {
      const from = view ?? this.sourceWords.of(source);
      const to = this.targetWords.of(into);
      for (let i = 0; i < size - WORD; i += WORD) to.setUint32(at + i, from.getUint32(start + i, true), true);
      // The last word may overlap the previous one.
      to.setUint32(at + size - WORD, from.getUint32(end - WORD, true), true);
    }
    this.length = at + size;
  }

  /** Appends a string that the caller knows to be ASCII. */
  ascii(text: string): void {
    const into = this.reserve(text.length);
    const at = this.length;
    if (text.length > MAX_LOOP_CHARACTERS) into.write(text, at, "latin1");
    else for (let i = 0; i < text.length; i++) into[at + i] = text.charCodeAt(i);
    this.length = at + text.length;
  }

  /** Appends a string as UTF-8. */
  text(text: string): void {
    if (text.length <= MAX_LOOP_CHARACTERS && isAscii(text)) {
      this.ascii(text);
      return;
    }
    // A UTF-16 code unit takes at most three bytes. Measuring the string is needed only if that might not fit.
    if (this.length + 3 * text.length > this.bytes.length) this.reserve(Buffer.byteLength(text));
    this.length += this.bytes.write(text, this.length);
  }

  /** Returns a view of the data from `start` on. */
  written(start = 0): Buffer {
    return this.bytes.subarray(start, this.length);
  }

  private grow(size: number): void {
    const larger = this.allocate(Math.max(2 * this.bytes.length, this.length + size));
    this.bytes.copy(larger, 0, 0, this.length);
    this.bytes = larger;
  }

  private allocate(size: number): Buffer {
    return this.pool ? this.pool.takeAtLeast(size) : Buffer.allocUnsafeSlow(size);
  }
}

/** Caches the `DataView` of the last array, because copying words is several times faster than copying bytes. */
class WordView {
  private bytes: Uint8Array | undefined;
  private view: DataView | undefined;

  of(bytes: Uint8Array): DataView {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    return this.view!;
  }
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > MAX_ASCII) return false;
  return true;
}

/**
 * Recycles the buffers of batches, because garbage-collecting one per batch costs more than filling it.
 *
 * Each buffer has its own `ArrayBuffer`, and is either idle or lent to one caller. Only a lent buffer can be released,
 * so a foreign buffer or a repeated release has no effect. A buffer that is never released is garbage-collected, as is
 * one of more than 16 MiB.
 */
export class BufferPool {
  private readonly idle: Buffer[] = [];
  private readonly lent = new WeakSet<ArrayBufferLike>();
  private readonly maxIdle: number;

  /** @param maxIdle The number of buffers to keep. The default suits a route with several batches in flight. */
  constructor(maxIdle = 4) {
    this.maxIdle = maxIdle;
  }

  /** Returns exactly `size` uninitialized bytes. It can be passed as a callback. */
  readonly take = (size: number): Buffer => this.takeAtLeast(size).subarray(0, size);

  /** Returns a whole uninitialized buffer of at least `size` bytes. */
  takeAtLeast(size: number): Buffer {
    const at = this.idle.findIndex((buffer) => buffer.length >= size);
    const bytes =
      at < 0 ? Buffer.allocUnsafeSlow(Math.ceil(size * POOL_HEADROOM) + MIN_CAPACITY) : this.idle.splice(at, 1)[0]!;
    this.lent.add(bytes.buffer);
    return bytes;
  }

  /** Recycles the buffer that `view` is a part of. No part of it may be referenced afterwards. */
  release(view: Uint8Array): void {
    if (!this.lent.delete(view.buffer)) return;
    const bytes = Buffer.from(view.buffer);
    poisonRecycled(bytes);
    if (bytes.length > MAX_POOLED_BYTES) return;
    if (this.idle.length >= this.maxIdle) this.idle.shift();
    this.idle.push(bytes);
  }

  /** Discards the idle buffers. */
  clear(): void {
    this.idle.length = 0;
  }
}

/** Overwrites a buffer if `MQB_BUFFER_REUSE=poison`. Call it on recycling, so that a stale reference fails tests. */
export function poisonRecycled(bytes: Uint8Array): void {
  if (POISON) bytes.fill(POISON_BYTE);
}

/**
 * Validates all payloads of a slab as UTF-8 in one call. False means only that each must be validated separately:
 * there is no slab, or the bytes between the payloads are invalid or too many.
 *
 * True holds only for payloads that begin and end with an ASCII character, as JSON does, because a character can span two
 * adjacent payloads.
 */
export function isSlabUtf8(slab: Slab | undefined): boolean {
  if (!slab) return false;
  const { bytes, starts, ends } = slab;
  if (starts.length === 0) return true;
  let first = starts[0]!;
  let last = 0;
  let size = 0;
  for (let i = 0; i < starts.length; i++) {
    first = Math.min(first, starts[i]!);
    last = Math.max(last, ends[i]!);
    size += ends[i]! - starts[i]!;
  }
  return last - first <= MAX_VALIDATED_RATIO * size + MIN_CAPACITY && isUtf8(bytes.subarray(first, last));
}

import type { DecodedBatch, RecordDecoder, Stamp } from "@mqb/formats";
import type { ByteInput, Chunk } from "./input.ts";

/**
 * Decodes the records of a file or a stream, reading one chunk ahead: `input` → `prefetched` → `decoder`.
 *
 * Invariants:
 * - At most one read is pending, and the decoder is fed only after it has returned all of its records.
 * - A chunk is recycled at most once, after the decoder and every batch have released it.
 */
export class ChunkDecoder {
  /** Whether the decoder has received all input. */
  hasEnded = false;
  /** Whether the input ended within a record, which the decoder then returns as its last one. */
  endedWithinRecord = false;
  private readonly input: ByteInput;
  private readonly decoder: RecordDecoder;
  private readonly onBytes: ((bytes: Buffer) => void) | undefined;
  private prefetched: Promise<Chunk | "end"> | undefined;
  /** The chunk being decoded. */
  private current: RetainedChunk | undefined;

  /** @param onBytes Sees each chunk before the decoder does. The bytes are valid only during the call. */
  constructor(input: ByteInput, decoder: RecordDecoder, onBytes?: (bytes: Buffer) => void) {
    this.input = input;
    this.decoder = decoder;
    this.onBytes = onBytes;
  }

  /** Returns up to `max` records, or `undefined` if the decoder needs `fill` or `end`. */
  take(max: number, stamp: Stamp | undefined): DecodedBatch | undefined {
    const decoded = this.decoder.take(max, stamp);
    return decoded && this.current && this.decoder.keepsChunks ? this.current.retainFor(decoded) : decoded;
  }

  /** Feeds the next chunk to the decoder. Returns false if no data is available. */
  async fill(): Promise<boolean> {
    const chunk = await this.readAhead();
    this.prefetched = undefined;
    if (chunk === "end") return false;

    this.feed(chunk);
    void this.readAhead();
    return true;
  }

  /**
   * Feeds the data that the input has withheld until its end or, if there is none, ends the decoder. Call it after `fill` has
   * returned false, until `hasEnded` is set.
   * @throws A `permanent` error if compressed or encrypted data is incomplete.
   */
  async end(): Promise<void> {
    const rest = (await this.input.finish?.()) ?? "end";
    if (rest !== "end") return this.feed(rest);

    this.endedWithinRecord = this.decoder.pending > 0;
    this.decoder.end();
    this.hasEnded = true;
  }

  /** Starts the next read, unless it is pending. */
  readAhead(): Promise<Chunk | "end"> {
    if (!this.prefetched) {
      this.prefetched = this.input.next();
      // The next caller receives the rejection.
      this.prefetched.catch(() => {});
    }
    return this.prefetched;
  }

  /** Recycles the chunks that no batch references. */
  async close(): Promise<void> {
    this.current?.markConsumed();
    const unused = await this.prefetched?.catch(() => undefined);
    this.prefetched = undefined;
    if (unused && unused !== "end") this.input.recycle?.(unused.bytes);
    await this.input.release?.();
  }

  private feed({ bytes, start, end }: Chunk): void {
    this.current?.markConsumed();
    this.current = new RetainedChunk(bytes, this.input);
    this.onBytes?.(bytes.subarray(start, end));
    this.decoder.feed(bytes, start, end);
  }
}

/** A chunk passed to the decoder. Its buffer is recycled exactly once, when nothing references it. */
class RetainedChunk {
  private readonly bytes: Buffer;
  /** The input that recycles the buffer. */
  private readonly input: ByteInput;
  /** Whether the decoder has consumed the chunk. */
  private isConsumed = false;
  /** Number of unreleased batches that reference the chunk. */
  private references = 0;
  private isRecycled = false;

  constructor(bytes: Buffer, input: ByteInput) {
    this.bytes = bytes;
    this.input = input;
  }

  /** Retains the chunk until the batch is released. */
  retainFor(decoded: DecodedBatch): DecodedBatch {
    this.references += 1;
    let isReleased = false;
    return {
      ...decoded,
      release: () => {
        if (isReleased) return;
        isReleased = true;
        this.references -= 1;
        this.recycle();
      },
    };
  }

  markConsumed(): void {
    this.isConsumed = true;
    this.recycle();
  }

  private recycle(): void {
    if (!this.isConsumed || this.references > 0 || this.isRecycled) return;
    this.isRecycled = true;
    this.input.recycle?.(this.bytes);
  }
}

import type { SyncDecompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";
import { InputQueue } from "./input-queue.ts";

const CHUNK_BYTES = 256 * 1024;
/** The magic number of a skippable frame, without its last four bits. */
const SKIPPABLE_MAGIC = 0x184d2a50;

/**
 * The framing that lz4 and zstd share: concatenated frames, with skippable frames and zero padding between them.
 *
 * It is inside a frame (`frame`), inside a skippable frame (`skip`), or between frames. A failure is final, and is thrown
 * after the preceding output has been returned.
 */
export abstract class FrameDecompressor<Frame> implements SyncDecompressor {
  protected readonly source: string;
  protected readonly input = new InputQueue();
  protected frame: Frame | undefined;
  private readonly codec: string;
  private readonly magic: number;
  /** Remaining bytes of a skippable frame. */
  private skip = 0;
  private chunks: Buffer[] = [];
  private length = 0;
  private failure: unknown;

  constructor(source: string, codec: string, magic: number) {
    this.source = source;
    this.codec = codec;
    this.magic = magic;
  }

  push(bytes: Buffer): void {
    this.input.push(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    return this.next();
  }

  next(): Buffer | undefined {
    try {
      while (!this.failure && this.length < CHUNK_BYTES && (this.frame ? this.step(this.frame) : this.nextFrame()));
    } catch (error) {
      this.failure = error;
    }
    const { chunks, length } = this;
    this.chunks = [];
    this.length = 0;
    if (length === 0 && this.failure) throw this.failure;
    return chunks.length > 1 ? Buffer.concat(chunks, length) : chunks[0];
  }

  finish(): void {
    const { source, codec, input } = this;
    if (!this.frame && this.skip === 0 && input.length === 0) return;
    throw codecErrors.TRUNCATED({ source, offset: input.offset + input.length, codec, missing: "a frame" });
  }

  close(): void {}

  /** Reads the header at the start of the input and sets `frame`. False if more input is needed. */
  protected abstract header(): boolean;

  /** Advances by one block, or by the trailer, which clears `frame`. False if more input is needed. */
  protected abstract step(frame: Frame): boolean;

  protected emit(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.chunks.push(chunk);
    this.length += chunk.length;
  }

  protected corrupt(reason: string, cause?: unknown): Error {
    const { source, codec, input } = this;
    return codecErrors.CORRUPT({ source, offset: input.offset, codec, reason }, { cause });
  }

  private nextFrame(): boolean {
    const { source, codec, input } = this;
    if (this.skip > 0) {
      this.skip -= input.drop(this.skip);
      return this.skip === 0;
    }
    input.dropZeros();
    const magic = input.peek(4)?.readUInt32LE(0);
    if (magic === undefined) return false;
    if (magic === this.magic) return this.header();
    if ((magic & ~0xf) !== SKIPPABLE_MAGIC) {
      if (input.offset === 0) throw codecErrors.WRONG_CODEC({ source, codec });
      throw this.corrupt("unexpected data follows the last frame");
    }
    const size = input.peek(8)?.readUInt32LE(4);
    if (size === undefined) return false;
    input.drop(8);
    this.skip = size;
    return true;
  }
}

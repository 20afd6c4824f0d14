import { batchOf, type Message, type MessageBatch } from "@mqb/sdk";
import { decodeFrame, HEADER_BYTES, InvalidFrameError, MAX_READ_BYTES } from "./frame.ts";

/** Splits the bytes of one connection into frames. */
export class FrameStream {
  /** Bytes received of an incomplete frame. */
  pending = 0;
  private readonly limit: number;
  private chunks: Buffer[] = [];
  /** Bytes required to make progress: a header, or the whole frame once its header is known. */
  private required = HEADER_BYTES;

  constructor(limit: number = MAX_READ_BYTES) {
    this.limit = limit;
  }

  /**
   * Emits the messages of all frames that `chunk` completes as one batch.
   *
   * @throws {InvalidFrameError} After emitting the frames that precede the invalid one.
   */
  push(chunk: Buffer, emit: (batch: MessageBatch) => void): void {
    this.chunks.push(chunk);
    this.pending += chunk.length;
    if (this.pending < this.required) return;
    let bytes = this.chunks.length === 1 ? chunk : Buffer.concat(this.chunks);
    const frames: Message[][] = [];
    try {
      for (;;) {
        this.required = bytes.length < HEADER_BYTES ? HEADER_BYTES : this.frameLength(bytes);
        if (bytes.length < this.required) break;
        frames.push(decodeFrame(bytes.subarray(HEADER_BYTES, this.required)));
        bytes = bytes.subarray(this.required);
      }
    } finally {
      const messages = frames.flat();
      if (messages.length > 0) emit(batchOf(messages));
    }
    this.chunks = bytes.length > 0 ? [bytes] : [];
    this.pending = bytes.length;
  }

  /** Length of the frame at the start of `bytes`, including its header. */
  private frameLength(bytes: Buffer): number {
    const length = bytes.readUInt32BE(0);
    if (length === 0) throw new InvalidFrameError("it is empty");
    if (length > this.limit) throw new InvalidFrameError(`it declares ${length} bytes, and ${this.limit} are allowed`);
    return HEADER_BYTES + length;
  }
}

import type { DecodedBatch } from "@mqb/formats";
import type { ByteInput } from "./input.ts";

/** A chunk passed to the decoder. Its buffer is recycled exactly once, when nothing references it. */
export class FedChunk {
  private readonly bytes: Buffer;
  /** The input that recycles the buffer. */
  private readonly from: ByteInput;
  /** Whether the decoder has consumed the chunk. */
  private isUsedUp = false;
  /** Number of unreleased batches that reference the chunk. */
  private lent = 0;
  private isGivenBack = false;

  constructor(bytes: Buffer, from: ByteInput) {
    this.bytes = bytes;
    this.from = from;
  }

  /** Retains the chunk until the batch is released. */
  lend(decoded: DecodedBatch): DecodedBatch {
    this.lent += 1;
    let isReleased = false;
    return {
      ...decoded,
      release: () => {
        if (isReleased) return;
        isReleased = true;
        this.lent -= 1;
        this.recycle();
      },
    };
  }

  usedUp(): void {
    this.isUsedUp = true;
    this.recycle();
  }

  private recycle(): void {
    if (!this.isUsedUp || this.lent > 0 || this.isGivenBack) return;
    this.isGivenBack = true;
    this.from.recycle?.(this.bytes);
  }
}

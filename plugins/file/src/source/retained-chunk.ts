import type { DecodedBatch } from "@mqb/formats";
import type { ByteInput } from "./input.ts";

/** A chunk passed to the decoder. Its buffer is recycled exactly once, when nothing references it. */
export class RetainedChunk {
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

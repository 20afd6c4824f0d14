const LENGTH_BYTES = 4;
const SCRATCH_BYTES = 16 * 1024;
/** A larger frame grows as its data arrives, because a server that is not Kafka can send text that reads as a huge length. */
const TRUSTED_BYTES = 32 * 1024 * 1024;

/**
 * Splits what a socket receives into length-prefixed frames. It is the socket's `onread` option: most of a large response is
 * read directly into its own buffer, where a stream would allocate and copy it in pieces of 64 KiB.
 */
export class FrameReader {
  private readonly onFrame: (frame: Buffer) => void;
  private readonly scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  private readonly prefix = Buffer.alloc(LENGTH_BYTES);
  /** The frame that is being received, or `prefix` while its size is unknown. */
  private frame: Buffer = this.prefix;
  private received = 0;
  private size = LENGTH_BYTES;

  /** @param onFrame Receives each frame with its length prefix, and may keep it. */
  constructor(onFrame: (frame: Buffer) => void) {
    this.onFrame = onFrame;
  }

  /** Returns the memory for the next read. */
  readonly buffer = (): Buffer =>
    this.frame.length - this.received < SCRATCH_BYTES ? this.scratch : this.frame.subarray(this.received);

  /** Takes the `length` bytes that were read into `buffer`. */
  readonly callback = (length: number, buffer: Uint8Array): boolean => {
    if (buffer !== this.scratch) this.advance(length);
    else
      for (let at = 0; at < length; ) {
        const copied = this.scratch.copy(this.frame, this.received, at, length);
        at += copied;
        this.advance(copied);
      }
    return true;
  };

  private advance(length: number): void {
    this.received += length;
    if (this.received < this.frame.length) return;

    const { frame } = this;
    if (frame === this.prefix) this.size = LENGTH_BYTES + frame.readUInt32BE();
    if (this.received < this.size) {
      this.frame = Buffer.allocUnsafe(Math.min(this.size, this.received + Math.max(this.received, TRUSTED_BYTES)));
      frame.copy(this.frame);
      return;
    }

    this.frame = this.prefix;
    this.received = 0;
    this.onFrame(frame === this.prefix ? Buffer.from(frame) : frame);
  }
}

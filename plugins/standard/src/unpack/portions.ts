import type { MessageBatch, Rejection, StageResult } from "@mqb/sdk";
import { type Slab, slabBatch } from "@mqb/sdk/unstable";
import type { FrameReader } from "./frame-reader.ts";
import { fieldsOf } from "./record-fields.ts";

/** The frames of one batch, each validated or rejected. */
export interface Frames extends Pick<Slab, "bytes" | "starts" | "ends"> {
  /** Message count per frame; 0 for rejected frames. */
  readonly counts: Uint32Array;
  /** Whether their sender may set `mqb.*` metadata. */
  readonly trusted: boolean;
}

/**
 * Reads the messages of validated frames in portions, which may end within a frame. `reader` is positioned in `frame`, and is
 * used exclusively until no message remains.
 */
export class FramePortions {
  private readonly frames: Frames;
  private readonly reader: FrameReader;
  /** The rejections that no portion has reported yet. */
  private rejected: readonly Rejection[];
  /** Number of messages not returned yet. */
  private remaining: number;
  private frame = -1;
  /** Number of messages of the current frame not returned yet. */
  private remainingInFrame = 0;

  /** @param total The number of messages in all frames. */
  constructor(frames: Frames, total: number, rejected: readonly Rejection[], reader: FrameReader) {
    this.frames = frames;
    this.remaining = total;
    this.rejected = rejected;
    this.reader = reader;
  }

  /** Returns the next messages, at most `max`. */
  next(max: number): StageResult {
    const origins = new Uint32Array(Math.min(max, this.remaining));
    const batch = this.read(origins);
    this.remaining -= origins.length;
    if (this.remaining === 0) return { batch, origins, rejected: this.rejected, counted: true };
    const from = this.remainingInFrame > 0 ? this.frame : this.frame + 1;
    const rejected = this.rejected.filter(({ index }) => index < from);
    this.rejected = this.rejected.slice(rejected.length);
    return { batch, origins, rejected, counted: true, rest: { from, next: (nextMax) => this.next(nextMax) } };
  }

  /** Reads one message for each element of `origins`, and sets that element to the message's frame. */
  private read(origins: Uint32Array): MessageBatch {
    const count = origins.length;
    const { bytes } = this.frames;
    const { reader } = this;
    const records = {
      bytes,
      starts: new Uint32Array(count),
      payloadEnds: new Uint32Array(count),
      flags: new Uint8Array(count),
    };
    const starts = new Uint32Array(count);
    for (let index = 0; index < count; ) {
      while (this.remainingInFrame === 0) this.nextFrame();
      const run = Math.min(this.remainingInFrame, count - index);
      origins.fill(this.frame, index, index + run);
      for (const end = index + run; index < end; index++) {
        reader.next();
        records.starts[index] = reader.recordStart;
        records.flags[index] = reader.flags;
        starts[index] = reader.payloadStart;
        records.payloadEnds[index] = reader.payloadEnd;
      }
      this.remainingInFrame -= run;
    }
    return slabBatch({ bytes, starts, ends: records.payloadEnds }, fieldsOf(records, this.frames.trusted));
  }

  private nextFrame(): void {
    const { bytes, starts, ends, counts } = this.frames;
    this.frame += 1;
    this.remainingInFrame = counts[this.frame]!;
    if (this.remainingInFrame > 0) this.reader.open(bytes, starts[this.frame]!, ends[this.frame]!);
  }
}

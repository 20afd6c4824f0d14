import { ACK, type Delivery, type Disposition, type MessageBatch, mergeDispositions } from "@mqb/sdk";
import { type Slab, slabBatch } from "@mqb/sdk/unstable";
import type { FrameReader } from "./frame-reader.ts";
import { fieldsOf } from "./record-fields.ts";

/** The frames of one delivery, each validated or rejected. */
export interface Frames extends Pick<Slab, "bytes" | "starts" | "ends"> {
  /** Message count per frame; 0 for rejected frames. */
  readonly counts: Uint32Array;
  /** Whether their sender may set `mqb.*` metadata. */
  readonly trusted: boolean;
}

/** Consecutive messages of one frame. */
interface Run {
  readonly frame: number;
  readonly count: number;
}

/**
 * A delivery whose messages are returned in parts. It is committed once all parts are settled: a frame is acked if all
 * of its messages are, and otherwise nacked or rejected.
 */
export class UnpackedDelivery {
  /** Number of messages not returned yet. */
  remaining = 0;
  private readonly delivery: Delivery;
  private readonly frames: Frames;
  private readonly reader: FrameReader;
  /** The disposition of each frame; undefined means ack. */
  private readonly frameDispositions: (Disposition | undefined)[];
  /** Messages that are not settled yet. */
  private unsettled = 0;
  private frame = -1;
  /** Number of messages of the current frame not returned yet. */
  private remainingInFrame = 0;

  /**
   * This delivery uses `reader` exclusively until all messages are returned.
   * @param invalid The dispositions of the rejected frames, by index.
   */
  constructor(delivery: Delivery, frames: Frames, reader: FrameReader, invalid: ReadonlyMap<number, Disposition>) {
    this.delivery = delivery;
    this.frames = frames;
    this.reader = reader;
    this.frameDispositions = new Array<Disposition | undefined>(frames.counts.length);
    for (const [frame, disposition] of invalid) this.frameDispositions[frame] = disposition;
    for (const count of frames.counts) this.unsettled += count;
    this.remaining = this.unsettled;
  }

  /** The next messages, at most `max`. */
  take(max: number): Delivery {
    const count = Math.min(max, this.remaining);
    const runs: Run[] = [];
    const batch = this.read(count, runs);
    this.remaining -= count;
    return { batch, commit: (dispositions) => this.settle(runs, count, dispositions) };
  }

  private read(count: number, runs: Run[]): MessageBatch {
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
      for (const end = index + run; index < end; index++) {
        reader.next();
        records.starts[index] = reader.recordStart;
        records.flags[index] = reader.flags;
        starts[index] = reader.payloadStart;
        records.payloadEnds[index] = reader.payloadEnd;
      }
      runs.push({ frame: this.frame, count: run });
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

  /** Resolves immediately except for the last part, because other parts may wait for this commit. */
  private async settle(
    runs: readonly Run[],
    count: number,
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    if (dispositions) this.record(runs, dispositions);
    this.unsettled -= count;
    if (this.unsettled > 0) return;
    const { frameDispositions } = this;
    const allAcked = frameDispositions.every((entry) => entry === undefined);
    await this.delivery.commit(allAcked ? undefined : Array.from(frameDispositions, (entry) => entry ?? ACK));
  }

  private record(runs: readonly Run[], dispositions: readonly Disposition[]): void {
    let at = 0;
    for (const { frame, count } of runs) {
      for (const end = at + count; at < end; at++) {
        const disposition = dispositions[at]!;
        // Only a frame with a single message can carry a reply.
        if (disposition.type === "ack" || (disposition.type === "reply" && this.frames.counts[frame] !== 1)) continue;
        this.frameDispositions[frame] = mergeDispositions(this.frameDispositions[frame] ?? ACK, disposition);
      }
    }
  }
}

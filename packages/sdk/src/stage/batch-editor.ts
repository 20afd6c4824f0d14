import type { ByteSink, Message, MessageBatch, Metadata } from "@mqb/core/plugin";
import { BufferPool } from "@mqb/core/unstable";
import { Pieces } from "@mqb/kernel";
import { BatchBuilder } from "./batch-builder.ts";
import type { Rejection, StageResult } from "./types.ts";

/**
 * Appends the new payload of the message at `index`, whose payload is `bytes[start, end)`. An error that it throws rejects the message.
 * @returns A message whose id and metadata the result gets, if they change; or null, after writing nothing, to omit it.
 */
export type PayloadWriter = (
  index: number,
  bytes: Uint8Array,
  start: number,
  end: number,
  out: ByteSink,
) => Message | null | undefined;

const NO_BYTES = Buffer.alloc(0);

/**
 * Runs a step that gives each message one new payload. What the step copies from the old payload is only noted, and one kernel
 * call then joins all pieces. The result has a shared buffer, so later steps and the sink keep their speed.
 *
 * @example
 * editor.run(batch, (_index, bytes, start, end, out) => {
 *   document.locate(bytes, start, end);
 *   document.set(["note"], undefined);
 *   document.write(out);
 * });
 */
export class BatchEditor {
  private readonly pieces = new Pieces();
  private readonly pool = new BufferPool();

  /** @param metadataOf Computes metadata only when a later step reads it. See `BatchBuilder.finish`. */
  run(batch: MessageBatch, write: PayloadWriter, metadataOf?: (index: number) => Metadata | undefined): StageResult {
    const { length, unsafeSlab: slab } = batch;
    const out = this.pieces;
    out.begin(slab ? slab.bytes : NO_BYTES);
    const builder = new BatchBuilder(batch, out);
    const rejected: Rejection[] = [];

    for (let index = 0; index < length; index++) {
      const bytes = slab ? slab.bytes : batch.payload(index);
      const mark = out.length;
      try {
        const changed = write(
          index,
          bytes,
          slab ? slab.starts[index]! : 0,
          slab ? slab.ends[index]! : bytes.length,
          out,
        );
        if (changed !== null) builder.keep(index, changed);
      } catch (error) {
        out.length = mark;
        rejected.push({ index, error });
      }
    }

    const written = out.join(this.pool.take);
    return { ...builder.finish(written, metadataOf), rejected, unsafeRelease: () => this.pool.release(written) };
  }
}

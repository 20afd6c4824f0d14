import type { ByteSink, Message, MessageBatch, Metadata, Slab } from "@mqb/core/plugin";
import { fieldsFrom, slabBatch } from "@mqb/core/unstable";

const LINE_FEED = 0x0a;

/**
 * Builds a batch of new payloads for some messages of another batch, without creating message objects. If the input is
 * line-delimited, so is the result, and a new payload must not contain a line feed.
 *
 * @example
 * const builder = new BatchBuilder(batch, out);
 * out.text("{}");
 * builder.keep(0);
 * return builder.finish(out.written());
 */
export class BatchBuilder {
  private readonly input: MessageBatch;
  private readonly out: ByteSink;
  private readonly terminator: Uint8Array | undefined;
  private readonly starts: Uint32Array;
  private readonly ends: Uint32Array;
  private readonly indices: Uint32Array;
  /** The messages whose id or metadata has changed, by input index. */
  private changed: (Message | undefined)[] | undefined;
  private count = 0;
  /** The offset of the next payload in `out`. */
  private start = 0;

  /** @param out An empty buffer, to which the caller writes the payloads. */
  constructor(input: MessageBatch, out: ByteSink) {
    this.input = input;
    this.out = out;
    const terminator = input.unsafeSlab?.terminator;
    if (terminator?.length === 1 && terminator[0] === LINE_FEED) this.terminator = terminator;
    this.starts = new Uint32Array(input.length);
    this.ends = new Uint32Array(input.length);
    this.indices = new Uint32Array(input.length);
  }

  /**
   * Makes the bytes written since the last call the payload of the input's message `index`. Indices must ascend.
   * @param changed A message whose id and metadata replace those of the input's.
   */
  keep(index: number, changed?: Message): void {
    if (changed) (this.changed ??= new Array(this.input.length))[index] = changed;
    const { out } = this;
    const count = this.count++;
    this.indices[count] = index;
    this.starts[count] = this.start;
    this.ends[count] = out.length;
    if (this.terminator) out.byte(LINE_FEED);
    this.start = out.length;
  }

  /**
   * Returns the batch and the input indices of its messages, which are undefined if all were kept.
   * @param bytes The content of `out`.
   * @param metadataOf Called lazily with an input index. Returns the new metadata, or undefined if it is unchanged.
   */
  finish(
    bytes: Buffer,
    metadataOf?: (index: number) => Metadata | undefined,
  ): { readonly batch: MessageBatch; readonly origins: Uint32Array | undefined } {
    const { input, indices, count, terminator } = this;
    const origins = count < input.length ? indices.subarray(0, count) : undefined;
    const [starts, ends] = [this.starts.subarray(0, count), this.ends.subarray(0, count)];
    const slab = { bytes, starts, ends, ...(terminator && { terminator }) };
    const fields = fieldsFrom(input, origins);
    if (this.changed) return { batch: this.withChanges(slab, this.changed, metadataOf), origins };

    const metadata = (at: number): Metadata | undefined => metadataOf?.(indices[at]!) ?? fields.metadata!(at);
    return { batch: slabBatch(slab, metadataOf ? { ...fields, metadata } : fields, input.shared), origins };
  }

  /** The result has no shared metadata, because a changed message may have lost some of it. */
  private withChanges(
    slab: Slab,
    changed: readonly (Message | undefined)[],
    metadataOf: ((index: number) => Metadata | undefined) | undefined,
  ): MessageBatch {
    const { input, indices } = this;
    return slabBatch(slab, {
      id: (at) => changed[indices[at]!]?.id ?? input.id(indices[at]!),
      metadata: (at) => changed[indices[at]!]?.metadata ?? metadataOf?.(indices[at]!) ?? input.metadata(indices[at]!),
      locate: fieldsFrom(input, indices).locate,
    });
  }
}

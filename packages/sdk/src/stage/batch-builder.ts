import type { ByteSink, Message, MessageBatch, Metadata, OpenContext, Slab } from "@mqb/core/plugin";
import { fieldsFrom, slabBatch } from "@mqb/core/unstable";
import { withOrigin } from "./runner.ts";

const LINE_FEED = 0x0a;

/** Returns a function that creates each of the `count` messages that replace `original`. Their payloads are ignored. */
type PartFactory = (original: Message, count: number, index: number) => (part: number) => Message;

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
  private starts: Uint32Array;
  private ends: Uint32Array;
  private indices: Uint32Array;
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
   * Makes the bytes written since the last call the payload of the input's message `index`. Indices must ascend, and may
   * repeat only before `finishParts`.
   * @param changed A message whose id and metadata replace those of the input's.
   */
  keep(index: number, changed?: Message): void {
    if (changed) (this.changed ??= new Array(this.input.length))[index] = changed;
    const { out } = this;
    const count = this.count++;
    if (count === this.indices.length) this.grow();
    this.indices[count] = index;
    this.starts[count] = this.start;
    this.ends[count] = out.length;
    if (this.terminator) out.byte(LINE_FEED);
    this.start = out.length;
  }

  /** Removes all that was written for the input's message `index`, which must be the latest. */
  discard(index: number): void {
    while (this.count > 0 && this.indices[this.count - 1] === index) this.start = this.starts[--this.count]!;
    this.out.length = this.start;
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
    const { input, indices, count } = this;
    const origins = count < input.length ? indices.subarray(0, count) : undefined;
    const slab = this.slabOf(bytes);
    const fields = fieldsFrom(input, origins);
    if (this.changed) return { batch: this.withChanges(slab, this.changed, metadataOf), origins };

    const metadata = (at: number): Metadata | undefined => metadataOf?.(indices[at]!) ?? fields.metadata!(at);
    return { batch: slabBatch(slab, metadataOf ? { ...fields, metadata } : fields, input.shared), origins };
  }

  /**
   * Like `finish`, for a step that divides messages. A message's parts get their ids and metadata only when a later step reads
   * them, and inherit from it as the messages that a stage returns do.
   */
  finishParts(
    bytes: Buffer,
    createParts: PartFactory,
    context: OpenContext,
  ): { readonly batch: MessageBatch; readonly origins: Uint32Array } {
    const { input } = this;
    const origins = this.indices.subarray(0, this.count);
    let parts: (Message | undefined)[] | undefined;

    function partAt(at: number): Message {
      parts ??= new Array(origins.length);
      if (parts[at]) return parts[at];

      const index = origins[at]!;
      let [first, end] = [at, at + 1];
      while (origins[first - 1] === index) first--;
      while (origins[end] === index) end++;

      const original = input.at(index);
      const count = end - first;
      const create = createParts(original, count, index);
      for (let part = 0; part < count; part++)
        parts[first + part] = withOrigin(create(part), original, count > 1 ? part : undefined, context);
      return parts[at]!;
    }

    const batch = slabBatch(this.slabOf(bytes), {
      id: (at) => partAt(at).id,
      metadata: (at) => partAt(at).metadata,
      locate: fieldsFrom(input, origins).locate,
    });
    return { batch, origins };
  }

  private slabOf(bytes: Buffer): Slab {
    const { starts, ends, count, terminator } = this;
    return {
      bytes,
      starts: starts.subarray(0, count),
      ends: ends.subarray(0, count),
      ...(terminator && { terminator }),
    };
  }

  private grow(): void {
    this.starts = doubled(this.starts);
    this.ends = doubled(this.ends);
    this.indices = doubled(this.indices);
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

function doubled(array: Uint32Array): Uint32Array {
  const longer = new Uint32Array(2 * array.length);
  longer.set(array);
  return longer;
}

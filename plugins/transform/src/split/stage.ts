import { OPEN_OBJECT } from "@mqb/json";
import { Pieces } from "@mqb/kernel";
import {
  asBuffer,
  Message,
  type MessageBatch,
  type MessageResult,
  type OpenContext,
  type Rejection,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { asError, BatchBuilder, BufferPool, ChangeStep, PartIdentity, type Slab } from "@mqb/sdk/unstable";
import { MAX_EXPANDED_BYTES, PartWriter, type SplitOptions, SplitPlan } from "./part-writer.ts";

const LINE_FEED = 0x0a;
const NO_BYTES = Buffer.alloc(0);

/** Turns a batch into one of its parts, with a shared buffer. */
export class SplitStage implements Stage {
  private readonly plan: SplitPlan;
  private readonly context: OpenContext;
  private readonly pool = new BufferPool();

  constructor(options: SplitOptions, context: OpenContext) {
    this.plan = new SplitPlan(options);
    this.context = context;
  }

  process(batch: MessageBatch): StageResult | MessageResult[] {
    if (this.plan.options.rows_only && !mayHaveRows(batch)) return { batch };

    // The offsets of a shared buffer have 32 bits, so in a huge batch each message gets its own.
    return (
      this.split(batch) ??
      Array.from(batch, (_, index) => {
        const { batch: parts, rejected } = this.split(batch.select(Uint32Array.of(index)))!;
        return rejected?.[0] ? asError(rejected[0].error) : [...parts];
      })
    );
  }

  /** Returns undefined if there are several messages, and they or their parts are too large for one buffer. */
  private split(batch: MessageBatch): StageResult | undefined {
    const { length } = batch;
    if (length > 1 && batch.byteLength > MAX_EXPANDED_BYTES) return undefined;

    const { bytes, starts, ends } = batch.unsafeSlab ?? concatenate(batch);
    const out = new Pieces();
    out.begin(bytes);
    const builder = new BatchBuilder(batch, out);
    const writer = new PartWriter(this.plan, bytes, builder, out);
    const unchanged = new Set<number>();
    const rejected: Rejection[] = [];

    for (let index = 0; index < length; index++) {
      if (out.length > MAX_EXPANDED_BYTES) return undefined;
      try {
        if (writer.write(index, starts[index]!, ends[index]!)) continue;

        builder.discard(index);
        out.copy(bytes, starts[index]!, ends[index]!);
        builder.keep(index);
        unchanged.add(index);
      } catch (error) {
        builder.discard(index);
        rejected.push({ index, error });
      }
    }

    const written = out.join(this.pool.take);
    const result = builder.finishParts(
      written,
      (original, count, index) => (unchanged.has(index) ? () => original : this.partsOf(original, count)),
      this.context,
    );
    return { ...result, rejected, unsafeRelease: () => this.pool.release(written) };
  }

  /** Returns a function that creates the id and metadata of each part. */
  private partsOf(original: Message, count: number): (part: number) => Message {
    const identity = new PartIdentity(original, this.plan.options.path);
    const inherited = ChangeStep.mapRowKeys(original.metadata, () => undefined);

    return (part) => {
      const metadata = identity
        .metadata(part, inherited)
        .set("mqb.split.index", String(part))
        .set("mqb.split.count", String(count))
        .set("mqb.split.parent_id", original.id);
      // The old row has the fields that a part omits.
      metadata.delete(CHANGE_METADATA.oldRow);
      return new Message(NO_BYTES, metadata, identity.id(part));
    };
  }
}

function mayHaveRows(batch: MessageBatch): boolean {
  for (let index = 0; index < batch.length; index++) {
    const payload = batch.payload(index);
    if (payload[0] !== OPEN_OBJECT || asBuffer(payload).includes(LINE_FEED)) return true;
  }
  return false;
}

/** Puts the payloads into one buffer, so that the parts can refer to it until they are joined. */
function concatenate(batch: MessageBatch): Slab {
  const payloads = Array.from({ length: batch.length }, (_, index) => batch.payload(index));
  let offset = 0;
  const ends = Uint32Array.from(payloads, ({ length }) => (offset += length));
  const starts = ends.map((end, index) => end - payloads[index]!.length);
  return { bytes: payloads.length === 1 ? asBuffer(payloads[0]!) : Buffer.concat(payloads), starts, ends };
}

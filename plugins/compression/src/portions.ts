import type { DecompressionLimits, PayloadCodec, Payloads } from "@mqb/codecs";
import { payloadsOf } from "@mqb/formats";
import { ACK, type Delivery, type Disposition, NACK, type OnError, type OpenContext } from "@mqb/sdk";
import { fieldsFrom, GrowingBuffer, slabBatch } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";

export interface DecompressSettings {
  readonly algorithm: string;
  readonly codec: PayloadCodec;
  readonly limits: DecompressionLimits;
  readonly onError: OnError;
}

/** A portion ends with the payload that exceeds this size, or before one that fails the route. */
const PORTION_BYTES = 32 * 1024 * 1024;

/** A delivery that is decompressed in portions, usually one. It is committed when all portions are settled. */
export class Portions {
  /** Number of messages not delivered yet. */
  remaining: number;
  private readonly delivery: Delivery;
  private readonly settings: DecompressSettings;
  private readonly context: Pick<OpenContext, "accounting">;
  private readonly payloads: Payloads;
  /** Unless one portion holds every message, the disposition of each message. Unsettled messages are nacked. */
  private results: Disposition[] | undefined;
  /** The dispositions of the payloads that cannot be decompressed, by index. */
  private readonly invalid = new Map<number, Disposition>();
  /** Number of unsettled messages. */
  private unsettled: number;
  private committed = false;

  constructor(delivery: Delivery, settings: DecompressSettings, context: Pick<OpenContext, "accounting">) {
    this.delivery = delivery;
    this.settings = settings;
    this.context = context;
    this.payloads = payloadsOf(delivery.batch);
    this.remaining = delivery.batch.length;
    this.unsettled = this.remaining;
  }

  /**
   * Returns up to `max` messages.
   * @throws A `permanent` error for a payload that fails the route.
   */
  next(max: number): Delivery {
    const { batch } = this.delivery;
    const from = batch.length - this.remaining;
    const { bytes, starts, ends, kept, to } = this.decompress(from, Math.min(batch.length, from + max));
    this.remaining = batch.length - to;
    const isComplete = kept.length === to - from && kept.length === batch.length;
    const decompressed = slabBatch(
      { bytes, starts, ends },
      fieldsFrom(batch, isComplete ? undefined : kept),
      batch.shared,
    );
    if (isComplete) return this.singleDelivery(decompressed);
    this.results ??= new Array<Disposition>(batch.length).fill(NACK);
    return {
      batch: decompressed,
      commit: (dispositions) => this.settle(from, to, kept, dispositions),
    };
  }

  /** Commits the settled messages and nacks the rest. Called when no more portions will be delivered. */
  async nackRemaining(): Promise<void> {
    if (this.results && !this.committed && this.unsettled < this.delivery.batch.length) await this.commit(this.results);
  }

  private singleDelivery(batch: Delivery["batch"]): Delivery {
    const { delivery } = this;
    return {
      batch,
      // Ids and metadata are read from the received batch until this one is recycled.
      ...(delivery.unsafeRecycle ? { unsafeRecycle: () => delivery.unsafeRecycle!() } : {}),
      commit: (dispositions) => delivery.commit(dispositions),
    };
  }

  private async settle(
    from: number,
    to: number,
    kept: Uint32Array,
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const results = this.results!;
    for (let index = from; index < to; index++) results[index] = this.invalid.get(index) ?? ACK;
    if (dispositions) for (let i = 0; i < kept.length; i++) results[kept[i]!] = dispositions[i]!;
    this.unsettled -= to - from;
    if (this.unsettled === 0) await this.commit(results.every((entry) => entry === ACK) ? undefined : results);
  }

  private async commit(results: readonly Disposition[] | undefined): Promise<void> {
    if (this.committed) return;
    this.committed = true;
    await this.delivery.commit(results);
  }

  /** Decompresses the messages in `[from, limit)` until the portion is full. */
  private decompress(from: number, limit: number) {
    const { codec, limits, onError, algorithm } = this.settings;
    const { accounting } = this.context;
    const { batch } = this.delivery;
    const { payloads } = this;
    const compressed = this.delivery.batch.byteLength;
    const out = new GrowingBuffer(Math.min(PORTION_BYTES, 4 * compressed));
    const indices = new Uint32Array(limit - from);
    const starts = new Uint32Array(limit - from);
    const ends = new Uint32Array(limit - from);
    let count = 0;
    let index = from;
    for (; index < limit && out.length < PORTION_BYTES; index++) {
      const mark = out.length;
      try {
        codec.decompress(payloads.bytes, payloads.starts[index]!, payloads.ends[index]!, limits, out);
      } catch (cause) {
        out.length = mark;
        // Deliver the preceding messages first; the next call fails the route.
        if (index > from && accounting.policy.action(onError) === "stop") break;
        const error = errors.UNREADABLE({ algorithm }, { cause });
        const location = batch.locate?.(index);
        this.invalid.set(index, accounting.reject(1, batch.id(index), error, { onError, location }));
        continue;
      }
      indices[count] = index;
      starts[count] = mark;
      ends[count++] = out.length;
    }
    const isPartial = count < limit - from;
    return {
      bytes: out.written(),
      starts: isPartial ? starts.slice(0, count) : starts,
      ends: isPartial ? ends.slice(0, count) : ends,
      kept: isPartial ? indices.slice(0, count) : indices,
      to: index,
    };
  }
}

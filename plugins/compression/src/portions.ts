import { type DecompressionLimits, GrowingBuffer, type PayloadCodec, type Payloads } from "@mqb/codecs";
import { ACK, type Delivery, type Disposition, describeError, NACK, type OpenContext, scatter } from "@mqb/core/plugin";
import { fieldsFrom, slabBatch } from "@mqb/core/unstable";
import { payloadsOf } from "@mqb/formats";
import { errors } from "./errors.ts";

export interface DecompressSettings {
  readonly algorithm: string;
  readonly codec: PayloadCodec;
  readonly limits: DecompressionLimits;
  /** Whether an invalid payload is dropped instead of failing the route. */
  readonly dropsInvalid: boolean;
}

/** A portion ends with the payload that exceeds this size, or before one that fails the route. */
const PORTION_BYTES = 32 * 1024 * 1024;

/** A delivery that is decompressed in portions, usually one. It is committed when all portions are settled. */
export class Portions {
  /** Number of messages not delivered yet. */
  remaining: number;
  private readonly delivery: Delivery;
  private readonly settings: DecompressSettings;
  private readonly context: Pick<OpenContext, "accounting" | "log" | "route">;
  private readonly payloads: Payloads;
  /** With several portions, the disposition of each message. Unsettled messages are nacked. */
  private results: Disposition[] | undefined;
  /** Number of unsettled messages. */
  private unsettled: number;
  private committed = false;

  constructor(
    delivery: Delivery,
    settings: DecompressSettings,
    context: Pick<OpenContext, "accounting" | "log" | "route">,
  ) {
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
    if (from === 0 && this.remaining === 0) return this.singleDelivery(decompressed, isComplete ? undefined : kept);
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

  private singleDelivery(batch: Delivery["batch"], kept: Uint32Array | undefined): Delivery {
    const { delivery } = this;
    const { length } = delivery.batch;
    return {
      batch,
      // Ids and metadata are read from the received batch until this one is recycled.
      ...(delivery.unsafeRecycle ? { unsafeRecycle: () => delivery.unsafeRecycle!() } : {}),
      commit: (dispositions) =>
        delivery.commit(
          dispositions && kept ? scatter<Disposition>(length, kept, dispositions, ACK, ACK) : dispositions,
        ),
    };
  }

  private async settle(
    from: number,
    to: number,
    kept: Uint32Array,
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const results = this.results!;
    results.fill(ACK, from, to);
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
    const { codec, limits, dropsInvalid, algorithm } = this.settings;
    const { payloads } = this;
    const compressed = this.delivery.batch.byteLength;
    const out = new GrowingBuffer(Math.min(PORTION_BYTES, 4 * compressed));
    const indices = new Uint32Array(limit - from);
    const starts = new Uint32Array(limit - from);
    const ends = new Uint32Array(limit - from);
    let count = 0;
    let firstError: unknown;
    let firstId = "";
    let index = from;
    for (; index < limit && out.length < PORTION_BYTES; index++) {
      const mark = out.length;
      try {
        codec.decompress(payloads.bytes, payloads.starts[index]!, payloads.ends[index]!, limits, out);
      } catch (cause) {
        const error = errors.UNREADABLE({ id: this.delivery.batch.id(index), algorithm }, { cause });
        // Deliver the preceding messages first; the next call fails the route.
        if (!dropsInvalid && index > from) break;
        if (!dropsInvalid) throw error;
        firstError ??= error;
        firstId ||= this.delivery.batch.id(index);
        out.length = mark;
        continue;
      }
      indices[count] = index;
      starts[count] = mark;
      ends[count++] = out.length;
    }
    if (firstError !== undefined) this.reportDropped(index - from - count, firstId, firstError);
    const isPartial = count < limit - from;
    return {
      bytes: out.written(),
      starts: isPartial ? starts.slice(0, count) : starts,
      ends: isPartial ? ends.slice(0, count) : ends,
      kept: isPartial ? indices.slice(0, count) : indices,
      to: index,
    };
  }

  private reportDropped(count: number, firstId: string, firstError: unknown): void {
    const { accounting, log, route } = this.context;
    accounting.reject(count, firstId, firstError, { log: false, onError: "drop" });
    log.warn(`${count} message(s) were dropped; the first one: ${describeError(firstError)}`, { route });
  }
}

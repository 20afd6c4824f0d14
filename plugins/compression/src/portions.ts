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
  readonly drops: boolean;
}

/** A portion ends with the payload that exceeds this size, or before one that fails the route. */
const PORTION_BYTES = 32 * 1024 * 1024;

/** A delivery that is decompressed in portions, usually one. It is committed when all portions are settled. */
export class Portions {
  /** Number of messages not delivered yet. */
  left: number;
  private readonly delivery: Delivery;
  private readonly settings: DecompressSettings;
  private readonly context: Pick<OpenContext, "accounting" | "log" | "route">;
  private readonly payloads: Payloads;
  /** With several portions, the disposition of each message. Unsettled messages are nacked. */
  private results: Disposition[] | undefined;
  /** Number of unsettled messages. */
  private open: number;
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
    this.left = delivery.batch.length;
    this.open = this.left;
  }

  /**
   * Returns up to `max` messages.
   * @throws A `permanent` error for a payload that fails the route.
   */
  next(max: number): Delivery {
    const { batch } = this.delivery;
    const from = batch.length - this.left;
    const { bytes, starts, ends, kept, to } = this.decompress(from, Math.min(batch.length, from + max));
    this.left = batch.length - to;
    const whole = kept.length === to - from && kept.length === batch.length;
    const decompressed = slabBatch({ bytes, starts, ends }, fieldsFrom(batch, whole ? undefined : kept), batch.shared);
    if (from === 0 && this.left === 0) return this.only(decompressed, whole ? undefined : kept);
    this.results ??= new Array<Disposition>(batch.length).fill(NACK);
    return {
      batch: decompressed,
      commit: (own) => this.settle(from, to, kept, own),
    };
  }

  /** Commits the settled messages and nacks the rest. Called when no more portions will be delivered. */
  async nackRemaining(): Promise<void> {
    if (this.results && !this.committed && this.open < this.delivery.batch.length) await this.commit(this.results);
  }

  private only(batch: Delivery["batch"], kept: Uint32Array | undefined): Delivery {
    const { delivery } = this;
    const { length } = delivery.batch;
    return {
      batch,
      // Ids and metadata are read from the received batch until this one is recycled.
      ...(delivery.unsafeRecycle ? { unsafeRecycle: () => delivery.unsafeRecycle!() } : {}),
      commit: (own) => delivery.commit(own && kept ? scatter<Disposition>(length, kept, own, ACK, ACK) : own),
    };
  }

  private async settle(
    from: number,
    to: number,
    kept: Uint32Array,
    own: readonly Disposition[] | undefined,
  ): Promise<void> {
    const results = this.results!;
    results.fill(ACK, from, to);
    if (own) for (let i = 0; i < kept.length; i++) results[kept[i]!] = own[i]!;
    this.open -= to - from;
    if (this.open === 0) await this.commit(results.every((entry) => entry === ACK) ? undefined : results);
  }

  private async commit(results: readonly Disposition[] | undefined): Promise<void> {
    if (this.committed) return;
    this.committed = true;
    await this.delivery.commit(results);
  }

  /** Decompresses the messages in `[from, limit)` until the portion is full. */
  private decompress(from: number, limit: number) {
    const { codec, limits, drops, algorithm } = this.settings;
    const { payloads } = this;
    const compressed = this.delivery.batch.byteLength;
    const out = new GrowingBuffer(Math.min(PORTION_BYTES, 4 * compressed));
    const places = new Uint32Array(limit - from);
    const starts = new Uint32Array(limit - from);
    const ends = new Uint32Array(limit - from);
    let count = 0;
    let first: unknown;
    let firstId = "";
    let index = from;
    for (; index < limit && out.length < PORTION_BYTES; index++) {
      const mark = out.length;
      try {
        codec.decompress(payloads.bytes, payloads.starts[index]!, payloads.ends[index]!, limits, out);
      } catch (cause) {
        const error = errors.UNREADABLE({ id: this.delivery.batch.id(index), algorithm }, { cause });
        // Deliver the preceding messages first; the next call fails the route.
        if (!drops && index > from) break;
        if (!drops) throw error;
        first ??= error;
        firstId ||= this.delivery.batch.id(index);
        out.length = mark;
        continue;
      }
      places[count] = index;
      starts[count] = mark;
      ends[count++] = out.length;
    }
    if (first !== undefined) this.dropped(index - from - count, firstId, first);
    const part = count < limit - from;
    return {
      bytes: out.written(),
      starts: part ? starts.slice(0, count) : starts,
      ends: part ? ends.slice(0, count) : ends,
      kept: part ? places.slice(0, count) : places,
      to: index,
    };
  }

  private dropped(count: number, firstId: string, first: unknown): void {
    const { accounting, log, route } = this.context;
    accounting.reject(count, firstId, first, { log: false, tolerated: true });
    log.warn(`${count} message(s) were dropped; the first one: ${describeError(first)}`, { route });
  }
}

import {
  asBuffer,
  type Consumer,
  type Delivery,
  type Disposition,
  type EndpointStatus,
  type MessageBatch,
  type OpenContext,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { errors } from "../errors.ts";
import { BenthosReader } from "./benthos-reader.ts";
import type { UnpackSettings } from "./config.ts";
import { type Frames, UnpackedDelivery } from "./delivery.ts";
import type { FrameReader } from "./frame-reader.ts";
import { MqbReader } from "./mqb-reader.ts";

export type UnpackContext = Pick<OpenContext, "accounting">;

/** Number of frames to request until the average frame size is known. */
const INITIAL_FRAMES = 16;

/**
 * Unpacks messages into batches of the requested size and buffers the remainder. A delivery is validated completely
 * before any of its messages is returned.
 */
export class UnpackingConsumer implements Consumer {
  readonly status?: () => EndpointStatus;
  private readonly inner: Consumer;
  private readonly settings: UnpackSettings;
  private readonly context: UnpackContext;
  private readonly trusted: boolean;
  private readonly reader: FrameReader;
  private current: UnpackedDelivery | undefined;
  /** Average number of messages per frame in the last delivery. */
  private perFrame: number | undefined;

  /** @param trusted Whether the sender of a frame may set `mqb.*` metadata. */
  constructor(inner: Consumer, settings: UnpackSettings, context: UnpackContext, trusted = true) {
    this.trusted = trusted;
    this.inner = inner;
    this.settings = settings;
    this.context = context;
    this.reader = readerFor(settings.format);
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (!this.current) {
      const delivery = await this.inner.receive(this.framesFor(max), signal);
      if (delivery.batch.length === 0) return delivery;
      this.current = this.open(delivery);
    }
    const { current } = this;
    if (current.remaining <= max) this.current = undefined;
    if (current.remaining === 0) return current.take(0);
    return current.take(max);
  }

  async close(): Promise<void> {
    this.current = undefined;
    await this.inner.close();
  }

  /**
   * Requests only enough frames to fill the batch, because buffered frames do not count against the in-flight limit.
   */
  private framesFor(max: number): number {
    if (this.perFrame === undefined) return Math.min(max, INITIAL_FRAMES);
    return Math.max(1, Math.floor(max / this.perFrame));
  }

  /** @throws A `permanent` error if an invalid frame stops the route. */
  private open(delivery: Delivery): UnpackedDelivery {
    const { batch } = delivery;
    const frames = { ...toContiguous(batch), counts: new Uint32Array(batch.length), trusted: this.trusted };
    let total = 0;
    let nonEmpty = 0;
    const { accounting } = this.context;
    const invalid = new Map<number, Disposition>();
    for (let index = 0; index < batch.length; index++) {
      try {
        const count = this.validateFrame(frames, index);
        frames.counts[index] = count;
        total += count;
        if (count > 0) nonEmpty += 1;
      } catch (cause) {
        const options = { onError: this.settings.on_error, location: batch.locate?.(index) };
        invalid.set(index, accounting.reject(1, batch.id(index), errors.UNPACK_FAILED({}, { cause }), options));
      }
    }
    accounting.settle("filtered", batch.length - nonEmpty - invalid.size);
    accounting.receive(total - nonEmpty);
    this.perFrame = Math.max(1, total / batch.length);
    return new UnpackedDelivery(delivery, frames, this.reader, invalid);
  }

  /** Validates one frame and returns its message count. */
  private validateFrame({ bytes, starts, ends }: Frames, index: number): number {
    const { reader } = this;
    const { format, max_messages: limit } = this.settings;
    const end = ends[index]!;
    reader.open(bytes, starts[index]!, end);
    if (limit != null && reader.count > limit) throw errors.UNPACK_TOO_MANY({ count: reader.count, limit });
    for (let i = 0; i < reader.count; i++) reader.next();
    if (reader.at !== end) {
      const reason = `${end - reader.at} bytes follow the last message`;
      throw errors.UNPACK_MALFORMED({ format, reason, offset: reader.at - starts[index]! });
    }
    return reader.count;
  }
}

/** Returns the payloads in one buffer, copying them unless they are a slab. */
function toContiguous(batch: MessageBatch): Omit<Frames, "counts" | "trusted"> {
  if (batch.unsafeSlab) return batch.unsafeSlab;
  const starts = new Uint32Array(batch.length);
  const ends = new Uint32Array(batch.length);
  const single = batch.length === 1 ? batch.payload(0) : undefined;
  if (single) {
    ends[0] = single.length;
    return { bytes: asBuffer(single), starts, ends };
  }
  const bytes = Buffer.allocUnsafe(batch.byteLength);
  let at = 0;
  for (let index = 0; index < batch.length; index++) {
    const payload = batch.payload(index);
    bytes.set(payload, at);
    starts[index] = at;
    at += payload.length;
    ends[index] = at;
  }
  return { bytes, starts, ends };
}

function readerFor(format: UnpackSettings["format"]): FrameReader {
  return format === "mqb" ? new MqbReader() : new BenthosReader();
}

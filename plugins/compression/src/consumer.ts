import type { Consumer, Delivery, EndpointStatus, OpenContext } from "@mqb/sdk";
import { type DecompressSettings, Portions } from "./portions.ts";

/**
 * Decompresses received payloads. A batch that expands greatly is delivered in portions, so that memory use is bounded
 * by the limits rather than by the input.
 */
export class DecompressingConsumer implements Consumer {
  readonly status?: () => EndpointStatus;
  private readonly inner: Consumer;
  private readonly settings: DecompressSettings;
  private readonly context: Pick<OpenContext, "accounting">;
  /** A partly delivered batch. */
  private pending: Portions | undefined;

  constructor(inner: Consumer, settings: DecompressSettings, context: Pick<OpenContext, "accounting">) {
    this.inner = inner;
    this.settings = settings;
    this.context = context;
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    let { pending } = this;
    if (!pending) {
      const delivery = await this.inner.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;
      pending = new Portions(delivery, this.settings, this.context);
    }
    const portion = pending.next(max);
    this.pending = pending.remaining > 0 ? pending : undefined;
    return portion;
  }

  async close(): Promise<void> {
    const { pending } = this;
    this.pending = undefined;
    try {
      await pending?.nackRemaining();
    } finally {
      await this.inner.close();
    }
  }
}

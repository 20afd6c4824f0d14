import { type MessageBatch, once, type StateStore } from "@mqb/sdk";
import type { WriterLease } from "./modes/lease.ts";
import type { AggregatedBatch, Mode } from "./modes/mode.ts";
import type { BatchPositions, Positions } from "./positions.ts";
import type { Handover } from "./redeliveries/handover.ts";
import type { Receipt, Redeliveries } from "./redeliveries/redeliveries.ts";

export interface CountedBatch extends AggregatedBatch {
  /** Set if some of its messages have no position. The stage reports to it what became of them. */
  readonly receipt: Receipt | undefined;
}

interface Parts {
  readonly mode: Mode;
  readonly positions: Positions;
  /** Undefined if the step changes no totals. */
  readonly redeliveries: Redeliveries | undefined;
  readonly handover?: Handover | undefined;
  readonly store?: StateStore;
  readonly lease?: WriterLease | undefined;
}

/** Counts each message once: by its source position if it has one, and otherwise by remembering it until it is acknowledged. */
export class Counter {
  readonly redeliveries: Redeliveries | undefined;
  private readonly parts: Parts;
  /** The latest call of `Handover.restore`. */
  private restoring: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.parts = parts;
    this.redeliveries = parts.redeliveries;
    this.redeliveries?.open();
  }

  /**
   * See `Mode.run`.
   * @param signal Aborts if the caller stops waiting for the result. The batch is still counted.
   */
  async run(batch: MessageBatch, signal?: AbortSignal): Promise<CountedBatch> {
    const { handover } = this.parts;
    const positions = this.parts.positions.of(batch);
    const needsReceipt = !hasAllPositions(batch, positions);
    if (needsReceipt && handover?.needsRestore) {
      this.restoring = handover.restore();
      await this.restoring;
    }

    const receipt = needsReceipt ? this.redeliveries?.receive(batch, positions.hasPosition) : undefined;
    const giveBack = (): void => receipt?.settle(() => true);
    if (receipt && signal?.aborted) giveBack();
    signal?.addEventListener("abort", giveBack);
    try {
      const aggregated = await this.parts.mode.run(batch, positions, receipt?.earlier);
      const count = (): void => receipt?.count(aggregated.results);
      if (aggregated.stored) aggregated.stored.then(count, () => {});
      else count();
      return { ...aggregated, receipt };
    } catch (error) {
      giveBack();
      throw error;
    } finally {
      signal?.removeEventListener("abort", giveBack);
    }
  }

  /** Waits for the write in progress. */
  async finish(): Promise<void> {
    if (this.restoring) await Promise.allSettled([this.restoring]);
    await this.parts.mode.close();
  }

  /** Call it after `finish`. */
  readonly close = once(async () => {
    const { handover, positions, lease, store } = this.parts;
    await handover?.close();
    await positions.storeSettled();
    await lease?.release();
    await store?.close();
  });
}

function hasAllPositions({ length }: MessageBatch, { hasPosition }: BatchPositions): boolean {
  for (let index = 0; index < length; index++) if (!hasPosition(index)) return false;
  return true;
}

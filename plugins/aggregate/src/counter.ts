import { type MessageBatch, once, type StateStore } from "@mqb/sdk";
import type { WriterLease } from "./modes/lease.ts";
import type { AggregatedBatch, Mode } from "./modes/mode.ts";
import type { Positions } from "./positions.ts";
import type { Receipt, Redeliveries } from "./redeliveries.ts";

export interface CountedBatch extends AggregatedBatch {
  /** Set if some of its messages have no position. The stage reports to it what became of them. */
  readonly receipt: Receipt | undefined;
}

interface Parts {
  readonly mode: Mode;
  readonly positions: Positions;
  /** Undefined if the step changes no totals. */
  readonly redeliveries: Redeliveries | undefined;
  readonly store?: StateStore;
  readonly lease?: WriterLease;
}

/** Counts each message once: by its source position if it has one, and otherwise by remembering it in this process. */
export class Counter {
  readonly redeliveries: Redeliveries | undefined;
  private readonly parts: Parts;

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
    const positions = this.parts.positions.of(batch);
    const receipt = this.redeliveries?.receive(batch, positions.hasPosition);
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
  finish(): Promise<void> {
    return this.parts.mode.close();
  }

  /** Call it after `finish`. */
  readonly close = once(async () => {
    const { positions, lease, store } = this.parts;
    await positions.storeSettled();
    await lease?.release();
    await store?.close();
  });
}

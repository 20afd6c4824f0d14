import { batchOf, type Delivery, type Disposition, type MessageBatch } from "@mqb/sdk";
import type { Slot } from "./batch-source.ts";

/** Shared result of commits and sends that complete synchronously. */
export const DONE: Promise<undefined> = Promise.resolve(undefined);

export const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: () => DONE };

interface Settler {
  settle(delivery: MemoryDelivery, dispositions: readonly Disposition[] | undefined): Promise<void>;
}

export class MemoryDelivery implements Delivery {
  readonly batch: MessageBatch;
  readonly slot: Slot;
  private readonly consumer: Settler;

  constructor(slot: Slot, consumer: Settler) {
    this.batch = slot.batch;
    this.slot = slot;
    this.consumer = consumer;
  }

  commit(dispositions?: readonly Disposition[]): Promise<void> {
    return this.consumer.settle(this, dispositions);
  }
}

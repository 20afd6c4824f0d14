import { onAbort } from "../../src/contract/abort.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import type { Disposition } from "../../src/contract/disposition.ts";
import { endOfInput } from "../../src/contract/end-of-input.ts";
import { type Consumer, type Delivery, EMPTY_DELIVERY } from "../../src/contract/endpoint.ts";
import type { Ownership } from "../../src/contract/ownership.ts";
import { batchOf } from "../../src/message/batch.ts";
import { Message } from "../../src/message/message.ts";

export const PARTITION = { orderedCommit: true, positions: "replayable", stableIds: true } as const;

/** A log whose payloads are their offsets. It supports `commitPart` and rebalances, and starts again at `committed`. */
export class FakePartition {
  committed = 0;
  uncommittedDeliveries = 0;
  private readonly length: number;
  private readonly acked = new Set<number>();
  private next = 0;
  private isPaused = false;
  private ownership: Ownership | undefined;
  private wake = () => {};

  constructor(length: number) {
    this.length = length;
  }

  open({ acks, drain }: OpenContext): Consumer {
    this.ownership = acks.ownership;
    this.uncommittedDeliveries = 0;
    this.resume();

    const receive: Consumer["receive"] = async (max, signal) => {
      if (this.next < this.length && !this.isPaused) return this.deliver(Math.min(max, this.length - this.next));
      if (drain) throw endOfInput();

      const woken = new Promise<void>((resolve) => (this.wake = resolve));
      await woken.then(onAbort(signal, this.wake));
      return EMPTY_DELIVERY;
    };
    return { receive, close: async () => {} };
  }

  revoke(how: "release" | "lose"): void {
    this.isPaused = true;
    this.ownership?.[how]();
  }

  resume(): void {
    this.isPaused = false;
    this.next = this.committed;
    this.acked.clear();
    this.ownership?.resume();
    this.wake();
  }

  private deliver(length: number): Delivery {
    const offsets = Array.from({ length }, () => this.next++);
    const batch = batchOf(offsets.map((offset) => new Message(String(offset))));
    batch.locate = (index) => `offset ${offsets[index]}`;
    this.uncommittedDeliveries += 1;

    const settle = async (dispositions?: readonly (Disposition | undefined)[]) => {
      for (const [index, offset] of offsets.entries()) {
        if (!dispositions || (dispositions[index]?.type ?? "nack") !== "nack") this.acked.add(offset);
      }
      while (this.acked.delete(this.committed)) this.committed += 1;
    };
    const commit: Delivery["commit"] = (dispositions) => {
      this.uncommittedDeliveries -= 1;
      return settle(dispositions);
    };
    return { batch, commit, commitPart: settle };
  }
}

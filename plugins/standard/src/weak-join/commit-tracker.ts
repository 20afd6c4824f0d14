import { ACK, type Clock, type Delivery, type Disposition, Notifier } from "@mqb/sdk";
import { Deque } from "../batch/deque.ts";

/** A source batch with unsettled messages. */
export class PendingBatch {
  private readonly delivery: Delivery;
  private unsettled: number;
  private dispositions: Disposition[] | undefined;

  constructor(delivery: Delivery) {
    this.delivery = delivery;
    this.unsettled = delivery.batch.length;
  }

  /** Memory retained until the commit. */
  get bytes(): number {
    return this.delivery.batch.byteLength;
  }

  get isSettled(): boolean {
    return this.unsettled === 0;
  }

  settle(index: number, disposition: Disposition): void {
    this.unsettled -= 1;
    if (disposition === ACK && !this.dispositions) return;
    this.dispositions ??= new Array<Disposition>(this.delivery.batch.length).fill(ACK);
    this.dispositions[index] = disposition;
  }

  commit(): Promise<void> {
    return this.delivery.commit(this.dispositions);
  }
}

/** Commits each source batch once all of its messages are settled, in receive order if the source requires it. */
export class CommitTracker {
  /** Size of the uncommitted batches. */
  bytes = 0;
  /** Notified when `bytes` decreases. */
  readonly freed: Notifier;
  private readonly inOrder: boolean;
  /** Batches in receive order, for ordered commits. */
  private readonly queue = new Deque<PendingBatch>();
  /** Settled batches, for unordered commits. */
  private settled: PendingBatch[] = [];
  private committing: Promise<void> = Promise.resolve();

  constructor(inOrder: boolean, clock: Clock) {
    this.freed = new Notifier(clock);
    this.inOrder = inOrder;
  }

  add(delivery: Delivery): PendingBatch {
    const pendingBatch = new PendingBatch(delivery);
    this.bytes += pendingBatch.bytes;
    if (this.inOrder) this.queue.push(pendingBatch);
    else if (pendingBatch.isSettled) this.settled.push(pendingBatch);
    return pendingBatch;
  }

  settle(pendingBatch: PendingBatch, index: number, disposition: Disposition): void {
    pendingBatch.settle(index, disposition);
    if (pendingBatch.isSettled && !this.inOrder) this.settled.push(pendingBatch);
  }

  /** Commits all batches that are ready. With ordered commits, a failure blocks all later commits. */
  async commitSettled(): Promise<void> {
    if (!this.inOrder) {
      await Promise.all(this.settled.splice(0).map((pendingBatch) => this.commit(pendingBatch)));
      return;
    }
    const committing = this.committing.then(async () => {
      while (this.queue.at(0)?.isSettled) await this.commit(this.queue.shift()!);
    });
    this.committing = committing;
    // Later callers receive the rejection too.
    committing.catch(() => {});
    await committing;
  }

  private async commit(pendingBatch: PendingBatch): Promise<void> {
    await pendingBatch.commit();
    this.bytes -= pendingBatch.bytes;
    this.freed.notify();
  }
}

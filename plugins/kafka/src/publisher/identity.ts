import { partitionKey } from "../wire/produce.ts";
import type { ProducerIdentity } from "../wire/record-batch.ts";

const WRAP = 0x8000_0000;

/** Who a producer is to the brokers, and how many records it has numbered in each partition. */
export class Identity {
  readonly producer: ProducerIdentity;
  /** No longer used for anything new. */
  isSpent = false;
  private readonly next = new Map<string, number>();
  private readonly confirmed = new Set<string>();

  constructor(id: string, epoch: number) {
    this.producer = { id: BigInt(id), epoch };
  }

  /** The number of the first of `count` records. They are sent in the order in which they took their numbers. */
  take(topic: string, partition: number, count: number): number {
    const key = partitionKey(topic, partition);
    const first = this.next.get(key) ?? 0;
    this.next.set(key, (first + count) % WRAP);
    return first;
  }

  /** Reuses the sequence numbers from `sequence` on, after the broker rejected the only batch in flight. */
  release(topic: string, partition: number, sequence: number): void {
    this.next.set(partitionKey(topic, partition), sequence);
  }

  /**
   * The broker has stored a batch in the partition and knows which number has to come next. Before that it takes any, also that
   * of a later batch while an earlier one has to be written again (KIP-360).
   */
  isConfirmed(topic: string, partition: number): boolean {
    return this.confirmed.has(partitionKey(topic, partition));
  }

  confirm(topic: string, partition: number): void {
    this.confirmed.add(partitionKey(topic, partition));
  }
}

import { partitionKey } from "../wire/produce.ts";
import type { ProducerIdentity } from "../wire/record-batch.ts";

const WRAP = 0x8000_0000;

/** A producer id and epoch, with the next sequence number of each partition. */
export class Identity {
  readonly producer: ProducerIdentity;
  /** Must not be used for new batches. */
  isRetired = false;
  private readonly next = new Map<string, number>();
  private readonly confirmed = new Set<string>();

  constructor(id: string, epoch: number) {
    this.producer = { id: BigInt(id), epoch };
  }

  /**
   * Reserves `count` sequence numbers and returns the first. Batches must be sent in the order of their reservations.
   */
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
   * Whether the broker has stored a batch and therefore enforces the sequence. Until then it accepts any number, even
   * that of a later batch while an earlier one awaits a retry (KIP-360).
   */
  isConfirmed(topic: string, partition: number): boolean {
    return this.confirmed.has(partitionKey(topic, partition));
  }

  confirm(topic: string, partition: number): void {
    this.confirmed.add(partitionKey(topic, partition));
  }
}

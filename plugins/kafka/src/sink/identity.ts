import { partitionKey } from "../wire/produce.ts";
import type { ProducerIdentity } from "../wire/record-batch.ts";

const WRAP = 0x8000_0000;
/** A broker forgets an idle producer, by default after a day. */
const CONFIRMED_MS = 60_000;

/** A producer id and epoch, with the next sequence number of each partition. */
export class Identity {
  readonly producer: ProducerIdentity;
  /** Must not be used for new batches. */
  isRetired = false;
  private readonly next = new Map<string, number>();
  private readonly confirmedAt = new Map<string, number>();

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
   * Whether the broker has recently stored a batch and therefore enforces the sequence. Otherwise it accepts any number, even
   * that of a later batch while an earlier one awaits a retry (KIP-360).
   */
  isConfirmed(topic: string, partition: number, now: number): boolean {
    return now - (this.confirmedAt.get(partitionKey(topic, partition)) ?? Number.NEGATIVE_INFINITY) < CONFIRMED_MS;
  }

  confirm(topic: string, partition: number, now: number): void {
    this.confirmedAt.set(partitionKey(topic, partition), now);
  }
}

import type { MessageBatch } from "@mqb/sdk";

/**
 * Hands out the indices of a batch in order. A message with a key waits until the previous one of that key is released, while
 * later messages pass it.
 */
export class SendQueue {
  /** Each earlier message is ready, waits for its key, or was taken. */
  scanned = 0;
  /** The most messages that have waited for one key. */
  mostWaiting = 0;
  private readonly batch: MessageBatch;
  private readonly orderKeys: readonly string[];
  private readonly ready: number[] = [];
  /** For each key that has a message in `ready` or in flight, its later messages. */
  private readonly waiting = new Map<string, number[]>();

  /** @param orderKeys The metadata that holds the key. See `InputCapabilities.orderKeys`. */
  constructor(batch: MessageBatch, orderKeys: readonly string[] = []) {
    this.batch = batch;
    this.orderKeys = orderKeys;
  }

  /** Whether a message may start now. */
  hasReady(): boolean {
    while (this.ready.length === 0 && this.scanned < this.batch.length) this.enqueue(this.scanned++);
    return this.ready.length > 0;
  }

  /** Requires `hasReady`. */
  take(): number {
    return this.ready.shift()!;
  }

  /** Lets the next message with the same key start. Without this call, none does. */
  release(index: number): void {
    const key = this.keyAt(index);
    if (key === undefined) return;

    const successor = this.waiting.get(key)?.shift();
    if (successor === undefined) this.waiting.delete(key);
    else this.ready.push(successor);
  }

  /** Hands out nothing more. */
  close(): void {
    this.scanned = this.batch.length;
    this.ready.length = 0;
    this.waiting.clear();
  }

  private enqueue(index: number): void {
    const key = this.keyAt(index);
    const later = key === undefined ? undefined : this.waiting.get(key);
    if (later) this.mostWaiting = Math.max(this.mostWaiting, later.push(index));
    else {
      this.ready.push(index);
      if (key !== undefined) this.waiting.set(key, []);
    }
  }

  private keyAt(index: number): string | undefined {
    for (const name of this.orderKeys) {
      const key = this.batch.metadata(index).get(name);
      if (key !== undefined) return key;
    }
    return undefined;
  }
}

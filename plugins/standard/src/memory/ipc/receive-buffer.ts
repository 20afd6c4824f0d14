import { type BatchSource, Queue, type Slot, type Waiter } from "../queue.ts";
import { Replies } from "../topic.ts";
import { READ_AHEAD_BYTES } from "./frame.ts";

/**
 * Buffers a few batches, so that the socket is read while the route is busy. It outlives the consumer, so that a
 * reconnect loses nothing.
 */
export class ReceiveBuffer implements BatchSource {
  readonly exclusive = true;
  /** The address, for logs and errors. */
  readonly name: string;
  readonly mode = "transport";
  /** Always empty, because IPC is one-way. */
  readonly replies = new Replies();
  readers = 0;
  /** Number of buffered messages. */
  messages = 0;
  private slots = 1;
  private bytes = 0;
  private readonly queue = new Queue(() => {});
  private readonly listeners = new Set<() => void>();

  constructor(name: string) {
    this.name = name;
  }

  /** Maximum number of buffered batches. */
  get capacity(): number {
    return this.slots;
  }

  grow(capacity: number): void {
    this.slots = Math.max(this.slots, capacity);
  }

  /** Whether reading should pause. */
  get full(): boolean {
    return this.queue.pending >= this.slots || this.bytes >= READ_AHEAD_BYTES;
  }

  append(slot: Slot): void {
    this.count(slot, 1);
    this.queue.append(slot);
  }

  restore(slots: readonly Slot[]): void {
    for (const slot of slots) this.count(slot, 1);
    this.queue.restore(slots);
  }

  take(max: number): Slot | undefined {
    const wasFull = this.full;
    const slot = this.queue.take(max);
    if (!slot) return undefined;
    this.count(slot, -1);
    if (wasFull && !this.full) for (const listener of this.listeners) listener();
    return slot;
  }

  addWaiter(waiter: Waiter): void {
    this.queue.addWaiter(waiter);
  }

  cancel(waiter: Waiter): void {
    this.queue.cancel(waiter);
  }

  detach(): void {}

  /** Calls `listener` whenever capacity becomes available. Returns a function that unsubscribes. */
  onCapacity(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  private count({ batch }: Slot, sign: 1 | -1): void {
    this.bytes += sign * batch.byteLength;
    this.messages += sign * batch.length;
  }
}

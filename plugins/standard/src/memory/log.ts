import type { MessageBatch } from "@mqb/sdk";
import { Deque } from "../batch/deque.ts";
import { type BatchSource, countMessages, type Slot, takeFrom, type Waiter } from "./queue.ts";

/** Number of batches that a subscriber takes at once, so that small ones can be merged. */
const PREFETCH_BATCHES = 16;

/**
 * The log of a topic in subscribe mode. A batch is retained until the slowest connected subscriber has read it. Without
 * subscribers, all batches are retained.
 */
export class EventLog {
  private readonly entries = new Deque<MessageBatch>();
  /** The offset of the first entry. */
  private base = 0;
  private readonly subscribers = new Set<Subscriber>();
  private readonly onFreed: () => void;

  /** `onFreed` is called whenever entries may have been dropped. */
  constructor(batches: readonly MessageBatch[], onFreed: () => void) {
    for (const batch of batches) this.entries.push(batch);
    this.onFreed = onFreed;
  }

  /** Number of batches that at least one subscriber has not read. */
  get size(): number {
    return this.entries.length;
  }

  get first(): number {
    return this.base;
  }

  get next(): number {
    return this.base + this.entries.length;
  }

  append(batch: MessageBatch): void {
    this.entries.push(batch);
    for (const subscriber of this.subscribers) subscriber.wake();
  }

  at(offset: number): MessageBatch | undefined {
    return this.entries.at(offset - this.base);
  }

  /** Number of messages in the entries from this offset on. */
  messagesFrom(offset: number): number {
    let count = 0;
    for (let at = Math.max(offset, this.base); at < this.next; at++) count += this.at(at)!.length;
    return count;
  }

  join(subscriber: Subscriber): void {
    this.subscribers.add(subscriber);
    this.trim();
  }

  detach(subscriber: Subscriber): void {
    if (this.subscribers.delete(subscriber)) this.trim();
  }

  /** Removes the entries that every subscriber has read. */
  trim(): void {
    if (this.subscribers.size === 0) return;
    let slowest = this.next;
    for (const subscriber of this.subscribers) slowest = Math.min(slowest, subscriber.position);
    if (slowest === this.base) return;
    while (this.base < slowest) {
      this.entries.shift();
      this.base++;
    }
    this.onFreed();
  }
}

/** A subscriber's cursor in a log. It outlives the consumer, so that a reconnect resumes at the same offset. */
export class Subscriber implements BatchSource {
  readonly exclusive = false;
  /** The offset of the next entry. */
  position: number;
  private readonly log: EventLog;
  /** Remainders of split batches, and requeued messages. */
  private readonly buffered = new Deque<Slot>();
  private waiter: Waiter | undefined;

  constructor(log: EventLog) {
    this.log = log;
    this.position = log.first;
  }

  get messages(): number {
    return countMessages(this.buffered) + this.log.messagesFrom(this.position);
  }

  /** Attaches to the log. Returns the number of batches missed while detached. */
  join(): number {
    const missed = Math.max(0, this.log.first - this.position);
    this.position += missed;
    this.log.join(this);
    return missed;
  }

  detach(): void {
    this.log.detach(this);
  }

  take(max: number): Slot | undefined {
    if (this.buffered.length === 0) this.fetch();
    return takeFrom(this.buffered, max);
  }

  restore(slots: readonly Slot[]): void {
    for (let i = slots.length - 1; i >= 0; i--) this.buffered.unshift(slots[i]!);
    this.wake();
  }

  append(slot: Slot): void {
    this.buffered.push(slot);
    this.wake();
  }

  addWaiter(waiter: Waiter): void {
    this.waiter = waiter;
  }

  cancel(): void {
    this.waiter = undefined;
  }

  wake(): void {
    const waiter = this.waiter;
    this.waiter = undefined;
    waiter?.wake();
  }

  private fetch(): void {
    // The log is trimmed past a subscriber that is detached.
    this.position = Math.max(this.position, this.log.first);
    while (this.buffered.length < PREFETCH_BATCHES) {
      const batch = this.log.at(this.position);
      if (!batch) break;
      this.buffered.push({ batch, from: 0, nackCount: 0 });
      this.position++;
    }
    this.log.trim();
  }
}

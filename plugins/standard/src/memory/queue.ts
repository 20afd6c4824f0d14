import type { MessageBatch } from "@mqb/sdk";
import { joinBatches } from "@mqb/sdk/unstable";
import { Deque } from "../batch/deque.ts";
import { range } from "../batch/join.ts";

/** A queued batch and the offset of its first undelivered message. */
export interface Slot {
  readonly batch: MessageBatch;
  readonly from: number;
  /** How often these messages were requeued. */
  readonly nackCount: number;
}

/** A consumer that waits for a batch. */
export interface Waiter {
  /** Called when a batch may be available. */
  wake(): void;
}

/** A consumer's source of batches: a topic's shared queue, or a cursor in its log. */
export interface BatchSource {
  /** Takes up to `max` messages; undefined if there are none. */
  take(max: number): Slot | undefined;
  /** Requeues at the front, preserving order and ignoring the capacity. */
  restore(slots: readonly Slot[]): void;
  /** Requeues at the back, ignoring the capacity. */
  append(slot: Slot): void;
  addWaiter(waiter: Waiter): void;
  cancel(waiter: Waiter): void;
  /** Detaches the consumer. */
  detach(): void;
  /** Number of messages available to this consumer. */
  readonly messages: number;
  /** Whether this consumer is the only recipient of its messages; false for a log. */
  readonly exclusive: boolean;
}

/** Queued batches up to this size are merged. */
const MAX_MERGE_LENGTH = 64;

/**
 * Takes up to `max` messages from the front of the queue, splitting a large batch or merging small ones. Requeued
 * messages are not merged, which preserves their nack count.
 */
export function takeFrom(slots: Deque<Slot>, max: number): Slot | undefined {
  const first = slots.shift();
  if (first === undefined) return undefined;
  const length = first.batch.length - first.from;
  if (length > max) {
    slots.unshift({ batch: first.batch, from: first.from + max, nackCount: first.nackCount });
    return sliceSlot(first, max);
  }
  if (length > MAX_MERGE_LENGTH || first.nackCount > 0 || !fits(slots.at(0), max - length))
    return sliceSlot(first, length);
  const parts = [sliceSlot(first, length).batch];
  let remaining = max - length;
  for (let next = slots.at(0); fits(next, remaining); next = slots.at(0)) {
    slots.shift();
    parts.push(next.batch);
    remaining -= next.batch.length;
  }
  return { batch: joinBatches(parts), from: 0, nackCount: 0 };
}

/** Returns `length` messages of a slot as a new slot, reusing the batch if it is complete. */
export function sliceSlot(slot: Slot, length: number): Slot {
  if (slot.from === 0 && length === slot.batch.length) return slot;
  return { batch: slot.batch.select(range(slot.from, slot.from + length)), from: 0, nackCount: slot.nackCount };
}

/** Counts on demand, because only the status needs the number. */
export function countMessages(slots: Deque<Slot>): number {
  let count = 0;
  for (let index = 0; index < slots.length; index++) {
    const { batch, from } = slots.at(index)!;
    count += batch.length - from;
  }
  return count;
}

function fits(slot: Slot | undefined, remaining: number): slot is Slot {
  return (
    slot !== undefined &&
    slot.nackCount === 0 &&
    slot.from === 0 &&
    slot.batch.length <= Math.min(remaining, MAX_MERGE_LENGTH)
  );
}

/** A topic's shared queue. Each batch goes to one consumer. */
export class Queue implements BatchSource {
  readonly exclusive = true;
  private readonly slots = new Deque<Slot>();
  private readonly waiting: Waiter[] = [];
  private readonly onFreed: () => void;

  /** `onFreed` is called whenever slots may have become free. */
  constructor(onFreed: () => void) {
    this.onFreed = onFreed;
  }

  /** Number of queued batches. */
  get pending(): number {
    return this.slots.length;
  }

  get messages(): number {
    return countMessages(this.slots);
  }

  append(slot: Slot): void {
    this.slots.push(slot);
    this.wake();
  }

  take(max: number): Slot | undefined {
    const slot = takeFrom(this.slots, max);
    if (slot) this.onFreed();
    return slot;
  }

  restore(slots: readonly Slot[]): void {
    for (let i = slots.length - 1; i >= 0; i--) this.slots.unshift(slots[i]!);
    this.wake();
  }

  addWaiter(waiter: Waiter): void {
    this.waiting.push(waiter);
  }

  cancel(waiter: Waiter): void {
    const at = this.waiting.indexOf(waiter);
    if (at >= 0) this.waiting.splice(at, 1);
  }

  detach(): void {}

  /** Removes and returns all slots in order. */
  drain(): Slot[] {
    return this.slots.drain();
  }

  private wake(): void {
    while (this.slots.length > 0) {
      const waiter = this.waiting.shift();
      if (!waiter) return;
      waiter.wake();
    }
  }
}

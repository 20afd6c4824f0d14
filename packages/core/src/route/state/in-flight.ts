import type { RouteOptions } from "../../config/route-options.ts";
import type { Clock } from "../../util/clock.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import type { Delivery } from "../../contract/endpoint.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { Semaphore, Sequencer, type Wakeup } from "../../util/async.ts";
import type { TrackedBatch } from "../status/lag.ts";
import { Lookahead } from "./lookahead.ts";

/** While any batch is parked, reading pauses at `waiting` parked messages, or at `unsettled` messages in flight. */
const PARKED_WINDOW = { waiting: 1000, unsettled: 100_000 };

/** A delivery, and what the reader knows about it. It passes from stage to stage. */
export interface Receipt {
  readonly delivery: Delivery;
  /** Its index in the order of receipt. */
  readonly sequence: number;
  /** Its share of `max_in_flight_bytes`. */
  readonly bytes: number;
  /** The memory that the source needs for it, measured below the input middlewares. */
  readonly sourceBytes: number;
  /** Its entry in the route's lag. Absent for an empty batch. */
  readonly tracked: TrackedBatch | undefined;
}

export interface InFlightSettings {
  readonly options: RouteOptions;
  readonly policy: Pick<DeliveryPolicy, "writesInTurn" | "prefetchThreshold">;
  readonly clock: Clock;
  readonly capacityChanged: Wakeup;
}

/**
 * Counts the batches between their receipt and their commit, and decides whether there is capacity for another one.
 *
 * publishing → held → committing. An empty batch skips the first state, and only deferred acks use the second.
 * - `publishing`: in the handler or the output. The batch works in one of `concurrency` slots, and writes in its `Turn`. It is
 *   *parked*, and gives up its slot, while it only waits for its turn, a key or a retry that later messages may overtake.
 * - `held`: accepted by the sink, but not durable yet.
 * - `committing`: waiting for its place in the order of commits, or for the source.
 *
 * Invariants:
 * - Each batch removes exactly the messages and bytes that it has added, so all counters return to 0.
 * - Turns and message numbers are assigned in the order of receipt.
 */
export class InFlight {
  batches = 0;
  /** Excludes the messages that were settled ahead of their batch. */
  messages = 0;
  bytes = 0;
  publishing = 0;
  held = 0;
  /** The calls of `Publisher.send` that have not settled. `Output` counts them. */
  sends = 0;
  /** The sequence number of the next read. `Reader` advances it. */
  nextSequence = 0;
  readonly parked = { batches: 0, messages: 0 };
  readonly slots: Semaphore;
  readonly lookahead: Lookahead;
  private readonly settings: InFlightSettings;
  private readonly turns = new Sequencer();
  private nextTurn = 0;
  private nextMessage = 0;
  private latestLength = 0;

  constructor(settings: InFlightSettings) {
    this.settings = settings;
    this.slots = new Semaphore(settings.options.concurrency);
    this.lookahead = new Lookahead(settings.clock);
  }

  /** Whether another batch may be read. */
  get hasCapacity(): boolean {
    const { parked } = this;
    const { commitConcurrencyLimit } = this.settings.options;

    const isWindowFull = parked.messages >= PARKED_WINDOW.waiting || this.messages >= PARKED_WINDOW.unsettled;
    if (parked.batches > 0 && isWindowFull) return false;

    const committing = this.batches - this.publishing - this.held;
    const needsBatch = this.hasFreeSlot || this.lookahead.needsMore || this.mayPrefetch;
    return needsBatch && committing < commitConcurrencyLimit && !this.isMemoryFull;
  }

  /** Whether the next batch may be read while the sink writes the only one in flight. */
  get mayPrefetch(): boolean {
    const isWriting = this.publishing === 1 && this.parked.batches === 0;
    return isWriting && this.latestLength >= this.settings.policy.prefetchThreshold;
  }

  get hasFreeSlot(): boolean {
    return this.publishing - this.parked.batches < this.settings.options.concurrency;
  }

  get isMemoryFull(): boolean {
    return this.bytes >= this.settings.options.maxInFlightBytes;
  }

  /** Whether a peek or a prefetch has caused more batches to be read than the sink can work on. */
  get hasReadAhead(): boolean {
    return this.lookahead.isUsed && this.publishing > this.settings.options.concurrency;
  }

  /** Resolves when there may be capacity again, or the connection ends. Only the reader waits for it. */
  changed(): Promise<void> {
    return this.settings.capacityChanged.wait();
  }

  notify(): void {
    this.settings.capacityChanged.wake();
  }

  add({ delivery, bytes }: Receipt): void {
    this.batches += 1;
    this.messages += delivery.batch.length;
    this.bytes += bytes;
  }

  /** Removes a batch that is committed or abandoned, with the messages and bytes that it still accounts for. */
  remove(messages: number, bytes: number): void {
    this.batches -= 1;
    this.messages -= messages;
    this.bytes -= bytes;
    this.notify();
  }

  /** Returns the batch's place in the order of writes. If writes are not ordered, the batch need not wait. */
  beginPublishing(batch: MessageBatch): Turn {
    this.publishing += 1;
    this.latestLength = batch.length;
    this.lookahead.add(batch);
    return this.settings.policy.writesInTurn ? new Turn(this.turns, this.nextTurn++) : new Turn(new Sequencer(), 0);
  }

  endPublishing(batch: MessageBatch): void {
    this.publishing -= 1;
    this.lookahead.remove(batch);
    this.admitQueued();
    this.notify();
  }

  /** Stops counting messages that are settled while the rest of their batch is not. */
  settleEarly(messages: number): void {
    this.messages -= messages;
  }

  /** @param extraBytes How much more memory the batch accounts for from now on. Negative if its payloads were released. */
  beginHolding(extraBytes: number): void {
    this.held += 1;
    this.bytes += extraBytes;
  }

  endHolding(): void {
    this.held -= 1;
  }

  /** Assigns consecutive sequence numbers to `count` messages, and returns the first. */
  numberMessages(count: number): number {
    this.nextMessage += count;
    return this.nextMessage - count;
  }

  /** Resolves when `concurrency` has room for the batch. Only a batch that was read ahead has to wait. */
  admitted(): Promise<void> {
    const admitted = this.lookahead.enqueue();
    this.admitQueued();
    return admitted;
  }

  /** @param messages The unfinished messages of the batch. */
  park(messages: number): void {
    this.parked.batches += 1;
    this.parked.messages += messages;
    this.slots.release();
    this.admitQueued();
  }

  /** Resolves when the batch has a slot again. */
  async unpark(messages: number): Promise<void> {
    await this.slots.acquire();
    this.parked.batches -= 1;
    this.parked.messages -= messages;
  }

  /** Starts as many of the batches that were read ahead as `concurrency` allows. */
  private admitQueued(): void {
    const working = this.publishing - this.parked.batches - this.lookahead.queued;
    this.lookahead.admit(this.settings.options.concurrency - working);
  }
}

/** The place of a batch in the order of writes. */
export class Turn {
  /** Set until every earlier batch has left. */
  pending: Promise<void> | undefined;
  private release: (() => void) | undefined;

  constructor(turns: Sequencer, sequence: number) {
    this.pending = turns.enter(sequence)?.then(() => (this.pending = undefined));
    this.release = () => turns.leave(sequence);
  }

  /** Lets the next batch write. Idempotent. */
  leave(): void {
    if (this.pending) void this.pending.then(this.release);
    else this.release?.();
    this.release = undefined;
  }
}

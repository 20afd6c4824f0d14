import type { MessageBatch } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { DEFAULT_CAPACITY } from "./config.ts";
import { EventLog, Subscriber } from "./log.ts";
import { Queue, sliceSlot } from "./queue.ts";
import { Replies } from "./replies.ts";

/** A send that waits for a slot. */
export interface BlockedSend {
  readonly batch: MessageBatch;
  /** Called when the batch is enqueued. */
  accepted(): void;
}

/**
 * An in-process topic. Its first consumer determines whether it is a queue or a log; earlier batches are retained up to
 * the capacity.
 */
export class Topic {
  readonly name: string;
  /** Number of open consumers. */
  readers = 0;
  readonly replies = new Replies();
  private configuredCapacity: number | undefined;
  private isQueue = false;
  private readonly queue = new Queue(() => this.admit());
  private log: EventLog | undefined;
  private readonly blocked = new Set<BlockedSend>();

  constructor(name: string) {
    this.name = name;
  }

  get capacity(): number {
    return this.configuredCapacity ?? DEFAULT_CAPACITY;
  }

  /** Batches that are queued, or that a subscriber has not taken yet. */
  get pending(): number {
    return this.log ? this.log.size : this.queue.pending;
  }

  get mode(): "queue" | "subscribers" {
    return this.log ? "subscribers" : "queue";
  }

  /** Raises the capacity; the largest configured value applies. */
  grow(capacity: number | undefined): void {
    if (capacity === undefined) return;
    this.configuredCapacity = Math.max(this.configuredCapacity ?? 0, capacity);
    this.admit();
  }

  /** Throws a `config` error when the topic has subscribers. */
  asQueue(): Queue {
    if (this.log) {
      throw errors.MEMORY_TOPIC_MODE({
        topic: this.name,
        current: "topic with subscribers",
        requested: "shared queue",
      });
    }
    this.isQueue = true;
    return this.queue;
  }

  /** Throws a `config` error when the topic is a queue. */
  asLog(): EventLog {
    if (this.log) return this.log;
    if (this.isQueue) {
      throw errors.MEMORY_TOPIC_MODE({
        topic: this.name,
        current: "shared queue",
        requested: "topic with subscribers",
      });
    }
    const batches = this.queue.drain().map((slot) => sliceSlot(slot, slot.batch.length - slot.from).batch);
    this.log = new EventLog(batches, () => this.admit());
    return this.log;
  }

  subscriber(): Subscriber {
    return new Subscriber(this.asLog());
  }

  /** Enqueues the batch if there is capacity, which implies that no send is blocked. */
  offer(batch: MessageBatch): boolean {
    if (this.pending >= this.capacity) return false;
    this.put(batch);
    return true;
  }

  /** Enqueues the batch once there is capacity, in call order. */
  block(send: BlockedSend): void {
    this.blocked.add(send);
  }

  /** Cancels a blocked send. Returns false if it was already enqueued. */
  unblock(send: BlockedSend): boolean {
    return this.blocked.delete(send);
  }

  private put(batch: MessageBatch): void {
    if (this.log) this.log.append(batch);
    else this.queue.append({ batch, from: 0, nackCount: 0 });
  }

  private admit(): void {
    if (this.blocked.size === 0) return;
    for (const send of this.blocked) {
      if (this.pending >= this.capacity) return;
      this.blocked.delete(send);
      this.put(send.batch);
      send.accepted();
    }
  }
}

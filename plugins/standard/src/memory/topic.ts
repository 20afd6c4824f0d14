import { errors, type Message, type MessageBatch, type Metadata } from "@mqb/sdk";
import { EventLog, Subscriber } from "./log.ts";
import { Queue, sliceSlot } from "./queue.ts";

/** Default topic capacity, in batches. */
export const DEFAULT_CAPACITY = 100;

/** Shared result of commits and sends that complete synchronously. */
export const DONE: Promise<undefined> = Promise.resolve(undefined);

/** Names a topic in an error. */
export function topicTarget({ name }: { readonly name: string }): string {
  return `the memory topic "${name}"`;
}

/** A send that waits for a slot. */
export interface BlockedSend {
  readonly batch: MessageBatch;
  /** Called when the batch is enqueued. */
  accepted(): void;
}

/**
 * An in-process topic. Its first consumer determines whether it is a queue or a log; earlier batches are retained up to
 * the capacity. Sends are blocked only while the topic is full, and are admitted in call order.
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

  /** The messages in those batches. */
  get messages(): number {
    return this.log ? this.log.messagesFrom(0) : this.queue.messages;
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
    if (this.log) throw this.modeError("topic with subscribers", "shared queue");
    this.isQueue = true;
    return this.queue;
  }

  /** Throws a `config` error when the topic is a queue. */
  asLog(): EventLog {
    if (this.log) return this.log;
    if (this.isQueue) throw this.modeError("shared queue", "topic with subscribers");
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

  private modeError(current: string, requested: string): Error {
    return errors.INVALID_CONFIG(
      { target: topicTarget(this), reason: `it is a ${current} in this bridge and cannot also be a ${requested}` },
      { hint: "use the same `subscribe_mode` on every source of the topic, or another topic" },
    );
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

export const CORRELATION_ID = "correlation_id";

/** Callbacks of a request that waits for its reply. */
interface PendingReply {
  replied(message: Message): void;
  /** The request was acked without a reply. */
  acknowledged(): void;
  /** The request failed and will not be redelivered. */
  nacked(): void;
}

/** The pending requests of a topic, by `correlation_id`. */
export class Replies {
  private readonly pending = new Map<string, PendingReply>();
  /** The metadata of all requests, including those that have timed out. Other messages may have a `correlation_id` too. */
  readonly requests = new WeakSet<Metadata>();

  get size(): number {
    return this.pending.size;
  }

  /** Returns false if the id is already pending. */
  wait(correlationId: string, reply: PendingReply): boolean {
    if (this.pending.has(correlationId)) return false;
    this.pending.set(correlationId, reply);
    return true;
  }

  /** Removes a request without notifying it. */
  delete(correlationId: string): void {
    this.pending.delete(correlationId);
  }

  /** Removes and returns the pending request, so that it is notified once. */
  settle(request: Metadata): PendingReply | undefined {
    const id = request.get(CORRELATION_ID);
    if (id === undefined) return undefined;
    const reply = this.pending.get(id);
    if (reply) this.pending.delete(id);
    return reply;
  }
}

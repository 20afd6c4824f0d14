import { type ConnectorContext, freshId, type PendingMessages } from "@mqb/sdk";
import type { ConsumerInfo, Subscription } from "nats";
import type { NatsClient } from "../client.ts";
import type { DeliveryInfo } from "../convert.ts";
import type { Puller } from "./pull.ts";

const MAX_FETCH = 1024;
const REMEMBERED_ACKS = 10_000;

/** The parts of a consumer's reader that `ConsumerPending` uses. */
interface Reader<Item> {
  readonly puller: Puller<Item>;
  /** The messages that the reader holds, by stream sequence. */
  readonly unsettled: ReadonlyMap<number, Item>;
  info(): Promise<ConsumerInfo>;
  /** The reader must deliver the oldest message before anything is pulled. */
  isOnTrial(): boolean;
}

/**
 * The unacknowledged messages of a consumer that this reader does not hold. The server only counts them. It responds to a pull
 * with those that were nacked or have expired, and otherwise with new messages.
 */
export class ConsumerPending<Item extends DeliveryInfo> implements PendingMessages<Item> {
  readonly timeoutMs: number;
  private readonly client: NatsClient;
  private readonly reader: Reader<Item>;
  private readonly id = freshId();
  /** Two readers that wait for each other's messages would both look dead, so they announce that they wait. */
  private readonly announcements: Subscription;
  private hasHeardOther = false;
  /** The consumer sequence up to which every delivery was received, or was counted by `inspect`. */
  private lastDelivery: number;
  private isGapOpen = true;
  /** The number of acks and redeliveries, of this reader and of all others. */
  private ownProgress = 0;
  private otherProgress: number;

  constructor({ client }: ConnectorContext<unknown, NatsClient>, consumer: ConsumerInfo, reader: Reader<Item>) {
    const { ack_wait: ackWaitNanos = 30e9, backoff = [] } = consumer.config;
    this.timeoutMs = Math.max(ackWaitNanos, ...backoff) / 1e6;
    this.client = client;
    this.reader = reader;
    this.lastDelivery = consumer.delivered.consumer_seq;
    this.otherProgress = progressOf(consumer);
    const subject = `${client.inboxPrefix}.mqb.${consumer.stream_name}.${consumer.name}`;
    this.announcements = client.connection.subscribe(subject, {
      // Without the permission, the wait ends at its timeout instead.
      callback: (error, msg) => {
        if (!error && msg.string() !== this.id) this.hasHeardOther = true;
      },
    });
  }

  onDelivery({ deliveries }: DeliveryInfo, consumerSequence: number): void {
    if (consumerSequence > this.lastDelivery + 1) this.isGapOpen = true;
    this.lastDelivery = consumerSequence;
    if (deliveries > 1) this.ownProgress += 1;
  }

  onAck(count: number): void {
    this.ownProgress += count;
  }

  async inspect(): Promise<{ count: number; isActive: boolean }> {
    if (this.reader.isOnTrial()) return { count: 0, isActive: false };

    this.isGapOpen = false;
    const info = await this.reader.info();
    this.lastDelivery = Math.max(this.lastDelivery, info.delivered.consumer_seq);
    // Messages can arrive after the server has counted.
    const held = [...this.reader.unsettled.keys()].filter((sequence) => sequence <= info.delivered.stream_seq);

    const progress = progressOf(info) - this.ownProgress;
    const isActive = this.hasHeardOther || progress > this.otherProgress;
    this.otherProgress = Math.max(this.otherProgress, progress);
    this.hasHeardOther = false;
    return { count: Math.max(0, info.num_ack_pending - held.length), isActive };
  }

  /** Starts with one message and stops at the first new one, so that a long wait does not fill the memory with the backlog. */
  async fetch(count: number, signal: AbortSignal): Promise<Item[]> {
    const { puller } = this.reader;
    const items = puller.takeAll();
    let missing = count;

    for (let size = 1; missing > 0 && !signal.aborted; size = Math.min(2 * size, MAX_FETCH)) {
      const arrived = await puller.fetch(Math.min(size, missing), signal);
      items.push(...arrived);
      if (arrived.length === 0 || arrived.some(({ deliveries }) => deliveries === 1)) break;
      missing -= arrived.length;
    }

    if (missing > 0) this.client.connection.publish(this.announcements.getSubject(), this.id);
    return items;
  }

  compare(a: Item, b: Item): number {
    return a.sequence - b.sequence;
  }

  hasGap(): boolean {
    return this.isGapOpen && !this.reader.isOnTrial();
  }

  close(): void {
    this.announcements.unsubscribe();
  }
}

/** Each ack and each redelivery adds one. A first delivery adds nothing, because a dead reader's request still gets those. */
function progressOf({ delivered, num_ack_pending }: ConsumerInfo): number {
  return delivered.consumer_seq - num_ack_pending;
}

/** The latest acknowledged messages, at least 10,000. It stores their times, because a recreated stream reuses sequences. */
export class RecentAcks {
  private current = new Map<number, bigint>();
  private previous = new Map<number, bigint>();

  add({ sequence, storedAt }: DeliveryInfo): void {
    if (this.current.size >= REMEMBERED_ACKS) [this.previous, this.current] = [this.current, new Map()];
    this.current.set(sequence, storedAt);
  }

  has({ sequence, storedAt }: DeliveryInfo): boolean {
    return (this.current.get(sequence) ?? this.previous.get(sequence)) === storedAt;
  }
}

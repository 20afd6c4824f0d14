import { Metadata, type ServerWritableStream, status } from "@grpc/grpc-js";
import type { OpenContext } from "@mqb/sdk";
import { ACKED, type Ack, type BridgeMessage, wire } from "../protocol.ts";

const MAX_CONSUMERS = 64;
const MAX_PENDING_MESSAGES = 1024;
const MAX_PENDING_BYTES = 16 * 1024 * 1024;
/** How long a subscriber that is at a limit may block publishers without making progress. */
const LAG_TIMEOUT_MS = 10_000;

export type SubscribeCall = ServerWritableStream<{ topic: string; consumerId: string }, Uint8Array>;

interface Subscriber {
  /** Empty for a subscriber that does not acknowledge. Its messages are pending only until they are written. */
  readonly id: string;
  readonly pending: { readonly id: string; readonly bytes: Buffer }[];
  bytes: number;
  call?: SubscribeCall | undefined;
  cancelLagTimer?: (() => void) | undefined;
  overflowed?: boolean;
}

/** The subscribers of one topic and their unacknowledged messages. Outlives the reconnects of the route. */
export class Subscribers {
  /** Called when `blocked` may have become false. */
  onProgress: (() => void) | undefined;
  private readonly all = new Set<Subscriber>();
  private readonly context: Pick<OpenContext, "clock" | "log">;
  private readonly target: string;

  constructor(context: Pick<OpenContext, "clock" | "log">, target: string) {
    this.context = context;
    this.target = target;
  }

  /** Whether publishers must wait for a connected subscriber. */
  get blocked(): boolean {
    for (const { cancelLagTimer } of this.all) if (cancelLagTimer) return true;
    return false;
  }

  add(call: SubscribeCall, topic: string): void {
    const id = call.request.consumerId;
    const known = this.find(id);
    if (known?.call) {
      const details = `gRPC consumer_id '${id}' already has an active subscription on topic '${topic}'`;
      return void call.emit("error", { code: status.ALREADY_EXISTS, details });
    }
    if (!known && this.all.size >= MAX_CONSUMERS && !this.evict()) {
      return void call.emit("error", {
        code: status.RESOURCE_EXHAUSTED,
        details: "the topic has too many subscribers",
      });
    }
    const subscriber = known ?? { id, pending: [], bytes: 0 };
    this.all.add(subscriber);
    subscriber.call = call;
    subscriber.overflowed = false;
    call.on("cancelled", () => subscriber.call === call && this.disconnect(subscriber));
    call.sendMetadata(new Metadata());
    for (const { bytes } of subscriber.pending) this.write(subscriber, bytes);
    this.update(subscriber);
  }

  publish(message: () => BridgeMessage): void {
    if (this.all.size === 0) return;
    const copy = message();
    const entry = { id: copy.id, bytes: wire.message.encode(copy) };
    for (const subscriber of this.all) {
      if (!subscriber.call) this.discardOldest(subscriber);
      subscriber.pending.push(entry);
      subscriber.bytes += entry.bytes.length;
      this.write(subscriber, entry.bytes);
      this.update(subscriber);
    }
  }

  /** Returns whether the message is pending. A nacked message stays pending until the subscriber reconnects. */
  acknowledge(consumerId: string, ack: Ack): boolean {
    const subscriber = this.find(consumerId);
    const index = subscriber?.pending.findIndex(({ id }) => id === ack.id) ?? -1;
    if (subscriber && index >= 0 && ack.status === ACKED) this.release(subscriber, index);
    return index >= 0;
  }

  disconnectAll(): void {
    for (const subscriber of this.all) {
      subscriber.call?.emit("error", { code: status.UNAVAILABLE, details: "the route has stopped" });
      this.disconnect(subscriber);
    }
  }

  private find(id: string): Subscriber | undefined {
    if (id !== "") for (const subscriber of this.all) if (subscriber.id === id) return subscriber;
    return undefined;
  }

  private write(subscriber: Subscriber, bytes: Buffer): void {
    const { call } = subscriber;
    call?.write(bytes, () => {
      if (subscriber.call !== call) return;
      if (subscriber.id === "") this.release(subscriber, 0);
      else this.update(subscriber);
    });
  }

  private release(subscriber: Subscriber, index: number): void {
    subscriber.bytes -= subscriber.pending.splice(index, 1)[0]!.bytes.length;
    this.update(subscriber, true);
  }

  private update(subscriber: Subscriber, progressed = false): void {
    const { call, cancelLagTimer } = subscriber;
    const blocks = call !== undefined && (isFull(subscriber) || call.writableLength > MAX_PENDING_MESSAGES);
    if (blocks === (cancelLagTimer !== undefined) && !(blocks && progressed)) return;
    cancelLagTimer?.();
    subscriber.cancelLagTimer = undefined;
    if (!blocks) {
      this.onProgress?.();
      return;
    }
    subscriber.cancelLagTimer = this.context.clock.timer(LAG_TIMEOUT_MS, () => {
      const details = `subscriber ${JSON.stringify(subscriber.id)} made no progress for ${LAG_TIMEOUT_MS} ms`;
      this.context.log.warn(`${this.target}: ${details} and was disconnected`);
      call.emit("error", { code: status.RESOURCE_EXHAUSTED, details });
      this.disconnect(subscriber);
    });
  }

  private disconnect(subscriber: Subscriber): void {
    subscriber.call = undefined;
    if (subscriber.id === "") this.all.delete(subscriber);
    this.update(subscriber);
  }

  private discardOldest(subscriber: Subscriber): void {
    if (isFull(subscriber) && !subscriber.overflowed) {
      subscriber.overflowed = true;
      const name = JSON.stringify(subscriber.id);
      this.context.log.warn(`${this.target}: discarding the oldest messages of the disconnected subscriber ${name}`);
    }
    while (isFull(subscriber)) this.release(subscriber, 0);
  }

  private evict(): boolean {
    const oldest = [...this.all].find(({ call }) => !call);
    if (!oldest) return false;
    const what = `the disconnected subscriber ${JSON.stringify(oldest.id)} and its ${oldest.pending.length} messages`;
    this.context.log.warn(`${this.target} has ${MAX_CONSUMERS} subscribers; discarded ${what}`);
    return this.all.delete(oldest);
  }
}

function isFull({ pending, bytes }: Subscriber): boolean {
  return pending.length >= MAX_PENDING_MESSAGES || bytes >= MAX_PENDING_BYTES;
}

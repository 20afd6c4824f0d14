import { type ConnectorContext, errors, Notifier } from "@mqb/sdk";
import type { ConsumerInfo, Msg, Subscription } from "nats";
import type { NatsClient } from "../client.ts";
import { statusOf } from "../convert.ts";
import { rawOf } from "../raw-headers.ts";

const EXPIRES_NANOS = 30e9;
const HEARTBEAT_NANOS = 5e9;
/** A request is considered lost after two missed heartbeats. */
const IDLE_TIMEOUT_MS = 12_500;
/** While the server sends a backlog, the time to wait for the rest of a batch. */
const GATHER_MS = 20;
const FETCH_WAIT_MS = 250;
const MAX_PREFETCH_BYTES = 16 * 1024 * 1024;

/**
 * Requests messages from a pull consumer, one request at a time and one batch ahead. The library's `fetch` and `consume`
 * do not fit: they cannot limit both messages and bytes, and they discard the messages in transit when they stop.
 */
export class Puller<Item> {
  /** The most messages that a new request asks for. With 0, none is sent. */
  limit = Infinity;
  private readonly context: ConnectorContext<unknown, NatsClient>;
  private readonly consumer: ConsumerInfo;
  private readonly changed: Notifier;
  private readonly inbox: string;
  private readonly subscription: Subscription;
  private readonly items: { readonly item: Item; readonly size: number }[] = [];
  private bytes = 0;
  /** Messages that the current request has yet to deliver. */
  private outstanding = 0;
  private requestedCount = 0;
  private requestId = 0;
  private lastActivity = 0;
  private failure: unknown;

  /** @param accept Converts a message, or returns `undefined` to skip it. */
  constructor(
    context: ConnectorContext<unknown, NatsClient>,
    consumer: ConsumerInfo,
    accept: (msg: Msg, receivedAt: number) => Item | undefined,
  ) {
    const { client, clock } = context;
    this.context = context;
    this.consumer = consumer;
    this.changed = new Notifier(clock);
    this.inbox = client.createInbox();
    this.subscription = client.connection.subscribe(`${this.inbox}.*`, {
      callback: (error, msg) => {
        // An exception would stop the library's read loop for every user of the connection.
        try {
          if (error) throw error;
          this.lastActivity = clock.monotonic();
          if (!msg.reply) return this.onStatus(msg);
          this.outstanding = Math.max(0, this.outstanding - 1);
          const item = accept(msg, this.lastActivity);
          if (item === undefined) this.changed.notify();
          else this.add(item, rawOf(msg).bytes.length);
        } catch (cause) {
          this.fail(cause);
        }
      },
    });
  }

  /** The subject of pull requests. */
  get subject(): string {
    return `${this.context.client.apiPrefix}.CONSUMER.MSG.NEXT.${this.consumer.stream_name}.${this.consumer.name}`;
  }

  /** The number of prefetched items. */
  get length(): number {
    return this.items.length;
  }

  add(item: Item, size: number): void {
    this.items.push({ item, size });
    this.bytes += size;
    this.changed.notify();
  }

  fail(error: unknown): void {
    this.failure ??= error;
    this.changed.notify();
  }

  /**
   * Returns up to `max` items, or none after `waitMs` or a status message.
   * @param expectsMore Whether the server can deliver more messages immediately.
   */
  async next(max: number, signal: AbortSignal, expectsMore: () => boolean, waitMs = IDLE_TIMEOUT_MS): Promise<Item[]> {
    const { clock } = this.context;
    if (this.request(max) && this.length === 0) await this.changed.wait(signal, waitMs);
    const deadline = clock.monotonic() + GATHER_MS;
    while (this.length > 0 && !signal.aborted && clock.monotonic() < deadline && expectsMore() && this.request(max))
      await this.changed.wait(signal, deadline - clock.monotonic());
    if (signal.aborted) return [];
    const entries = this.items.splice(0, max);
    for (const { size } of entries) this.bytes -= size;
    this.request(max);
    return entries.map(({ item }) => item);
  }

  /** Requests `count` items regardless of `limit`, and returns those that arrive shortly. It requests no batch ahead. */
  async fetch(count: number, signal: AbortSignal): Promise<Item[]> {
    this.request(count, count);
    await this.changed.until(() => this.outstanding === 0 || this.length >= count, signal, FETCH_WAIT_MS);
    return this.takeAll();
  }

  /** Removes the prefetched items. */
  takeAll(): Item[] {
    this.bytes = 0;
    return this.items.splice(0).map(({ item }) => item);
  }

  /** Unsubscribes, and resolves when the messages in transit have arrived. */
  stop(): Promise<void> {
    return this.subscription.drain();
  }

  /** Ensures that a request is open unless enough is buffered, and returns whether more is wanted. */
  private request(max: number, limit = this.limit): boolean {
    if (this.failure) throw this.failure;
    const { client, clock } = this.context;
    if (limit === 0 || this.length >= max || this.bytes >= MAX_PREFETCH_BYTES) return false;
    if (this.outstanding > 0 && clock.monotonic() - this.lastActivity < IDLE_TIMEOUT_MS) return true;
    const { max_batch, max_bytes, max_expires } = this.consumer.config;
    const expires = Math.min(EXPIRES_NANOS, max_expires || Infinity);
    const request = {
      batch: Math.min(max - this.length, limit, max_batch || Infinity),
      max_bytes: Math.min(Math.max(MAX_PREFETCH_BYTES, 2 * client.maxPayload), max_bytes || Infinity),
      expires,
      idle_heartbeat: Math.min(HEARTBEAT_NANOS, Math.floor(expires / 2)),
    };
    this.outstanding = this.requestedCount = request.batch;
    this.lastActivity = clock.monotonic();
    client.connection.publish(this.subject, JSON.stringify(request), { reply: `${this.inbox}.${++this.requestId}` });
    return true;
  }

  private onStatus(msg: Msg): void {
    const status = statusOf(msg);
    const description = msg.headers?.description ?? "";
    const { name, stream_name: stream } = this.consumer;
    const target = `the consumer ${name} of the stream ${stream}`;
    if (status === 503 || /deleted/i.test(description))
      throw errors.NOT_FOUND({ target }, { hint: "the route recreates it" });
    if (status === 100 || msg.subject !== `${this.inbox}.${this.requestId}`) return;
    // Too many requests are waiting. The next one is sent after `IDLE_TIMEOUT_MS`.
    if (/waiting|ack ?pending/i.test(description)) return;
    const reachedByteLimit = /message size exceeds/i.test(description) && this.outstanding < this.requestedCount;
    if (status !== 404 && status !== 408 && !reachedByteLimit && !/batch completed|leadership/i.test(description))
      throw errors.UNAVAILABLE({ target, reason: `a pull request failed with ${status} ${description}` });
    this.outstanding = 0;
    this.changed.notify();
  }
}

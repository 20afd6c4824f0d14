import {
  ACK,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  endOfInput,
  type EndpointStatus,
  type InputCapabilities,
  type MaybePromise,
  type Message,
  type Metadata,
  type MqbError,
  type OpenContext,
  sessionKey,
  type SourcePosition,
} from "@mqb/core/plugin";
import { copyToSlab } from "@mqb/core/unstable";
import { bestEffort, Notifier, once } from "../async.ts";
import { CLOSE_STEP_MS } from "../connector/connection.ts";
import { StatusReporter } from "../connector/status.ts";
import type { Connection, StatusHandlers } from "../connector/types.ts";
import { errors } from "../errors.ts";
import { AckWindow } from "./ack-window.ts";
import { Backlog, type BacklogEnd } from "./backlog.ts";
import { settleBuffered } from "./settle-buffered.ts";
import { returnsToBroker } from "./nack-rule.ts";
import { type Entry, ReceiveBuffer } from "./receive-buffer.ts";

/** How an open push or poll source settles its items. An error fails the source, and the route reconnects. */
export interface AckHandlers<Item> extends StatusHandlers {
  /** For a source without `ack`: reading leaves the items at the server, so those that are buffered at the close are not lost. */
  readonly keepsItems?: boolean;
  /**
   * Acknowledges items. The items of one batch can arrive in several calls, as the route finishes them. Omit it if the server
   * keeps no copy; buffered messages then survive a lost connection.
   */
  ack?(items: readonly Item[]): MaybePromise<unknown>;
  /**
   * Settles items that the route dropped, for a server that can keep them, as a dead-letter exchange does. They must not
   * be delivered again. Called before `ack`. Default: `ack`.
   */
  reject?(items: readonly Item[]): MaybePromise<unknown>;
  /**
   * Returns failed items to the server, so that its delivery limit and dead-letter queue apply. Called only for a message
   * that failed by itself, on a route that keeps no order. The SDK redelivers every other nacked message from memory, ahead
   * of newer ones, so an outage or a stop uses up no delivery limit. A `listener` gets all of its nacked items.
   */
  nack?(items: readonly Item[]): MaybePromise<unknown>;
  /**
   * Like `nack`, for a source that decides per item or needs the error. Must not throw.
   * @returns `false` to pass the item to `nack`, or to redeliver it from memory if there is no `nack`.
   */
  release?(item: Item, error: unknown): boolean;
  /** Names an item in errors, such as `entry 17-0 of stream orders`. Default: the message id. */
  locate?(item: Item): string;
  /** For a source that declares `tracksPositions`. Called for each delivery. */
  positionOf?(item: Item): SourcePosition | undefined;
  /** When an item was produced or stored, in Unix milliseconds. Called for the first item of each delivery. */
  timeOf?(item: Item): number | undefined;
  /** See `Consumer.isRequest`. Required with `reply`, unless requests have `reply_to` or the source is a listener. */
  isRequest?(metadata: Metadata): boolean;
  /** Sends a reply to the sender of an item, with its metadata, which marks an error reply. Called before `ack` or `reject`. */
  reply?(item: Item, message: Message): MaybePromise<unknown>;
  /**
   * Extends the visibility timeout or lock of all unsettled items periodically. `renew` resolves with `false` if a lease has
   * expired, so that another reader may have the item: the route then abandons its messages and reconnects. An error is
   * logged, and also causes a reconnect if the route keeps an order.
   */
  readonly lease?: { readonly renewEveryMs: number; renew(items: readonly Item[]): Promise<unknown> } | undefined;
  /**
   * In a drain, tells whether the server has no further messages for this source, including messages in transit. Used
   * if the source declares `bounded`. Default for a poll source: `true` after an empty poll.
   */
  isDrained?(): MaybePromise<boolean>;
  /**
   * With `context.drain.endsAtBacklog`, for a `bounded` source: the end of the backlog, determined in `open` before the first item is
   * received. Either the number of items, or a function that is called once per item in order of receipt, and returns `true`
   * for the last item of the backlog or a newer one. The SDK then stops polling or calls `stopReceiving`, delivers everything
   * that it has received, and ends. `isDrained` still applies, because other consumers may take part of the backlog.
   * If an item can overtake an older one, omit this and exclude newer items from `poll` and `isDrained` instead.
   */
  readonly backlogEnd?: BacklogEnd<Item> | undefined;
  /**
   * For a push source: unsubscribes, and resolves when no further item arrives. Received items must remain acknowledgeable.
   * Required with `backlogEnd`. With it, a source that is not `bounded` ends at its backlog once it has caught up, and a
   * route that stops first delivers the buffered items, unless `redelivery` is `durable` without `finishesAtStop`.
   */
  stopReceiving?(): MaybePromise<unknown>;
  /**
   * While a sink defers acks, as with a rolling file: tells whether the server delivers nothing more until some are acked, in
   * which case the sink stores what it has. Called when the buffer is empty, and then every second until a message arrives.
   * Default: `unacked` has reached `capacity`.
   */
  isBlocked?(unacked: number, idleMs: number): MaybePromise<boolean>;
  /** The server takes back a message that is not acked within this time. A sink defers acks for at most half of it. */
  readonly ackTimeoutMs?: number | undefined;
  /** Stops receiving and requeues the unsettled items, unless disconnecting does so. Limited to 900 ms. */
  close?(unsettled: readonly Item[]): unknown;
}

/** The entries of one delivery. */
interface OpenDelivery<Item> {
  /** By their index in the batch. */
  readonly entries: readonly Entry<Item>[];
  /** The indexes that `commitPart` has settled. */
  settled: Set<number> | undefined;
  /** The indexes whose reply was sent ahead of their ack. */
  replied?: Set<number>;
}

/** In a drain, the wait for new messages after which unsettled ones are assumed to block the prefetch window. */
const WINDOW_IDLE_MS = 1000;
const SESSION_KEY = sessionKey<AsyncDisposable>("retained source");

/**
 * The state shared by push and poll sources: buffered and unsettled messages, and the failure if any. It can outlive a
 * consumer, in the route's session, while the route reconnects.
 *
 * States: attached to a consumer ⇄ retained in the session → disconnected. `failure` is final; the next open then creates a
 * new source. A received message is either in `buffer` or in `unsettled` until it is settled, and returns to the buffer in
 * its order of receipt. After a failure, no message is acked. A drain that has received its `backlog` unsubscribes, and ends
 * when the buffer is empty.
 */
export abstract class BufferedSource<Item> implements AsyncDisposable {
  protected readonly buffer = new ReceiveBuffer<Item>();
  protected readonly changed: Notifier;
  protected readonly connection: Connection<unknown, unknown>;
  /** Aborted when the source starts to close. */
  protected readonly closing = new AbortController();
  /** The context of the latest consumer. */
  protected context: OpenContext;
  protected failure: MqbError | undefined;
  private readonly capabilities: Partial<InputCapabilities>;
  private readonly unsettled = new Set<OpenDelivery<Item>>();
  /** The number of commits that wait for the server. */
  private commitsInFlight = 0;
  /** The number of commits that have ended. A drain uses it to notice a commit that overlapped its check for the end. */
  private finishedCommits = 0;
  private handlers: AckHandlers<Item> = {};
  private reporter: StatusReporter | undefined;
  private cancelRenewal: (() => void) | undefined;
  private ackWindow: AckWindow | undefined;
  private renewal: Promise<void> | undefined;
  /** The end of input was reported although later commits may let more messages through. */
  private endIsTentative = false;
  /** Set in a drain that ends at its backlog, until a message is returned to the server. */
  private backlog: Backlog<Item> | undefined;
  /** Set once the source has started to unsubscribe. */
  private unsubscribing: Promise<void> | undefined;
  private isUnsubscribed = false;
  private handover: "started" | "done" | undefined;
  /** The number of delivered messages at which the route reaches its limit. */
  private limitAt = Infinity;

  constructor(
    connection: Connection<unknown, unknown>,
    context: OpenContext,
    capabilities: Partial<InputCapabilities>,
  ) {
    this.connection = connection;
    this.context = context;
    this.capabilities = capabilities;
    this.changed = new Notifier(context.clock);
    connection.onFailure((error) => this.fail(error));
  }

  /** Reuses the source that the previous consumer left in the session if it still works, or else opens a new one. */
  static async open<Item>(context: OpenContext, create: () => Promise<BufferedSource<Item>>): Promise<Consumer> {
    const previous = context.session.get(SESSION_KEY) as BufferedSource<Item> | undefined;
    let source = previous;
    if (!source || source.failure) {
      await previous?.disconnect();
      source = await create();
      if (previous) source.inherit(previous);
    }
    context.session.delete(SESSION_KEY);
    return source.attach(context);
  }

  /** Waits until the buffer may have changed. Resolves with `true` if the server had nothing to deliver. */
  protected abstract fill(max: number, signal: AbortSignal): Promise<boolean>;

  /** Waits before the next `fill` after one that found nothing. */
  protected abstract idle(signal: AbortSignal): Promise<void>;

  /** Called after messages were taken from the buffer. */
  protected taken(): void {}

  /** Runs the handlers that settle the items of one commit. */
  protected acknowledge(send: () => Promise<void>): Promise<void> {
    return send();
  }

  /** Resolves when no more items can enter the buffer. */
  protected async quiesce(): Promise<void> {}

  /** Whether the source has failed or closed. */
  protected get stopped(): boolean {
    return this.failure !== undefined || this.closing.signal.aborted;
  }

  protected start(handlers: AckHandlers<Item>): void {
    this.handlers = handlers;
    this.reporter = new StatusReporter(handlers, this.connection.target, this.context.clock);
    this.scheduleRenewal();
    if (!this.context.drain?.endsAtBacklog || handlers.backlogEnd === undefined) return;
    this.backlog = new Backlog(handlers.backlogEnd);
    for (const { item } of this.buffer.peek()) this.backlog.add(item);
  }

  /** Adds a received item to the buffer. */
  protected accept(item: Item, message: Message): void {
    this.buffer.push(item, message);
    this.backlog?.add(item);
  }

  fail(error: unknown): void {
    if (this.stopped) return;
    this.failure = this.connection.classify(error);
    this.changed.notify();

    // The server redelivers the unsettled messages. A route that is busy with them does not call `receive`, so it would
    // not notice the failure.
    const hasLostMessages = this.handlers.ack && this.unsettled.size > 0 && this.failure.kind !== "end";
    if (hasLostMessages) this.context.acks.ownership?.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.disconnect();
    const lost = this.takeUnrecoverable();
    const { accounting } = this.context;
    // A subscriber that takes nothing from others has no use for the messages after its limit.
    const isSurplus = this.capabilities.advances === false && accounting.get("delivered") >= this.limitAt;
    if (this.handlers.keepsItems || isSurplus) return;
    const messages = lost.map(({ message }) => message);
    await settleBuffered(messages, this.connection.target, this.context);
  }

  private readonly disconnect = once(async () => {
    this.closing.abort(errors.CLOSED({ target: this.connection.target }));
    this.changed.notify();
    this.cancelRenewal?.();
    await bestEffort(this.context.clock, CLOSE_STEP_MS, async () => {
      await Promise.all([this.quiesce(), this.renewal]);
      await this.handlers.close?.(this.handlers.ack ? this.buffer.take(Infinity).map(({ item }) => item) : []);
    });
    if (!this.handover) await this.connection.release();
  });

  /** Takes over the messages that a failed source without acks had already received. */
  private inherit(previous: BufferedSource<Item>): void {
    const newer = this.buffer.take(Infinity);
    for (const { item, message } of [...previous.takeUnrecoverable(), ...newer]) this.buffer.push(item, message);
  }

  /** Removes the buffered messages that the server cannot redeliver, because it does not use acks. */
  private takeUnrecoverable(): Entry<Item>[] {
    return this.handlers.ack ? [] : this.buffer.take(Infinity);
  }

  private attach(context: OpenContext): Consumer {
    this.context = context;
    this.endIsTentative = false;
    this.limitAt = context.accounting.get("delivered") + (context.messageLimit ?? Infinity);
    const isDeferred = context.acks.deferredAcks && this.handlers.ack;
    this.ackWindow = isDeferred && new AckWindow(this.handlers, context, this.connection.target);
    let closed = false;
    return {
      acksIndividually: this.capabilities.orderedCommit === false,
      receive: (max, signal) => this.receive(max, signal, () => closed),
      isRequest: this.handlers.isRequest?.bind(this.handlers),
      ...(this.handlers.stopReceiving && { stopReceiving: () => this.unsubscribe() }),
      ...(this.handlers.handOver && { handOver: (successor: Promise<void>) => void this.handOver(successor) }),
      status: (): EndpointStatus => ({
        // Without acks, the buffer is the whole backlog.
        ...(!this.handlers.ack && { pending: this.buffer.length }),
        ...this.reporter!.status(this.failure),
      }),
      close: once(async () => {
        closed = true;
        this.ackWindow?.close();
        this.changed.notify();
        if (this.redelivers) this.buffer.requeue(this.unsettledEntries());
        this.unsettled.clear();
        // The callers of a listener must not wait for the end of an outage.
        const hasWaitingCallers = this.capabilities.listener && this.handlers.nack;
        if (context.closing()?.reason !== "reconnect" || hasWaitingCallers) return this[Symbol.asyncDispose]();
        context.session.set(SESSION_KEY, this);
        if (this.failure) await this.disconnect();
      }),
    };
  }

  private get isHandedOver(): boolean {
    return this.handover === "done";
  }

  private get redelivers(): boolean {
    return (this.capabilities.redelivery ?? "none") !== "none";
  }

  private async receive(max: number, signal: AbortSignal, isClosed: () => boolean): Promise<Delivery> {
    const { clock, drain } = this.context;
    const startedAt = clock.monotonic();
    const interrupted = (): boolean => signal.aborted || isClosed() || this.failure !== undefined;
    const isWaiting = (): boolean => this.buffer.length === 0 && !interrupted();
    if (isWaiting()) this.ackWindow?.onIdle();
    if (this.backlog?.isReceived) void this.unsubscribe();
    while (isWaiting()) {
      if (this.isHandedOver) throw endOfInput();
      if (this.backlog?.isReceived || this.isUnsubscribed) {
        await this.endAtBacklog(signal);
        continue;
      }
      const commitsBefore = this.finishedCommits;
      if (!(await this.fill(max, signal)) || !isWaiting() || this.isHandedOver) continue;
      if (drain && this.capabilities.bounded) {
        const drained = await this.checkDrained(signal);
        // Ask again if a commit ended meanwhile, because it may have made more messages available.
        if (!isWaiting() || this.finishedCommits !== commitsBefore) continue;
        this.endIfDrained(drained, clock.monotonic() - startedAt);
      }
      await this.idle(signal);
    }
    return isClosed() ? EMPTY_DELIVERY : this.takeBuffered(max);
  }

  /** Reports the end of input if the server is drained, or unsettled messages seem to block the prefetch window. */
  private endIfDrained(isDrained: boolean, idleMs: number): void {
    this.endIsTentative = this.unsettled.size + this.commitsInFlight > 0;
    if (isDrained) throw endOfInput();
    // The end of input makes the route settle its messages, which frees the prefetch window.
    if (this.endIsTentative && idleMs >= WINDOW_IDLE_MS) throw endOfInput();
  }

  private takeBuffered(max: number): Delivery {
    // Ack handles are invalid after a failure, and the server redelivers those messages.
    if (this.failure && (this.handlers.ack || this.buffer.length === 0)) throw this.failure;
    return this.buffer.length === 0 ? EMPTY_DELIVERY : this.deliver(max);
  }

  private async handOver(successor: Promise<void>): Promise<void> {
    this.handover = "started";
    const isSettled = (): boolean => this.stopped || this.buffer.length + this.unsettled.size === 0;
    try {
      await this.handlers.handOver!(
        successor,
        () => this.connection.release(),
        () => this.changed.until(isSettled),
      );
    } catch (error) {
      this.fail(error);
    }
    this.handover = "done";
    this.changed.notify();
  }

  private unsubscribe(): Promise<void> {
    return (this.unsubscribing ??= (async () => {
      try {
        await this.quiesce();
        await this.handlers.stopReceiving?.();
        this.isUnsubscribed = true;
      } catch (error) {
        this.fail(error);
      }
      this.changed.notify();
    })());
  }

  /** Reports the end of input, unless more messages arrive while the source unsubscribes. */
  private async endAtBacklog(signal: AbortSignal): Promise<void> {
    void this.unsubscribe();
    await this.changed.until(() => this.isUnsubscribed || this.buffer.length > 0 || this.stopped, signal);
    if (this.isUnsubscribed && this.buffer.length === 0 && !this.stopped) throw endOfInput();
  }

  /** A message that was returned to the server is part of the backlog again, so the source must read on. */
  private reopenBacklog(): void {
    if (this.unsubscribing && this.handlers.stopReceiving) {
      const reason = "messages were returned to it after the drain had unsubscribed";
      this.fail(errors.CONNECTION_LOST({ target: this.connection.target, reason }));
      return;
    }
    this.backlog = undefined;
    this.unsubscribing = undefined;
    this.isUnsubscribed = false;
  }

  private async checkDrained(signal: AbortSignal): Promise<boolean> {
    let drained: boolean | undefined;
    void (async () => (await this.handlers.isDrained?.()) ?? true)().then(
      (result) => {
        drained = result;
        this.changed.notify();
      },
      (error: unknown) => this.fail(error),
    );
    await this.changed.until(() => drained !== undefined || this.buffer.length > 0 || this.stopped, signal);
    return drained ?? false;
  }

  private deliver(max: number): Delivery {
    const entries = this.buffer.take(max);
    const delivery: OpenDelivery<Item> = { entries, settled: undefined };
    this.unsettled.add(delivery);
    this.ackWindow?.onDelivery(entries.length);
    this.taken();
    const { handlers } = this;
    const batch = copyToSlab(entries.map(({ message }) => message));
    // V8 allocates a function literal that is assigned to a property in the old generation, where it would keep the
    // batch alive until the next full garbage collection.
    const locate = (index: number) => handlers.locate!(entries[index]!.item);
    if (handlers.locate) batch.locate = locate;
    batch.sourceTimeMs = handlers.timeOf?.(entries[0]!.item);
    if (handlers.positionOf) {
      const positions = entries.map(({ item }) => handlers.positionOf!(item));
      const positionAt = (index: number) => positions[index];
      batch.positions = positionAt;
    }
    return {
      batch,
      commit: (dispositions) => this.commit(delivery, dispositions),
      commitPart: (dispositions) => this.commitPart(delivery, dispositions),
    };
  }

  private unsettledEntries(): Entry<Item>[] {
    return [...this.unsettled].flatMap(({ entries, settled }) => without(entries, settled));
  }

  private assertOpen(delivery: OpenDelivery<Item>): void {
    if (!this.unsettled.has(delivery)) throw errors.CLOSED({ target: this.connection.target });
    if (this.failure && this.handlers.ack) throw this.failure;
  }

  private async commit(delivery: OpenDelivery<Item>, dispositions?: readonly Disposition[]): Promise<void> {
    // Wait for a renewal, because it may replace the handles that the ack needs.
    while (this.renewal) await this.renewal;
    this.assertOpen(delivery);

    const { entries, settled } = delivery;
    this.unsettled.delete(delivery);
    await this.settle(without(entries, settled), dispositions && without(unsent(delivery, dispositions), settled));
  }

  private async commitPart(delivery: OpenDelivery<Item>, given: readonly (Disposition | undefined)[]): Promise<void> {
    const isOrdered = this.capabilities.orderedCommit ?? true;
    if (isOrdered && this.handlers.reply) await this.replyAhead(delivery, given);
    while (this.renewal) await this.renewal;
    this.assertOpen(delivery);

    // An ordered ack may be cumulative, so only the finished start of the oldest delivery is safe.
    const [oldest] = this.unsettled;
    if (isOrdered && (delivery !== oldest || this.commitsInFlight > 0)) return;

    const dispositions = unsent(delivery, given);
    const settled = (delivery.settled ??= new Set());
    const finished: Entry<Item>[] = [];
    const results: Disposition[] = [];
    for (const [index, entry] of delivery.entries.entries()) {
      const disposition = dispositions[index];
      if (!disposition && isOrdered) break;
      if (!disposition || settled.has(index)) continue;
      settled.add(index);
      finished.push(entry);
      results.push(disposition);
    }
    if (finished.length > 0) await this.settle(finished, results);
  }

  /** An ordered ack waits for the slow requests before it, but its reply need not. */
  private async replyAhead(delivery: OpenDelivery<Item>, given: readonly (Disposition | undefined)[]): Promise<void> {
    this.assertOpen(delivery);
    const dispositions = unsent(delivery, given);
    if (!dispositions.some((disposition) => disposition?.type === "reply")) return;

    const send = async ({ item }: Entry<Item>, index: number): Promise<void> => {
      const disposition = dispositions[index];
      if (disposition?.type !== "reply") return;
      await this.handlers.reply?.(item, disposition.message);
      (delivery.replied ??= new Set()).add(index);
    };
    try {
      await Promise.all(delivery.entries.map(send));
    } catch (error) {
      this.fail(error);
      throw this.connection.classify(error);
    }
  }

  /** Passes entries that have just left `unsettled` to their handlers. */
  private async settle(
    entries: readonly Entry<Item>[],
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const { handlers } = this;
    this.ackWindow?.onCommit(entries.length);
    const { acked, rejected, nacked, kept, replies } = this.classify(entries, dispositions);
    if (kept.length > 0 && this.redelivers) {
      this.buffer.requeue(kept);
      this.changed.notify();
    }

    this.commitsInFlight += 1;
    try {
      await this.acknowledge(async () => {
        if (replies.length > 0) await Promise.all(replies.map(async (reply) => await handlers.reply?.(...reply)));
        if (rejected.length > 0) await handlers.reject?.(rejected);
        if (acked.length > 0) await handlers.ack?.(acked);
        if (nacked.length > 0) await handlers.nack?.(nacked);
      });
    } catch (error) {
      this.fail(error);
      // Let `close` requeue them.
      if (handlers.ack) this.buffer.requeue(entries.filter((entry) => !kept.includes(entry)));
      throw this.connection.classify(error);
    } finally {
      this.commitsInFlight -= 1;
      this.finishedCommits += 1;
    }

    const returned = entries.length - acked.length - rejected.length - kept.length;
    if (returned > 0) this.reopenBacklog();
    if (this.endIsTentative) this.context.accounting.source.rereads += 1;
    // A commit can make more items available to a poll.
    this.changed.notify();
  }

  /** Sorts entries by the handler that settles them. `kept` ones stay in memory, and those that `release` takes are omitted. */
  private classify(entries: readonly Entry<Item>[], dispositions: readonly Disposition[] | undefined) {
    const { handlers } = this;
    const acked: Item[] = [];
    const rejected: Item[] = [];
    const nacked: Item[] = [];
    const kept: Entry<Item>[] = [];
    const replies: [Item, Message][] = [];

    for (const [index, entry] of entries.entries()) {
      const disposition = dispositions?.[index];
      if (disposition?.type === "nack") {
        const isReturned = this.capabilities.listener || returnsToBroker(disposition.error, this.context);
        if (isReturned && handlers.release?.(entry.item, disposition.error)) continue;
        if (isReturned && handlers.nack) nacked.push(entry.item);
        else kept.push(entry);
      } else if (disposition?.type === "reject" && handlers.reject) {
        rejected.push(entry.item);
      } else {
        // A dead-letter exchange keeps a dropped request, although its sender gets an error reply.
        const isDropped = disposition?.type === "reply" && disposition.failure?.type === "reject";
        (isDropped && handlers.reject ? rejected : acked).push(entry.item);
        if (disposition?.type === "reply") replies.push([entry.item, disposition.message]);
      }
    }
    return { acked, rejected, nacked, kept, replies };
  }

  private scheduleRenewal(): void {
    const { lease } = this.handlers;
    if (!lease || this.stopped) return;
    this.cancelRenewal = this.context.clock.timer(lease.renewEveryMs, () => {
      const items = [...this.unsettledEntries(), ...this.buffer.peek()].map(({ item }) => item);
      this.renewal = (async () => {
        if (items.length === 0 || (await lease.renew(items)) !== false || this.stopped) return;
        this.fail(leaseLost(this.connection.target));
        this.context.acks.ownership?.lose();
      })()
        .catch((error: unknown) => {
          const message = `failed to renew the lease of ${items.length} messages from ${this.connection.target}`;
          this.context.log.warn(`${message}; they may be delivered twice`, { error });
          // They could return after newer messages.
          if (this.context.keepsOrder) this.fail(error);
        })
        .finally(() => {
          this.renewal = undefined;
          this.scheduleRenewal();
        });
    });
  }
}

export function leaseLost(target: string): MqbError {
  const reason = "the lease of unacknowledged messages has expired, so another reader may have them";
  return errors.UNAVAILABLE({ target, reason });
}

/** Replaces the replies that were already sent by plain acks. */
function unsent<Given extends Disposition | undefined>(
  { replied }: OpenDelivery<unknown>,
  dispositions: readonly Given[],
): readonly (Given | Disposition)[] {
  return replied ? dispositions.map((disposition, index) => (replied.has(index) ? ACK : disposition)) : dispositions;
}

function without<T>(values: readonly T[], indexes: ReadonlySet<number> | undefined): readonly T[] {
  return indexes ? values.filter((_, index) => !indexes.has(index)) : values;
}

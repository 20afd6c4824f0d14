import { type ConnectorContext, errors, type Message, Notifier, orAborted, type Poller, sessionKey } from "@mqb/sdk";
import type { ConsumerInfo, Msg, StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import { DEFAULTS, type NatsConfig } from "../config.ts";
import { deliveryInfo, HeaderCodec, type ReadOptions, toStreamMessage } from "../convert.ts";
import { natsErrors, permissionDenied } from "../errors.ts";
import { rawOf } from "../raw-headers.ts";
import { publishToAll } from "../raw-publish.ts";
import { type Streams, unlessDenied } from "../streams.ts";
import { fromStored, type StreamMessage } from "./browser.ts";
import { EphemeralPosition, hasMultipleSubjects, openDurable } from "./consumers.ts";
import { Gaps } from "./gaps.ts";
import { ConsumerPartition } from "./partition.ts";
import { ConsumerPending, RecentAcks } from "./pending.ts";
import { Puller } from "./pull.ts";
import { Replier } from "./replier.ts";
import type { Stored } from "./stored.ts";
import { findTrialMessage } from "./trial.ts";

const STATE_KEY = sessionKey<SourceState>("nats source");
const DRAIN_POLL_MS = 50;
/** A live route does not delay a batch for fewer pending messages, which other readers may receive. */
const MIN_LIVE_BACKLOG = 32;
const ACK_TIMEOUT_MS = 30_000;
/** A middleware can hold the trial message until others arrive. */
const TRIAL_TIMEOUT_MS = 30_000;
const MAX_TRACKED_FAILURES = 100_000;
const MAX_LOGGED_SEQUENCES = 100;

type Context = ConnectorContext<NatsConfig, NatsClient>;

interface Received extends StreamMessage {
  deliveries: number;
  /** That of the latest delivery. A trial message has none until the consumer delivers it. */
  ackSubject: string | undefined;
  /** The monotonic time of the latest delivery. */
  receivedAt: number;
}

/** State that survives reconnects. */
class SourceState {
  readonly position = new EphemeralPosition();
  /** Failures by storage time and sequence. The server's delivery count would include outages and restarts. */
  readonly failures = new Map<string, number>();
  /** Messages that a closed connection could not return to the server, and when it closed. */
  orphans: readonly Received[] = [];
  orphanedAt = 0;
  gaps: Gaps | undefined;
}

/**
 * Opens a pull consumer whose messages are acknowledged individually.
 * @param end The last sequence of a drain that ends at the backlog.
 * @param snapshot The state of the stream when `end` was determined.
 */
export async function openConsumer(
  context: Context,
  streams: Streams,
  end: number | undefined,
  snapshot?: StreamInfo,
): Promise<Poller<Received>> {
  const { config, session } = context;
  const isFirstOpen = !session.has(STATE_KEY);
  const state = session.ensure(STATE_KEY, () => new SourceState());
  const durable = config.subscriber_mode ? undefined : await openDurable(streams, context);
  const consumer = durable?.consumer ?? (await state.position.open(streams, context, snapshot));
  state.gaps = durable && (await Gaps.watch(context, streams, durable, state.gaps?.reached ?? 0));
  const partition = config.subscriber_mode ? undefined : await ConsumerPartition.open(streams, consumer, context);
  const trial = isFirstOpen ? await findTrialMessage(context, streams, consumer) : undefined;

  const poller = new StreamPoller(context, streams, consumer, state, partition, end);
  if (trial) poller.startTrial(trial);
  return poller;
}

/**
 * Reads a JetStream consumer. A message is in `unsettled` from its arrival, including while it is prefetched, until its ack is
 * confirmed or it is returned to the server; the lease keeps the server from redelivering it meanwhile. On close, the unsettled
 * messages become the orphans of `SourceState`, and are nacked if the connection is still open.
 *
 * During a trial (see `findTrialMessage`), nothing is pulled until the route has settled that one message.
 *
 * A drain that ends at the backlog requests only as many messages as were pending, so that newer ones are not delivered and
 * returned. After the sequence `end` it requests only redeliveries, until the ack floor has passed it.
 */
class StreamPoller implements Poller<Received> {
  readonly intervalMs = 0;
  readonly capacity: number;
  readonly lease: Poller<Received>["lease"];
  readonly pendingMessages: ConsumerPending<Received> | undefined;
  readonly positionOf?: NonNullable<Poller<Received>["positionOf"]>;
  private readonly partition: ConsumerPartition | undefined;
  private readonly context: Context;
  private readonly streams: Streams;
  private readonly consumer: ConsumerInfo;
  private readonly state: SourceState;
  private readonly position: EphemeralPosition | undefined;
  private readonly readOptions: ReadOptions;
  private readonly replier: Replier;
  private readonly puller: Puller<Received>;
  private readonly stopListening: () => void;
  /** All received and unsettled messages by stream sequence, including prefetched ones. */
  private readonly unsettled = new Map<number, Received>();
  /** The consumer's backlog according to the latest message. */
  private pending = 0;
  private acksStarted = 0;
  private acksFinished = 0;
  private readonly end: number;
  private reachedEnd = false;
  /** Set if a redelivery of an acknowledged message must be skipped. A cluster can lose acks when its leader changes. */
  private recentAcks: RecentAcks | undefined;
  private trial: { readonly sequence: number; readonly settled: Notifier } | undefined;
  private renewedAt: number;

  constructor(
    context: Context,
    streams: Streams,
    consumer: ConsumerInfo,
    state: SourceState,
    partition: ConsumerPartition | undefined,
    end = Infinity,
  ) {
    const { client, clock, config, target } = context;
    const { ack_wait: ackWaitNanos = 30e9, max_ack_pending: maxAckPending = 0 } = consumer.config;
    const codec = new HeaderCodec(context);
    this.context = context;
    this.streams = streams;
    this.consumer = consumer;
    this.state = state;
    this.partition = partition;
    this.end = end;
    const { positionLink } = context.acks;
    if (positionLink) this.positionOf = (item) => partition?.positionOf(item);
    if (positionLink && !partition) positionLink.steps = undefined;
    this.position = config.subscriber_mode ? state.position : undefined;
    this.capacity = maxAckPending > 0 ? maxAckPending : DEFAULTS.prefetchCount;
    this.readOptions = {
      codec,
      sourceMetadata: config.source_metadata === true || context.positions,
      multipleSubjects: hasMultipleSubjects(consumer.config),
    };
    this.replier = new Replier(context, codec);
    this.puller = new Puller(context, consumer, (msg, receivedAt) => this.accept(msg, receivedAt));
    if (end !== Infinity) {
      this.reachedEnd = consumer.delivered.stream_seq >= end;
      this.limitRequests(consumer.num_pending, consumer.delivered.stream_seq);
    }
    this.stopListening = client.onDenied((denial) => {
      const { subject } = denial;
      if (subject !== this.puller.subject && !this.isAckSubject(subject)) return this.replier.denied(denial);
      this.puller.fail(permissionDenied(target, denial));
      return true;
    });
    if (context.keepsOrder) {
      this.recentAcks = new RecentAcks();
      this.pendingMessages = new ConsumerPending(context, consumer, {
        puller: this.puller,
        unsettled: this.unsettled,
        info: () => this.info(),
        isOnTrial: () => this.trial !== undefined,
      });
    }
    this.renewedAt = clock.monotonic();
    this.lease = { renewEveryMs: ackWaitNanos / 1e6 / 3, renew: async () => this.renew(ackWaitNanos / 1e6) };
    this.recoverOrphans(clock.monotonic() - state.orphanedAt < ackWaitNanos / 1e6);
  }

  startTrial(stored: Stored): void {
    const item = { ...fromStored(stored, this.readOptions), ackSubject: undefined, receivedAt: Infinity };
    this.trial = { sequence: item.sequence, settled: new Notifier(this.context.clock) };
    this.recentAcks ??= new RecentAcks();
    this.unsettled.set(item.sequence, item);
    this.puller.add(item, item.message.payload.length);
  }

  async poll(max: number, signal: AbortSignal): Promise<Received[]> {
    if (this.trial) {
      if (this.puller.length > 0) return this.puller.takeAll();
      const { sequence, settled } = this.trial;
      await settled.until(() => !this.unsettled.has(sequence), signal, TRIAL_TIMEOUT_MS);
      if (signal.aborted) return [];
      this.trial = undefined;
    }

    const { drain } = this.context;
    const minBacklog = drain ? 1 : MIN_LIVE_BACKLOG;
    const expectsMore = (): boolean => this.pending >= minBacklog && this.unsettled.size < this.capacity;
    const items = await this.puller.next(max, signal, expectsMore, drain ? DRAIN_POLL_MS : undefined);
    await this.state.gaps?.verify();
    if (!this.reachedEnd || !this.context.config.subscriber_mode) return items;
    // No other reader needs the newer messages of an ephemeral consumer.
    return items.filter(({ sequence }) => sequence <= this.end);
  }

  /** The server does not report an expired `ack_wait`, so this infers it from a late renewal, as after a suspended process. */
  private renew(ackWaitMs: number): boolean {
    const { client, clock, config } = this.context;
    const expiredBefore = clock.monotonic() - ackWaitMs;
    const isLate = this.renewedAt < expiredBefore && !config.subscriber_mode;
    let isIntact = true;

    for (const item of this.unsettled.values()) {
      if (isLate && item.receivedAt < expiredBefore && !this.isLastDelivery(item)) {
        // A nack at the close would take it from its new reader.
        this.unsettled.delete(item.sequence);
        isIntact = false;
      } else if (!client.closed.aborted) this.respond(item, "+WPI");
    }
    this.renewedAt = clock.monotonic();
    return isIntact;
  }

  locate({ sequence }: Received): string {
    return `sequence ${sequence} of stream ${this.consumer.stream_name}`;
  }

  ack(items: readonly Received[]): Promise<void> {
    return this.settle(items, "");
  }

  /** Like an ack, but the server also publishes a MSG_TERMINATED advisory, from which a dead-letter stream is built. */
  reject(items: readonly Received[]): Promise<void> {
    return this.settle(items, "+TERM");
  }

  private async settle(items: readonly Received[], body: string): Promise<void> {
    for (const item of items) {
      this.unsettled.delete(item.sequence);
      this.recentAcks?.add(item);
    }
    this.pendingMessages?.onAck(items.length);
    this.trial?.settled.notify();
    this.acksStarted++;
    try {
      await this.sendAcks(items, body);
    } catch (error) {
      // The acks may not have arrived.
      for (const item of items) this.unsettled.set(item.sequence, item);
      throw error;
    } finally {
      this.acksFinished++;
    }
    for (const item of items) this.untrack(item);
    this.partition?.onAck();
  }

  /**
   * The server applies acks asynchronously and in order. A drain waits for the response to the last one, because `isDrained`
   * would take an ack that is not applied yet for a message that another reader holds, and request more.
   */
  private async sendAcks(items: readonly Received[], body: string): Promise<void> {
    const { client } = this.context;
    const last = this.end === Infinity ? undefined : items.at(-1);
    const subjects: string[] = [];
    for (const item of items) if (item !== last && item.ackSubject) subjects.push(item.ackSubject);
    publishToAll(client.connection, subjects, body);
    if (!last?.ackSubject) return client.flush();
    const response = client.connection.request(last.ackSubject, body || undefined, { timeout: ACK_TIMEOUT_MS });
    await orAborted(response, client.closed);
  }

  /** Returns a failed message to the server, so that it does not block the others. */
  release(item: Received, error: unknown): boolean {
    const { client } = this.context;
    const isClosing = this.context.closing()?.stoppedReading;
    if (!item.ackSubject || isClosing || client.closed.aborted || client.connection.isClosed()) return false;
    if (this.countFailure(item) >= (this.context.config.max_deliveries ?? Infinity)) this.terminate(item, error);
    else if (this.isLastDelivery(item)) return false;
    else this.respond(item, "-NAK");
    this.unsettled.delete(item.sequence);
    return true;
  }

  reply({ message }: Received, response: Message): Promise<void> {
    return this.replier.reply(message, response);
  }

  /** Messages that other readers hold, or that wait for a delayed redelivery, may still arrive. */
  async isDrained(): Promise<boolean> {
    const finished = this.acksFinished;
    const { num_pending, num_ack_pending, delivered, ack_floor: floor } = await this.info();
    // The server's count may or may not include the acks that were on their way.
    if (this.acksStarted > finished) return false;
    const isOutstanding = num_ack_pending > this.unsettled.size;
    this.reachedEnd ||= delivered.stream_seq >= this.end;
    if (!this.reachedEnd) return num_pending === 0 && !isOutstanding && this.puller.length === 0;
    const mayRedeliver = isOutstanding && floor.stream_seq < this.end;
    this.puller.limit = mayRedeliver ? num_ack_pending - this.unsettled.size : 0;
    return !mayRedeliver && this.puller.length === 0;
  }

  /** The readers of a consumer share its `max_ack_pending`. */
  async isBlocked(unacked: number, idleMs: number): Promise<boolean> {
    return unacked >= this.capacity || (idleMs > 0 && (await this.info()).num_ack_pending >= this.capacity);
  }

  /** Only this reader knows its ephemeral consumer. */
  async backlog(): Promise<number | undefined> {
    return this.consumer.config.durable_name ? undefined : (await this.info()).num_pending + this.puller.length;
  }

  timeOf({ storedAt }: Received): number {
    return Number(storedAt / 1_000_000n);
  }

  details(): Record<string, unknown> {
    return { consumer: this.consumer.name, unacknowledged: this.unsettled.size, ...this.replier.details };
  }

  /** Nacks all unsettled messages, which the server would otherwise redeliver only after `ack_wait`, or deletes the consumer of a peek. */
  async close(): Promise<void> {
    const { state, context } = this;
    this.stopListening();
    this.saveOrphans();
    this.reportLastDeliveries();
    if (context.client.closed.aborted) return;
    this.pendingMessages?.close();
    await this.puller.stop();
    this.saveOrphans();
    if (context.config.peek) {
      state.orphans = [];
      // Without the permission, the consumer expires by itself.
      await unlessDenied(this.streams.manager.consumers.delete(this.consumer.stream_name, this.consumer.name));
    }
    if (state.orphans.length === 0) return;
    // This makes nats-server 2.9 discard the abandoned pull request, which would receive the nacked messages.
    await this.info();
    for (const item of state.orphans) if (!this.isLastDelivery(item)) this.respond(item, "-NAK");
    await context.client.flush();
    state.orphans = state.orphans.filter((item) => this.isLastDelivery(item));
  }

  private accept(msg: Msg, receivedAt: number): Received | undefined {
    const ackSubject = msg.reply!;
    const info = deliveryInfo(ackSubject);
    const { deliveries, sequence, storedAt, pending } = info;
    this.pendingMessages?.onDelivery(info, info.consumerSequence);
    this.state.gaps?.onDelivery(info);

    // Delivering a message a second time would put it after newer ones.
    if (this.recentAcks?.has(info)) {
      this.context.client.connection.publish(ackSubject);
      return undefined;
    }
    const held = this.recentAcks && this.unsettled.get(sequence);
    if (held?.storedAt === storedAt) {
      Object.assign(held, { ackSubject, deliveries, receivedAt });
      return undefined;
    }

    const message = toStreamMessage(rawOf(msg), msg, this.readOptions, info);
    const item = { deliveries, sequence, storedAt, pending, ackSubject, receivedAt, message };
    this.pending = pending;
    this.reachedEnd ||= sequence >= this.end;
    this.limitRequests(this.puller.limit - 1, sequence);
    this.unsettled.set(sequence, item);
    this.position?.received(sequence);
    return item;
  }

  /** The server's count may include messages that are newer than `end`, and the sequences may have gaps. */
  private limitRequests(pending: number, sequence: number): void {
    this.puller.limit = this.reachedEnd ? 0 : Math.max(1, Math.min(pending, this.end - sequence));
  }

  private respond({ ackSubject }: Received, body: string): void {
    if (ackSubject) this.context.client.connection.publish(ackSubject, body || undefined);
  }

  private isAckSubject(subject: string): boolean {
    return subject.startsWith("$JS.ACK.") && subject.includes(`.${this.consumer.stream_name}.${this.consumer.name}.`);
  }

  private info(): Promise<ConsumerInfo> {
    return this.streams.manager.consumers.info(this.consumer.stream_name, this.consumer.name);
  }

  /** Whether the consumer's `max_deliver` prevents the server from delivering the message again. */
  private isLastDelivery({ deliveries }: Received): boolean {
    const { max_deliver: limit = -1 } = this.consumer.config;
    return limit > 0 && deliveries >= limit;
  }

  private countFailure(item: Received): number {
    const { failures } = this.state;
    const count = (failures.get(failureKey(item)) ?? 0) + 1;
    failures.set(failureKey(item), count);
    // An entry is left over if another reader processes the message.
    if (failures.size > MAX_TRACKED_FAILURES) failures.delete(failures.keys().next().value!);
    return count;
  }

  private terminate(item: Received, cause: unknown): void {
    const { config } = this.context;
    const params = { stream: this.consumer.stream_name, sequence: item.sequence, failures: config.max_deliveries! };
    this.respond(item, "+TERM");
    this.untrack(item);
    this.context.reportDropped(item.message.id, natsErrors.TERMINATED(params, { cause }));
  }

  private untrack(item: Received): void {
    this.position?.settled(item.sequence);
    if (this.state.failures.size > 0) this.state.failures.delete(failureKey(item));
  }

  private saveOrphans(): void {
    this.state.orphans = [...this.unsettled.values()];
    this.state.orphanedAt = this.context.clock.monotonic();
  }

  /** @param isRecent Whether `ack_wait` is still running; afterwards another reader may hold the messages. */
  private recoverOrphans(isRecent: boolean): void {
    for (const item of this.state.orphans) {
      if (this.isLastDelivery(item)) {
        this.unsettled.set(item.sequence, item);
        this.puller.add(item, item.message.payload.length);
      } else if (isRecent) this.respond(item, "-NAK");
    }
    this.state.orphans = [];
  }

  /** The server never sends these messages again, so only a route that reconnects can still deliver them. */
  private reportLastDeliveries(): void {
    const { context } = this;
    const sequences = this.state.orphans.filter((item) => this.isLastDelivery(item)).map(({ sequence }) => sequence);
    if (sequences.length === 0) return;

    const reason = `${sequences.length} unacknowledged messages of the stream ${this.consumer.stream_name} have reached the consumer's max_deliver`;
    const hint = `republish the sequences ${sequences.slice(0, MAX_LOGGED_SEQUENCES).join(", ")}`;
    if (context.closing()?.reason === "reconnect") {
      context.log.error(`${reason}; unless the route reconnects, ${hint}`);
      return;
    }
    const error = errors.MESSAGES_LOST({ target: context.target, reason: `${reason}; ${hint}` });
    context.reportDropped(String(sequences[0]), error, sequences.length);
  }
}

function failureKey({ storedAt, sequence }: Received): string {
  return `${storedAt} ${sequence}`;
}

import { type ConnectorContext, freshId, type Inbox, sessionKey } from "@mqb/sdk";
import type { Channel, ConsumeMessage } from "amqplib";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { PrefetchAdvisor } from "./prefetch-advisor.ts";
import { returnCount } from "./redelivery.ts";
import { QUEUE_TYPE } from "./topology.ts";

/** One return is normal after a restart. More suggest that the route fails at this message in every run. */
const SUSPECT_RETURNS = 2;
/** The longest time for which messages are taken one by one, because a middleware may wait for several. */
const PROBE_MS = 30_000;
/** The same for a first message that is not suspect. Only a standby that starts at the same moment could overtake it. */
const LINGER_MS = 1000;
const REDUCED_PREFETCH = sessionKey<number>("reduced prefetch");

/**
 * The consumer of one channel, and the number of unacked messages that it may have. The broker fixes that limit when a
 * consumer starts, so a successor takes over to change it. The deliveries of a canceled consumer can still be acked.
 *
 * States: probing → open → stopped. While probing, the limit is 1. A quorum queue counts a delivery for every prefetched
 * message when the channel closes, so a restart loop at one message would otherwise discard its neighbors too.
 */
export class PrefetchWindow {
  /** Resolves when no consumer is being replaced. An earlier ack would let two consumers receive, in any order. */
  replaced: Promise<void> = Promise.resolve();
  /** The last delivery tag before the active consumer took over. */
  lastReplacedTag = 0;
  private readonly channel: Channel;
  private readonly queue: string;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly inbox: Inbox<ConsumeMessage | null>;
  private readonly baseTag: string;
  private state: "probing" | "open" | "stopped" = "open";
  private activeTag: string;
  /** The probing consumer, while it must outlive its replacement. See `endProbe`. */
  private lingeringTag: string | undefined;
  /** The probing consumer has a message that is not about to be settled. */
  private holdsProbe = false;
  private successors = 0;
  private lastTag = 0;
  /** The deliveries to the active consumer. */
  private received = 0;
  private cancelProbeTimer: (() => void) | undefined;
  /** Measures the route's pace while the limit is reduced. */
  private pace: { acks: number; readonly since: number } | undefined;

  /** The limit, unless it is reduced. */
  private size: number;
  /** Unset if the size is fixed. */
  private advisor: PrefetchAdvisor | undefined;

  /** @param inbox Gets `null` if the broker cancels the consumer. */
  constructor(
    channel: Channel,
    queue: string,
    context: ConnectorContext<Config, Client>,
    inbox: Inbox<ConsumeMessage | null>,
  ) {
    this.channel = channel;
    this.queue = queue;
    this.context = context;
    this.inbox = inbox;
    this.baseTag = context.config.subscribe_mode ? `mq-bridge_sub_${freshId()}` : "mq-bridge_amqp_consumer";
    this.activeTag = this.baseTag;
    const { prefetch_count: least, max_prefetch_count: most } = context.config;
    this.size = least;
    if (most > least) this.advisor = new PrefetchAdvisor(least, most, context.clock);
    channel.on("close", () => this.stop());
  }

  /** The limit after probing. */
  get limit(): number {
    return this.context.session.get(REDUCED_PREFETCH) ?? this.size;
  }

  get isStopped(): boolean {
    return this.state === "stopped";
  }

  async start(hasBacklog: boolean): Promise<void> {
    const { session, clock } = this.context;
    const probes = hasBacklog && this.limit > 1 && session.get(QUEUE_TYPE) !== "classic";
    if (!probes) return await this.consume(this.limit);

    this.state = "probing";
    this.cancelProbeTimer = clock.timer(PROBE_MS, () => this.endProbe());
    await this.consume(1);

    // A delivery that is in transit during the first query arrives before the response to the second. A standby of a single
    // active consumer gets none, and would give up its turn if it were replaced later.
    await this.channel.checkQueue(this.queue);
    await this.channel.checkQueue(this.queue);
    if (this.received === 0) this.endProbe();
    await this.replaced;
  }

  /**
   * Canceling a single active consumer activates a standby, which would overtake the message in progress. So if the route keeps
   * an order and the queue may have a standby, the probing one is canceled only when that message is settled.
   */
  endProbe(): void {
    if (this.state !== "probing") return;
    this.state = "open";
    this.cancelProbeTimer?.();
    this.replace();
  }

  /** Cancels a lingering consumer. Resolves when finished messages may be acked or rejected. */
  releaseProbe(): Promise<void> {
    if (this.holdsProbe) {
      this.holdsProbe = false;
      this.replaced = this.replaced.then(() => this.cancelLingering()).catch(this.inbox.fail);
    }
    return this.replaced;
  }

  /** Lets a sink defer any number of acks, while no more than `limit` messages wait in the buffer. */
  extend(): void {
    void this.releaseProbe();
    if (this.state === "probing") this.endProbe();
    else if (this.received >= this.limit) this.replace();
  }

  /** Halves the limit of the next channel, because the route did not finish this many messages within the consumer timeout. */
  reduce(): void {
    const { session, config } = this.context;
    session.set(REDUCED_PREFETCH, Math.ceil(Math.min(this.limit, config.prefetch_count) / 2));
  }

  /** Restores a reduced limit once the route acks a full window in half of the consumer timeout, as it does after an outage. */
  onAck(count: number, ackTimeoutMs: number): void {
    const { session, config, clock } = this.context;
    if (this.state !== "open" || !session.has(REDUCED_PREFETCH)) return;

    const now = clock.monotonic();
    if (this.pace && now - this.pace.since < ackTimeoutMs / 2) this.pace.acks += count;
    else this.pace = { acks: 0, since: now };
    if (this.pace.acks < config.prefetch_count) return;

    session.delete(REDUCED_PREFETCH);
    // Replacing a single active consumer would activate a standby while this one still has messages.
    if (!this.context.keepsOrder) this.replace();
  }

  /**
   * Adapts the limit to the route's pace and the size of the messages. Call it before `finished` are acked. It replaces only
   * a consumer whose window is full, because that one gets no message that could overtake those of its successor.
   * @param unacked The delivery tags of the channel, in ascending order.
   */
  fit(finished: readonly ConsumeMessage[], unacked: ReadonlySet<number>): void {
    const size = this.advisor?.onAck(finished) ?? this.size;
    const isDue = (): boolean => {
      if (size < 2 * this.size && size > this.size / 2) return false;
      const [oldest = 0] = unacked;
      const isFull = unacked.size >= this.size && oldest > this.lastReplacedTag;
      return isFull && this.state === "open" && !this.holdsProbe && !this.context.session.has(REDUCED_PREFETCH);
    };
    if (isDue()) this.replaced = this.replaced.then(() => this.resize(size, isDue)).catch(this.inbox.fail);
  }

  /** Resolves when no further message arrives. */
  async cancel(): Promise<void> {
    if (this.isStopped) return;
    this.stop();
    await this.replaced;
    await this.channel.cancel(this.activeTag);
    await this.cancelLingering();
  }

  stop(): void {
    this.state = "stopped";
    this.cancelProbeTimer?.();
  }

  private replace(): void {
    this.received = 0;
    const startSuccessor = async (): Promise<void> => {
      if (this.isStopped) return;
      const previous = await this.addSuccessor(this.limit);
      if (previous === this.baseTag && (await this.couldBeOvertaken())) this.lingeringTag = previous;
      else await this.channel.cancel(previous);
      this.lastReplacedTag = this.lastTag;
    };
    this.replaced = this.replaced.then(startSuccessor).catch(this.inbox.fail);
  }

  /** Returns the tag of the previous consumer. It is canceled later, because an auto-delete queue ends with its last one. */
  private async addSuccessor(limit: number): Promise<string> {
    const previous = this.activeTag;
    this.activeTag = `${this.baseTag}_${++this.successors}`;
    await this.consume(limit);
    return previous;
  }

  /** The size stays as it is on a shared queue, where a larger one would starve the others, and a standby could take over. */
  private async resize(size: number, isDue: () => boolean): Promise<void> {
    if (!isDue()) return;
    if (!(await this.hasConsumers(1))) this.advisor = undefined;
    if (!this.advisor || !isDue()) return;

    this.received = 0;
    const previous = await this.addSuccessor(size);
    if (await this.hasConsumers(2)) {
      this.size = size;
      await this.channel.cancel(previous);
    } else {
      await this.channel.cancel(this.activeTag);
      this.activeTag = previous;
      this.received += this.size;
      this.advisor = undefined;
    }
    this.lastReplacedTag = this.lastTag;
  }

  private onProbe(delivery: ConsumeMessage): void {
    this.holdsProbe = true;
    if (returnCount(delivery) >= SUSPECT_RETURNS) return;

    this.endProbe();
    this.cancelProbeTimer = this.context.clock.timer(LINGER_MS, () => void this.releaseProbe());
  }

  private async couldBeOvertaken(): Promise<boolean> {
    if (!this.context.keepsOrder || !this.holdsProbe) return false;
    return !(await this.hasConsumers(2));
  }

  /** A classic queue counts its standbys. A quorum queue counts none, not even a successor, so there may be others. */
  private async hasConsumers(count: number): Promise<boolean> {
    return (await this.channel.checkQueue(this.queue)).consumerCount === count;
  }

  private async cancelLingering(): Promise<void> {
    const tag = this.lingeringTag;
    this.lingeringTag = undefined;
    if (tag) await this.channel.cancel(tag);
  }

  private async consume(limit: number): Promise<void> {
    const onDelivery = (delivery: ConsumeMessage | null): void => {
      this.received += 1;
      if (delivery) this.lastTag = delivery.fields.deliveryTag;
      if (delivery && this.state === "probing") this.onProbe(delivery);
      this.inbox.push(delivery);
    };
    await this.channel.prefetch(limit);
    await this.channel.consume(this.queue, onDelivery, { consumerTag: this.activeTag });
  }
}

import { randomInt } from "node:crypto";
import { type ConnectorContext, errors, sleep } from "@mqb/sdk";
import type { IPublishPacket } from "mqtt";
import type { Client } from "./client.ts";
import { type Config, maxInflight, qosOf, topicOf } from "./config.ts";

/** Some brokers send retained messages in the background, so a backlog is complete only after this long without one. */
const QUIET_MS = 400;
const CHECK_INTERVAL_MS = 100;
const DEFAULT_IDLE_MS = 1000;
/** Mosquitto's default `max_queued_messages`. */
const USUAL_QUEUE_LIMIT = 1000;
const OVERFLOW_HINT =
  "raise the broker's limit (max_queued_messages in Mosquitto), or copy narrower topic filters one by one";
const MAX_SUBSCRIPTION_ID = 268_435_455;

/**
 * Decides when a drain ends. MQTT does not report a backlog, so it is inferred: it is complete once a newer message has
 * arrived, or once the broker has left room in its window of unacknowledged messages, which it does only if its queue is empty.
 * Each check waits for a ping response, which follows everything that the broker has sent, however slow the link is.
 *
 * `peak` never exceeds the broker's window. `isComplete` is final.
 */
export class Drain {
  isComplete = false;
  private readonly context: ConnectorContext<Config, Client>;
  /** Marks the messages that the broker matched after the start. */
  private readonly subscriptionId: number | undefined;
  private readonly retainedTopics = new Set<string>();
  /** Counts of messages with QoS 1 or 2. */
  private received = 0;
  private acked = 0;
  private retained = 0;
  private peak = 1;
  private hasNewer = false;
  private lastBacklogAt: number;
  private lastActivityAt: number;
  /** Cleared by the first message that the route receives. */
  waitsUntil: number | undefined;

  constructor(context: ConnectorContext<Config, Client>) {
    const { client, clock } = context;
    this.context = context;
    this.waitsUntil = context.drain?.waitsUntil;
    this.subscriptionId = client.hasSubscriptionIds ? randomInt(1, MAX_SUBSCRIPTION_ID) : undefined;
    this.lastActivityAt = this.lastBacklogAt = clock.monotonic();
    client.mqtt.on("packetsend", ({ cmd }) => {
      if (cmd !== "puback" && cmd !== "pubcomp") return;
      this.acked++;
      this.lastActivityAt = clock.monotonic();
    });
  }

  onMessage(packet: IPublishPacket): void {
    const { clock, config } = this.context;
    this.lastActivityAt = clock.monotonic();
    if (packet.qos > 0) this.received++;
    // A resumed session can have more messages in flight than the current receive maximum.
    this.peak = Math.max(this.peak, Math.min(this.received - this.acked, maxInflight(config)));
    const age = this.ageOf(packet);
    if (age === "backlog" && packet.retain && packet.qos > 0) this.retained++;
    if (age === "backlog") this.lastBacklogAt = this.lastActivityAt;
    // A message with QoS 0 may overtake queued ones.
    else if (age === "newer" && packet.qos > 0) this.hasNewer = true;
  }

  /**
   * Watches for the end of the backlog, after the subscription was confirmed. Resolves at that end or on disconnect.
   * @throws A `config` error if the broker discarded a part of it.
   */
  async watch(signal: AbortSignal): Promise<void> {
    const { client, clock, config, target } = this.context;
    if (this.subscriptionId) client.mark(topicOf(config, this.context), qosOf(config), this.subscriptionId);
    this.lastBacklogAt = clock.monotonic();
    let isComplete = false;
    while (!isComplete && (await sleep(clock, CHECK_INTERVAL_MS, signal))) {
      const { acked } = this;
      const sentAt = clock.monotonic();
      if (!(await client.roundTrip())) return;
      if (client.hasDiscardedPackets && !client.sessionPresent) {
        const reason = "the copy is incomplete, because the broker discarded the messages that overflowed its queue";
        throw errors.INVALID_CONFIG({ target, reason }, { hint: OVERFLOW_HINT });
      }
      const hasRoom = this.received - acked < this.peak;
      isComplete = (this.hasNewer || hasRoom) && sentAt - this.lastBacklogAt >= QUIET_MS;
    }
    // Messages that wait for room in the window are discarded without any sign.
    const beyondLimit = this.retained - USUAL_QUEUE_LIMIT;
    if (beyondLimit > 0 && beyondLimit <= 2 * this.peak && maxInflight(config) < USUAL_QUEUE_LIMIT) {
      const reason = `the copy is probably incomplete, because ${this.retained} retained messages is a usual queue limit`;
      const hint = `read the retained messages with clean_session=true and qos=0, or ${OVERFLOW_HINT}`;
      throw errors.INVALID_CONFIG({ target, reason }, { hint });
    }
    this.isComplete = isComplete;
  }

  /** For a drain that ends when its input is empty: nothing was received or acked for the idle time. */
  async isIdle(): Promise<boolean> {
    const { client, clock, drain } = this.context;
    const idleMs = drain?.idleMs ?? DEFAULT_IDLE_MS;
    const { lastActivityAt } = this;
    if (clock.monotonic() < Math.max(lastActivityAt + idleMs, this.waitsUntil ?? 0)) return false;
    return (await client.roundTrip()) && this.lastActivityAt === lastActivityAt;
  }

  private ageOf({ topic, retain, properties }: IPublishPacket): "backlog" | "newer" | "unknown" {
    if (this.subscriptionId)
      return [properties?.subscriptionIdentifier].flat().includes(this.subscriptionId) ? "newer" : "backlog";
    if (retain && !this.retainedTopics.has(topic)) {
      this.retainedTopics.add(topic);
      return "backlog";
    }
    return this.context.client.sessionPresent ? "unknown" : "newer";
  }
}

import {
  ACCEPTED,
  type ConnectorContext,
  errors,
  freshId,
  kindOf,
  type Message,
  pushSource,
  sessionKey,
} from "@mqb/sdk";
import type { ConsumeMessage } from "amqplib";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { Encoder, type Publication, toMessage } from "./convert.ts";
import { isAckTimeout } from "./errors.ts";
import { Publisher } from "./publisher.ts";
import { binaryStrings } from "./raw-headers.ts";
import { declareInput } from "./topology.ts";

const MAX_PREFETCH = 65_535;
/** RabbitMQ's default `consumer_timeout`. A broker reports another value only once it has expired. */
const DEFAULT_ACK_TIMEOUT_MS = 30 * 60_000;
const ACK_TIMEOUT_MS = sessionKey<number>("consumer timeout");

/** Has no `nack` handler: each requeue counts toward a quorum queue's delivery limit, which then drops the message. */
export const source = pushSource<Config, Client, ConsumeMessage>({
  readOnly: "a received message is requeued as redelivered, which counts toward a delivery limit",
  capabilities: ({ subscribe_mode }) => ({
    redelivery: subscribe_mode ? "in-process" : "durable",
    orderedCommit: false,
    originKeys: ["mqb.src.amqp_exchange", "mqb.src.amqp_routing_key"],
    metadataKeys: ["*", "mqb.src.amqp_delivery_tag", "mqb.src.amqp_redelivered", "mqb.src.amqp_delivery_mode"],
    system: { name: "amqp" },
    replies: true,
    bounded: !subscribe_mode,
  }),
  hints: ({ subscribe_mode }) =>
    subscribe_mode
      ? { durableSetting: "subscribe_mode: false", ephemeralSetting: "subscribe_mode: true" }
      : { scaling: "shared" },
  toMessage: (delivery, { config, positions }) => toMessage(delivery, config.source_metadata || positions),

  async subscribe(context, inbox) {
    const { client, config, target, log } = context;
    const queue = await declareInput(context);
    const channel = await client.connection.createChannel();
    /** Delivery tags in ascending order. */
    const unacked = new Set<number>();
    let ackTimeout: Error | undefined;
    channel.on("error", (error) => {
      if (!isAckTimeout(error)) return inbox.fail(error);
      // Consuming again during a sink outage would use up one delivery per timeout. Fail at the next ack instead.
      ackTimeout = error;
      const limit = /Timeout value used: (\d+) ms/.exec(String(error))?.[1];
      if (limit) context.session.set(ACK_TIMEOUT_MS, Number(limit));
      log.warn(`${target} requeued ${unacked.size} messages after its consumer_timeout; they may be delivered twice`);
    });
    // A load acknowledges nothing before its end.
    await channel.prefetch(context.load ? MAX_PREFETCH : config.prefetch_count);
    /** The number of deliveries since the current consumer was started. */
    let received = 0;
    const onDelivery = (delivery: ConsumeMessage | null): void => {
      if (delivery) {
        received += 1;
        unacked.add(delivery.fields.deliveryTag);
        inbox.push(delivery);
      } else {
        inbox.fail(errors.UNAVAILABLE({ target, reason: "the broker canceled the consumer" }));
      }
    };
    const consumerTag = config.subscribe_mode ? `mq-bridge_sub_${freshId()}` : "mq-bridge_amqp_consumer";
    await channel.consume(queue, onDelivery, { consumerTag });
    let activeTag = consumerTag;
    let successors = 0;

    /**
     * The prefetch limit applies per consumer, and the deliveries of a canceled one can still be acked. So a successor lets a
     * sink defer any number of acks, while no more than `prefetch_count` messages wait in the buffer.
     */
    async function replaceConsumer(): Promise<void> {
      const previous = activeTag;
      activeTag = `${consumerTag}_${++successors}`;
      received = 0;
      // In this order, because a subscriber's queue is deleted with its last consumer.
      await channel.consume(queue, onDelivery, { consumerTag: activeTag });
      await channel.cancel(previous);
    }

    async function isEmpty(): Promise<boolean> {
      const { messageCount, consumerCount } = await channel.checkQueue(queue);
      // A quorum queue that does not respond in time is reported with neither messages nor consumers.
      return messageCount === 0 && consumerCount > 0;
    }

    return {
      capacity: config.prefetch_count,
      ackTimeoutMs: context.session.get(ACK_TIMEOUT_MS) ?? DEFAULT_ACK_TIMEOUT_MS,
      isBlocked() {
        if (received >= config.prefetch_count && !ackTimeout) replaceConsumer().catch(inbox.fail);
        return false;
      },
      backlog: async () => (await channel.checkQueue(queue)).messageCount + unacked.size,
      // Deliveries that were in transit during the first query arrive before the response to the second.
      isDrained: async () => (await isEmpty()) && (await isEmpty()),
      reply: replier(context),
      // The broker moves the messages to the queue's dead-letter exchange, or discards them if there is none.
      reject(deliveries) {
        if (ackTimeout) throw ackTimeout;
        for (const delivery of deliveries) {
          unacked.delete(delivery.fields.deliveryTag);
          channel.reject(delivery, false);
        }
      },
      ack(deliveries) {
        if (ackTimeout) throw ackTimeout;
        for (const { fields } of deliveries) unacked.delete(fields.deliveryTag);
        const [oldest = Infinity] = unacked;
        let cumulative: ConsumeMessage | undefined;
        for (const delivery of deliveries) {
          const tag = delivery.fields.deliveryTag;
          if (tag > oldest) channel.ack(delivery);
          else if (tag > (cumulative?.fields.deliveryTag ?? 0)) cumulative = delivery;
        }
        if (cumulative) channel.ack(cumulative, true);
      },
      close(unsettled) {
        warnOfDeliveryLimit(unsettled, context);
        // Closing only the connection could overtake acks that amqplib has not written yet.
        return channel.close();
      },
    };
  },
});

/** A route that fails in every run requeues the same messages, and AMQP cannot query or avoid the limit. */
function warnOfDeliveryLimit(requeued: readonly ConsumeMessage[], { log, target }: ConnectorContext<Config, Client>) {
  const counts = requeued.map(({ properties }) => Number(properties.headers?.["x-delivery-count"] ?? 0));
  const earlier = counts.reduce((a, b) => Math.max(a, b), 0);
  if (earlier === 0) return;
  log.warn(
    `${requeued.length} messages return to ${target} after up to ${earlier + 1} deliveries; a quorum queue discards a message at its delivery limit (20 by default) unless it has a dead-letter exchange`,
  );
}

/** Returns the reply handler. The replies of one commit are published together, on one channel. */
function replier(context: ConnectorContext<Config, Client>) {
  const { client, target, log } = context;
  // A reply may inherit the expiration of its request, which this input has set.
  const encoder = new Encoder({ mandatory: true }, { ...context, config: { preserve_expiration: true } });
  const publisher = new Publisher(client, "", target, (queue) => {
    log.warn(`discarded a reply because its queue ${JSON.stringify(queue)} does not exist`);
    return ACCEPTED;
  });
  let pending: { readonly replies: Publication[]; readonly sent: Promise<void> } | undefined;

  async function publish(replies: readonly Publication[]): Promise<void> {
    await Promise.resolve();
    pending = undefined;
    for (const outcome of await publisher.publish(replies)) {
      if (outcome.type !== "failed") continue;
      if (kindOf(outcome.error, "connection") !== "permanent") throw outcome.error;
      // Redelivering the request would only produce the same reply.
      log.error("discarded a reply that the broker does not accept", { error: outcome.error });
    }
  }

  return ({ properties }: ConsumeMessage, message: Message): Promise<void> | undefined => {
    if (!properties.replyTo) return undefined;
    const correlationId = message.metadata.get("correlation_id") ?? properties.correlationId;
    const reply = message.with({ metadata: { reply_to: undefined, correlation_id: correlationId } });
    const replies = pending?.replies ?? [];
    const publication = encoder.encode(reply, properties.replyTo);
    const binary = new Map([...binaryStrings(properties), ...(publication.binary ?? [])]);
    replies.push({ ...publication, binary });
    pending ??= { replies, sent: publish(replies) };
    return pending.sent;
  };
}

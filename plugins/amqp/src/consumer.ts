import { type ConnectorContext, errors, freshId, pushSource, sessionKey } from "@mqb/sdk";
import type { ConsumeMessage, Message as Delivery } from "amqplib";
import { capabilities } from "./capabilities.ts";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { toMessage } from "./convert.ts";
import { isAckTimeout } from "./errors.ts";
import { replier } from "./reply.ts";
import { declareInput, QUEUE_TYPE } from "./topology.ts";

export const MAX_PREFETCH = 65_535;
/** RabbitMQ's default `consumer_timeout`. A broker reports another value only once it has expired. */
export const DEFAULT_ACK_TIMEOUT_MS = 30 * 60_000;
const ACK_TIMEOUT_MS = sessionKey<number>("consumer timeout");
/** The delivery tags of the open channel. The broker's count of a queue omits these messages. */
export const UNACKED = sessionKey<ReadonlySet<number>>("unacknowledged deliveries");

/** Has no `nack` handler: each requeue counts toward a quorum queue's delivery limit, which then drops the message. */
export const consumer = pushSource<Config, Client, ConsumeMessage>({
  capabilities,
  toMessage: (delivery, { config, positions }) =>
    toMessage(delivery, config.source_metadata || positions, config.keep_routing_key),

  async subscribe(context, inbox) {
    const { client, config, target, log } = context;
    const queue = await declareInput(context);
    const channel = await client.connection.createChannel();
    /** Delivery tags in ascending order. */
    const unacked = new Set<number>();
    context.session.set(UNACKED, unacked);
    channel.on("close", () => {
      if (context.session.get(UNACKED) === unacked) context.session.delete(UNACKED);
    });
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
    let isCanceled = false;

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

    /** Nothing is acked yet, so each message of the backlog is either ready or among those received. */
    async function backlogSize(): Promise<number> {
      let state = await channel.checkQueue(queue);
      while (state.consumerCount === 0 && !context.signal.aborted) state = await channel.checkQueue(queue);
      // As in `isDrained`, a second query lets the deliveries in transit arrive.
      await channel.checkQueue(queue);
      return state.messageCount + received;
    }

    const size = context.endsAtBacklog && !config.subscribe_mode ? await backlogSize() : undefined;
    return {
      backlogEnd: size ? backlogEnd(size, isEmpty, inbox.fail) : size,
      async stopReceiving() {
        isCanceled = true;
        if (!ackTimeout) await channel.cancel(activeTag);
      },
      capacity: config.prefetch_count,
      ackTimeoutMs: context.session.get(ACK_TIMEOUT_MS) ?? DEFAULT_ACK_TIMEOUT_MS,
      isBlocked() {
        if (received >= config.prefetch_count && !ackTimeout && !isCanceled) replaceConsumer().catch(inbox.fail);
        return false;
      },
      // No other connection can query a subscriber's queue. The cancellation deletes it, and a query would then close the channel.
      ...(config.subscribe_mode && {
        backlog: async () => (isCanceled ? 0 : (await channel.checkQueue(queue)).messageCount) + unacked.size,
      }),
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

/**
 * Newer messages with a priority can overtake the backlog, so only those without one count toward its `size`. Otherwise it
 * has been received once the broker has no message left to deliver.
 */
function backlogEnd(size: number, isEmpty: () => Promise<boolean>, fail: (error: unknown) => void) {
  let received = 0;
  let inOrder = 0;
  let wasEmpty = false;
  let isChecking = false;
  return ({ properties }: ConsumeMessage): boolean => {
    received += 1;
    if (!properties.priority) inOrder += 1;
    if (wasEmpty || inOrder >= size) return true;
    if (received >= size && !isChecking) {
      isChecking = true;
      isEmpty().then((result) => {
        wasEmpty = result;
        isChecking = false;
      }, fail);
    }
    return false;
  };
}

/** A route that fails in every run requeues the same messages, and AMQP cannot query or avoid the limit. */
export function warnOfDeliveryLimit(requeued: readonly Delivery[], context: ConnectorContext<Config, Client>): void {
  const { log, target, session } = context;
  const counts = requeued.map(({ properties }) => Number(properties.headers?.["x-delivery-count"] ?? 0));
  const earlier = counts.reduce((a, b) => Math.max(a, b), 0);
  // A first delivery has no count, so only the type of the queue reveals that it has a limit.
  if (requeued.length === 0 || (earlier === 0 && session.get(QUEUE_TYPE) !== "quorum")) return;
  const deliveries = earlier === 0 ? "their first delivery" : `up to ${earlier + 1} deliveries`;
  log.warn(
    `${requeued.length} messages return to ${target} after ${deliveries}; a quorum queue discards a message at its delivery limit (20 by default) unless it has a dead-letter exchange`,
  );
}

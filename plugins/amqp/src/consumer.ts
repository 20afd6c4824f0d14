import { errors, pushSource, sessionKey } from "@mqb/sdk";
import type { ConsumeMessage } from "amqplib";
import { capabilities } from "./capabilities.ts";
import type { Client } from "./client.ts";
import { checkCompetitors, watchCompetitors } from "./competitors.ts";
import type { Config } from "./config.ts";
import { toMessage } from "./convert.ts";
import { isAckTimeout } from "./errors.ts";
import { PrefetchWindow } from "./prefetch.ts";
import { locate, requeueGuard, warnOfDeliveryLimit, warnOfRequeue } from "./redelivery.ts";
import { replier } from "./reply.ts";
import { declareInput, QUEUE_TYPE } from "./topology.ts";

/** RabbitMQ's default `consumer_timeout`. A broker reports another value only once it has expired. */
export const DEFAULT_ACK_TIMEOUT_MS = 30 * 60_000;
const ACK_TIMEOUT_MS = sessionKey<number>("consumer timeout");
/** The delivery tags of the open channel. The broker's count of a queue omits these messages. */
export const UNACKED = sessionKey<ReadonlySet<number>>("unacknowledged deliveries");

export const consumer = pushSource<Config, Client, ConsumeMessage>({
  // Only a stream has a cumulative position, and this reader is never chosen for one.
  capabilities: (config) => ({ ...capabilities(config), orderedCommit: false }),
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

    // Each new consumer of a stream starts at its end, so this reader would skip messages at a reconnect. If the broker does
    // not name the type of the queue, only the first delivery reveals a stream.
    const statedType = config.arguments?.["x-queue-type"];
    let mayBeStream = context.session.get(QUEUE_TYPE) === "unknown" && (statedType ?? "stream") === "stream";

    const window = new PrefetchWindow(channel, queue, context, {
      fail: inbox.fail,
      push(delivery) {
        if (!delivery) return inbox.fail(errors.UNAVAILABLE({ target, reason: "the broker canceled the consumer" }));
        if (mayBeStream && looksLikeStream(delivery)) return inbox.fail(unsupportedStream(target));
        mayBeStream = false;
        unacked.add(delivery.fields.deliveryTag);
        inbox.push(delivery);
      },
    });

    const ackTimeoutMs = context.session.get(ACK_TIMEOUT_MS) ?? DEFAULT_ACK_TIMEOUT_MS;
    let ackTimeout: Error | undefined;
    channel.on("error", (error) => {
      if (!isAckTimeout(error)) return inbox.fail(error);
      // Consuming again during a sink outage would use up one delivery per timeout. Fail at the next ack instead.
      ackTimeout = error;
      const limit = /Timeout value used: (\d+) ms/.exec(String(error))?.[1];
      if (limit) context.session.set(ACK_TIMEOUT_MS, Number(limit));
      window.reduce();
      log.warn(
        `${target} requeued ${unacked.size} messages after its consumer_timeout; they may be delivered twice. The route continues with a prefetch of ${window.limit}`,
      );
    });

    const initial = await channel.checkQueue(queue);
    const mustBeAlone = context.keepsOrder && !config.subscribe_mode && !config.arguments?.["x-single-active-consumer"];
    if (mustBeAlone) checkCompetitors(initial.consumerCount, context);
    await window.start(initial.messageCount > 0 && !config.subscribe_mode);
    const stopWatching = mustBeAlone ? watchCompetitors(countOthers, context) : undefined;
    channel.on("close", () => stopWatching?.());

    async function countOthers(): Promise<number | undefined> {
      const { replaced } = window;
      await replaced;
      // A quorum queue counts a replaced consumer of this channel until its deliveries are settled.
      const [oldest = Infinity] = unacked;
      if (window.isStopped || oldest <= window.lastReplacedTag) return undefined;
      const { consumerCount } = await channel.checkQueue(queue);
      return replaced === window.replaced ? consumerCount - 1 : undefined;
    }

    async function beforeSettling(): Promise<void> {
      window.endProbe();
      await window.releaseProbe();
      if (ackTimeout) throw ackTimeout;
    }

    const mayRequeue = requeueGuard(queue, context);
    function requeue(delivery: ConsumeMessage): boolean {
      // A drain would report success after the broker has discarded the message.
      if (context.drain) return false;

      // The message comes first again, so it would occupy a window of one.
      window.endProbe();
      if (!mayRequeue(delivery)) return false;

      try {
        channel.reject(delivery, true);
      } catch (error) {
        inbox.fail(ackTimeout ?? error);
        return false;
      }
      unacked.delete(delivery.fields.deliveryTag);
      warnOfRequeue(delivery, queue, context);
      return true;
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
      return state.messageCount + unacked.size;
    }

    const size = context.drain?.endsAtBacklog && !config.subscribe_mode ? await backlogSize() : undefined;
    return {
      backlogEnd: size ? backlogEnd(size, isEmpty, inbox.fail) : size,
      stopReceiving: () => window.cancel(),
      capacity: config.prefetch_count,
      ackTimeoutMs,
      locate: (delivery) => locate(delivery, queue),
      isBlocked() {
        window.extend();
        return false;
      },
      // No other connection can query a subscriber's queue. The cancellation deletes it, and a query would then close the channel.
      ...(config.subscribe_mode && {
        backlog: async () => (window.isStopped ? 0 : (await channel.checkQueue(queue)).messageCount) + unacked.size,
      }),
      // Deliveries that were in transit during the first query arrive before the response to the second.
      isDrained: async () => (await isEmpty()) && (await isEmpty()),
      reply: replier(context),
      release: requeue,
      // The broker moves the messages to the queue's dead-letter exchange, or discards them if there is none.
      async reject(deliveries) {
        await beforeSettling();
        for (const delivery of deliveries) {
          unacked.delete(delivery.fields.deliveryTag);
          channel.reject(delivery, false);
        }
      },
      async ack(deliveries) {
        window.onAck(deliveries.length, ackTimeoutMs);
        window.fit(deliveries, unacked);
        await beforeSettling();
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
        window.stop();
        stopWatching?.();
        warnOfDeliveryLimit(unsettled, context);
        // Closing only the connection could overtake acks that amqplib has not written yet.
        return channel.close();
      },
    };
  },
});

/** A sender can set the header too, but a stream adds it to every message and never redelivers one. */
function looksLikeStream({ fields, properties }: ConsumeMessage): boolean {
  return !fields.redelivered && properties.headers?.["x-stream-offset"] !== undefined;
}

function unsupportedStream(target: string): Error {
  const reason =
    "a message has the header x-stream-offset, and reading a stream queue requires RabbitMQ 3.10.8 or later";
  const hint =
    "upgrade the broker; if the queue is not a stream, state its type with arguments: { x-queue-type: classic }";
  return errors.INVALID_CONFIG({ target, reason }, { hint });
}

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

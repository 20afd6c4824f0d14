// Sources that read with `basic.get`. It takes no more than the route requests, and registers no consumer, so it neither
// deletes an auto-delete queue nor becomes the single active consumer.
import { type ConnectorContext, errors, once, pollSource, sessionKey } from "@mqb/sdk";
import { scanErrors } from "@mqb/sdk/tables";
import type { Channel, GetMessage } from "amqplib";
import { capabilities } from "./capabilities.ts";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { DEFAULT_ACK_TIMEOUT_MS } from "./consumer.ts";
import { toMessage } from "./convert.ts";
import { RESOURCE_LOCKED, replyCode } from "./errors.ts";
import { locate, warnOfDeliveryLimit } from "./redelivery.ts";
import { replier } from "./reply.ts";
import { declareInput } from "./topology.ts";

type Context = ConnectorContext<Config, Client>;

const MAX_BATCH_BYTES = 16 * 1024 * 1024;
const PEEKED = sessionKey<number>("peeked messages");

const common = {
  capabilities,
  toMessage: (delivery: GetMessage, { config, positions }: Context) =>
    toMessage(delivery, config.source_metadata || positions, config.keep_routing_key),
};

async function openChannel(context: Context) {
  const queue = await declareInput(context);
  const channel = await context.client.connection.createChannel();
  // The current or next operation fails as well.
  channel.on("error", () => {});
  return { channel, ...(await channel.checkQueue(queue)) };
}

async function getBatch(channel: Channel, queue: string, max: number, signal: AbortSignal): Promise<GetMessage[]> {
  const messages: GetMessage[] = [];
  for (let bytes = 0; messages.length < max && bytes < MAX_BATCH_BYTES && !signal.aborted; ) {
    const message = await channel.get(queue);
    if (!message) break;
    messages.push(message);
    bytes += message.content.length;
  }
  return messages;
}

/** Consumes for a route with a message limit. Prefetched messages would count toward a delivery limit in every run. */
export const limitedGet = pollSource<Config, Client, GetMessage>({
  ...common,
  async open(context) {
    const { queue, channel, messageCount } = await openChannel(context);
    return {
      poll: (max, signal) =>
        getBatch(channel, queue, max, signal).catch((cause: unknown) => {
          if (replyCode(cause) !== RESOURCE_LOCKED) throw cause;
          const reason = "a quorum queue with a single active consumer cannot deliver an exact number of messages";
          throw errors.INVALID_CONFIG({ target: context.target, reason }, { cause, hint: "omit --limit" });
        }),
      // A quorum queue that does not respond in time is reported as empty. The limit ends the route in any case.
      backlogEnd: messageCount > 0 ? messageCount : undefined,
      ackTimeoutMs: DEFAULT_ACK_TIMEOUT_MS,
      locate: (delivery) => locate(delivery, queue),
      reply: replier(context),
      ack(deliveries) {
        for (const delivery of deliveries) channel.ack(delivery);
      },
      reject(deliveries) {
        for (const delivery of deliveries) channel.reject(delivery, false);
      },
      close(unsettled) {
        warnOfDeliveryLimit(unsettled, context);
        return channel.close();
      },
    };
  },
});

/**
 * Reads the messages that a classic queue has at the start, and never acks them. Closing the channel returns them to their
 * original positions, as soon as the last one was read. With `selective`, the delivered ones are acked, and the others return
 * at the end.
 */
export const peek = pollSource<Config, Client, GetMessage>({
  ...common,
  async open(context) {
    const { config, target, log, session, messageLimit = Infinity } = context;
    const rows = session.get(PEEKED);
    const moves = config.selective && !config.peek;
    if (rows && !moves)
      throw scanErrors.INTERRUPTED({ target, rows }, { hint: "the queue is unchanged; run the peek again" });
    const { queue, channel, messageCount, consumerCount } = await openChannel(context);
    const tooMany = () => {
      const reason = `it has ${messageCount} messages, and a peek holds at most ${config.peek_limit} (peek_limit)`;
      const hint = `set peek_limit=${messageCount}`;
      return errors.INVALID_CONFIG({ target, reason }, { hint, copyHint: "pass --limit N for the first messages" });
    };
    let skipping = Math.max(messageCount - (config.peek_last ?? Infinity), 0);
    if (Math.min(messageCount, skipping + messageLimit) > config.peek_limit) throw tooMany();
    if (consumerCount > 0)
      log.warn(`${target} has ${consumerCount} consumers; a peek does not see the messages that they have received`);
    const release = once(() => channel.close());
    let held = 0;
    let isComplete = messageCount === 0;

    async function read(max: number, signal: AbortSignal): Promise<GetMessage[]> {
      if (held >= config.peek_limit) throw tooMany();
      const messages = await getBatch(
        channel,
        queue,
        Math.min(max, messageCount - held, config.peek_limit - held),
        signal,
      );
      held += messages.length;
      isComplete = held === messageCount || messages.length === 0;
      if (isComplete && !moves) await release();
      return messages;
    }

    return {
      async poll(max, signal) {
        // Expired messages are counted but not delivered, so only reading tells which ones are the last.
        let messages: GetMessage[] = [];
        while (skipping > 0 && !isComplete)
          messages = messages.concat(await read(Infinity, signal)).slice(-config.peek_last!);
        skipping = 0;
        if (!isComplete) messages = await read(max, signal);
        session.set(PEEKED, held);
        return messages;
      },
      ack(deliveries) {
        if (moves) for (const delivery of deliveries) channel.ack(delivery);
      },
      reject() {},
      locate: (delivery) => locate(delivery, queue),
      ...(moves && { ackTimeoutMs: DEFAULT_ACK_TIMEOUT_MS, reply: replier(context) }),
      isDrained: () => isComplete,
      close: release,
    };
  },
});

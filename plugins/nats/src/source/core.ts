import { errors, type Message, type MqbError, pushSource } from "@mqb/sdk";
import type { NatsClient } from "../client.ts";
import { type NatsConfig, required } from "../config.ts";
import { HeaderCodec, toMessage } from "../convert.ts";
import { permissionDenied } from "../errors.ts";
import { hasWildcard } from "../subjects.ts";
import { Replier } from "./replier.ts";

const MAX_BUFFERED_MESSAGES = 65_536;
const MAX_BUFFERED_BYTES = 64 * 1024 * 1024;

/** Subscribes to a core NATS subject. There is no backpressure, so messages are dropped while the buffer is full. */
export const coreSource = pushSource<NatsConfig, NatsClient, Message>({
  capabilities: ({ no_jetstream, subscriber_mode }) => ({
    // An input that expected a stream has promised redelivery.
    redelivery: no_jetstream ? "none" : "in-process",
    advances: !subscriber_mode,
    orderedCommit: false,
    order: subscriber_mode ? "kept" : "single-reader",
    system: { name: "nats" },
    originKeys: ["mqb.src.nats_subject"],
    metadataKeys: ["*"],
    replies: true,
  }),
  toMessage: (message) => message,
  async subscribe(context, inbox) {
    const { client, config, target } = context;
    const subject = required(config, "subject");
    const queue = config.subscriber_mode ? undefined : `mq-bridge-${required(config, "stream")}`;
    const codec = new HeaderCodec(context);
    const replier = new Replier(context, codec);
    const sourceMetadata = config.source_metadata === true || context.positions;
    const options = { codec, sourceMetadata, multipleSubjects: hasWildcard(subject) };
    const capacity = config.prefetch_count ?? MAX_BUFFERED_MESSAGES;
    let isFull = false;
    let dropped = 0;
    let denied: MqbError | undefined;

    const overflow = errors.MESSAGES_LOST(
      { target, reason: "the receive buffer is full" },
      { hint: "read from a JetStream stream, which waits for a slow target" },
    );
    function drop({ id }: Message): void {
      dropped += 1;
      context.reportDropped(id, overflow);
    }

    const subscription = client.connection.subscribe(subject, {
      ...(queue && { queue }),
      callback(error, msg) {
        if (error) inbox.fail((denied ??= permissionDenied(target, { operation: "subscribe", subject })));
        else if (isFull) drop(toMessage(msg, options));
        else inbox.push(toMessage(msg, options));
      },
    });
    const stopListening = client.onDenied((denial) => {
      if (denial.operation === "publish") return replier.denied(denial);
      if (denial.subject === subject) inbox.fail((denied ??= permissionDenied(target, denial)));
      return false;
    });
    const close = (): void => {
      stopListening();
      subscription.unsubscribe();
    };
    try {
      await client.flush();
      if (denied) throw denied;
    } catch (error) {
      close();
      throw error;
    }
    return {
      capacity,
      locate: ({ id }) => `message ${id} of subject ${subject}`,
      flow: {
        maxMessages: capacity,
        maxBytes: MAX_BUFFERED_BYTES,
        pause: () => (isFull = true),
        resume: () => (isFull = false),
      },
      stopReceiving: () => subscription.drain(),
      reply: (request, message) => replier.replyUnconfirmed(request, message),
      details: () => ({ ...(queue && { queueGroup: queue }), ...(dropped > 0 && { dropped }), ...replier.details }),
      close,
    };
  },
});

import { ACCEPTED, type ConnectorContext, encodeErrorReply, kindOf, type Message, type Outcome } from "@mqb/sdk";
import type { Message as Delivery } from "amqplib";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { Encoder, type Publication } from "./convert.ts";
import { Publisher } from "./publisher.ts";
import { binaryStrings } from "./raw-headers.ts";

const NOT_ACCEPTED = encodeErrorReply({
  code: "MQB_REPLY_INTERNAL",
  message: "the broker does not accept the reply",
  retryable: true,
});

/** Returns the reply handler. The replies of one commit are published together, on one channel. */
export function replier(context: ConnectorContext<Config, Client>) {
  const { client, target, log } = context;
  // A reply may inherit the expiration of its request, which this input has set.
  const encoder = new Encoder({ mandatory: true }, { ...context, config: { preserve_expiration: true } });
  const publisher = new Publisher(client, "", target, (queue) => {
    log.warn(`discarded a reply because its queue ${JSON.stringify(queue)} does not exist`);
    return ACCEPTED;
  });
  let pending: { readonly replies: Publication[]; readonly sent: Promise<readonly Outcome[]> } | undefined;

  async function publish(replies: readonly Publication[]): Promise<readonly Outcome[]> {
    await Promise.resolve();
    pending = undefined;
    return await publisher.publish(replies);
  }

  return async function send(request: Delivery, message: Message): Promise<void> {
    const { properties } = request;
    if (!properties.replyTo) return;

    const correlationId = message.metadata.get("correlation_id") ?? properties.correlationId;
    const reply = message.with({ metadata: { reply_to: undefined, correlation_id: correlationId } });
    const replies = pending?.replies ?? [];
    const publication = encoder.encode(reply, properties.replyTo);
    const binary = new Map([...binaryStrings(properties), ...(publication.binary ?? [])]);
    const index = replies.push({ ...publication, binary }) - 1;
    pending ??= { replies, sent: publish(replies) };

    const outcome = (await pending.sent)[index];
    if (outcome?.type !== "failed") return;
    if (kindOf(outcome.error, "connection") !== "permanent") throw outcome.error;

    // Redelivering the request would only produce the same reply.
    log.error("discarded a reply that the broker does not accept", { error: outcome.error });
    if (message !== NOT_ACCEPTED) await send(request, NOT_ACCEPTED);
  };
}

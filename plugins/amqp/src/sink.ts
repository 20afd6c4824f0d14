import {
  batchSink,
  type ConnectorContext,
  Destination,
  errors,
  failed,
  freshId,
  kindOf,
  type Message,
  messageEditor,
  Notifier,
  type Outcome,
  replied,
  requireSubscriber,
  type Writer,
} from "@mqb/sdk";
import type { Client } from "./client.ts";
import { type Config, checkName } from "./config.ts";
import { Encoder, PROPERTY_OPTIONS, type Publication, ROUTING_KEY, toMessage } from "./convert.ts";
import { Publisher } from "./publisher.ts";
import { declareOutput, namesOf } from "./topology.ts";

type Context = ConnectorContext<Config, Client>;
type WriteMode = Pick<Writer<Publication>, "write" | "flush" | "close">;

/** The route gives a slow responder at least this many requests at a time. */
const CONCURRENT_REQUESTS = 64;

export const sink = batchSink<Config, Client, Publication>({
  capabilities: (config) => ({
    confirms: !config.delayed_ack,
    // Concurrent writes use separate channels, whose messages the broker interleaves.
    ordered: !config.request_reply,
    replies: config.request_reply,
  }),

  async open(context) {
    const { client, config, target } = context;
    const { exchange, routingKey } = namesOf(config, context.route);
    const destination = new Destination(routingKey, context, checkName);
    const fromMessage = config.keep_routing_key || /\$\{(metadata|payload|message)\b/.test(routingKey);
    const edit = messageEditor(context, PROPERTY_OPTIONS);
    await declareOutput(context);
    const unreceived = config.subscribe_mode ? requireSubscriber(context, fromMessage) : undefined;
    const defaults = {
      mandatory: !config.subscribe_mode || unreceived !== undefined,
      persistent: !config.no_persistence,
    };
    const encoder = new Encoder(defaults, context);
    const publisher = new Publisher(client, exchange, target, (key) => {
      if (unreceived) return unreceived;

      const reason = `no queue receives the routing key ${JSON.stringify(key)}`;
      const hint = exchange
        ? "check routing_key, bind a queue to the exchange, or give it an alternate exchange"
        : "create the queue";
      return failed(errors[fromMessage ? "REJECTED" : "UNAVAILABLE"]({ target, reason }, { hint }));
    });
    let mode: WriteMode = { write: (records, signal) => publisher.publish(records, signal, context.stopsAtFailure) };
    if (config.request_reply) mode = await requestReply(publisher, context);
    else if (config.delayed_ack) mode = delayedAck(publisher, context);
    return {
      ...mode,
      slowStep: config.request_reply ? context.slowStep(CONCURRENT_REQUESTS) : undefined,
      edit,
      toRecord(batch, index) {
        const saved = config.keep_routing_key ? batch.metadata(index).get(ROUTING_KEY) : undefined;
        const key = saved === undefined || checkName(saved) ? destination.resolve(batch, index) : saved;
        return encoder.encode(batch.at(index), key);
      },
      details: () => (client.blocked === undefined ? {} : { blocked: `blocked by broker: ${client.blocked}` }),
    };
  },
});

/** Accepts a batch before it is confirmed. The next write waits for the confirms, which bounds memory and loss. */
function delayedAck(publisher: Publisher, { log, target }: Context): WriteMode {
  let unconfirmed: Promise<unknown> = Promise.resolve();

  /** Resolves with the first error that the following messages would also get. */
  async function publish(records: readonly Publication[]): Promise<unknown> {
    const causes = (await publisher.publish(records)).flatMap((one) => (one.type === "failed" ? [one.error] : []));
    if (causes.length === 0) return undefined;
    log.error(`${target} did not confirm ${causes.length} messages sent with delayed_ack`, { error: causes[0] });
    return causes.find((error) => kindOf(error, "connection") !== "permanent");
  }

  async function flush(): Promise<void> {
    const previous = unconfirmed;
    const error = await previous;
    if (unconfirmed === previous) unconfirmed = Promise.resolve();
    if (error) throw error;
  }

  return {
    async write(records, signal) {
      await flush();
      signal.throwIfAborted();
      unconfirmed = publish(records.map((record) => ({ ...record, content: Buffer.from(record.content) })));
    },
    flush,
    close: flush,
  };
}

/** Publishes requests with a correlation id of their own, and collects the replies from an exclusive queue. */
async function requestReply(publisher: Publisher, { client, config, clock, target }: Context): Promise<WriteMode> {
  const waiting = new Map<unknown, (reply: Message) => void>();
  const channel = await client.connection.createChannel();
  // Without its consumer, requests time out with a connection error, and the route reconnects.
  let isConsuming = true;
  channel.on("error", () => {}).on("close", () => (isConsuming = false));
  const { queue: replyTo } = await channel.assertQueue("", { durable: false, exclusive: true, autoDelete: true });
  await channel.consume(
    replyTo,
    (reply) => {
      if (reply) waiting.get(reply.properties.correlationId)?.(toMessage(reply, false));
      else isConsuming = false;
    },
    {
      noAck: true,
    },
  );
  const arrived = new Notifier(clock);
  let closed = false;

  async function write(records: readonly Publication[], signal: AbortSignal): Promise<Outcome[]> {
    const replies = new Array<Message | undefined>(records.length);
    const requests = records.map((record, index) => {
      const correlationId = freshId();
      waiting.set(correlationId, (reply) => {
        replies[index] ??= reply.with({ metadata: { correlation_id: record.options.correlationId } });
        arrived.notify();
      });
      return { ...record, options: { ...record.options, correlationId, replyTo } };
    });
    try {
      const outcomes = await publisher.publish(requests, signal);
      const isWaiting = (): boolean => outcomes.some((outcome, i) => outcome.type === "accepted" && !replies[i]);
      await arrived.until(() => closed || !isWaiting(), signal, config.request_timeout_ms);
      return outcomes.map((outcome, i) => {
        if (replies[i]) return replied(replies[i]);
        if (outcome.type === "failed") return outcome;
        // Reconnecting because of one slow request would fail the others that are in flight.
        const timeout = isConsuming && !closed && !signal.aborted ? errors.REQUEST_TIMEOUT : errors.TIMEOUT;
        return failed(
          timeout({ target, reason: `no reply within ${config.request_timeout_ms} ms` }, { outage: "overloaded" }),
        );
      });
    } finally {
      for (const { options } of requests) waiting.delete(options.correlationId);
    }
  }

  return {
    write,
    close() {
      closed = true;
      arrived.notify();
    },
  };
}

import {
  ACCEPTED,
  batchSink,
  type ConnectorContext,
  Destination,
  errors,
  FILTERED,
  hasTokens,
  type MessageBatch,
  messageEditor,
  MessageOption,
  type Outcome,
  requireSubscriber,
  sessionKey,
} from "@mqb/sdk";
import type { Client, Publication } from "./client.ts";
import { type Config, isBridge, qosOf, topicOf } from "./config.ts";
import { Encoder, HOPS_PROPERTY, PROPERTY_OPTIONS, packetSize, TOPIC, wasRetained } from "./convert.ts";
import { wildcardMismatch } from "./copy.ts";
import { ECHO, ROUTE_INPUT, TrailWriter } from "./loops.ts";
import { SAME_TOPIC, topicMapping, topicProblem, wildcardsOf } from "./topic.ts";

type Context = ConnectorContext<Config, Client>;
/** A message to publish, with its trail if it is forwarded from an MQTT input. */
type Outgoing = { readonly publication: Publication; readonly trail: string | undefined } | typeof ECHO;

const WARNED = sessionKey("mqtt topic without subscribers");

export const sink = batchSink<Config, Client, Outgoing>({
  capabilities: (config) => ({
    confirms: config.qos !== 0,
    keepsOrder: config.retain ? "replaces retained messages" : undefined,
  }),
  open(context) {
    const { client, config, log, session, target } = context;
    const destination = destinationOf(context);
    const encoder = new Encoder(context);
    const payloads = config.payload == null ? undefined : new MessageOption("payload", config.payload, context);
    // A dead letter is expected to return to its topic.
    const trails = config.prevent_loops && !context.storesDeadLetters ? new TrailWriter(context) : undefined;

    const failure = requireSubscriber(context, destination.constant === undefined);
    const unreceived = (): Outcome => {
      if (!failure && session.first(WARNED))
        log.warn(`${target} has no subscribers; the broker discards such messages unless they are retained`);
      return failure ?? ACCEPTED;
    };

    return {
      edit: messageEditor(context, PROPERTY_OPTIONS),
      limits: { messageBytes: client.maxPacketBytes },
      sizeOf: (record) => (record === ECHO ? 0 : packetSize(record.publication.topic, record.publication)),
      toRecord(batch, index) {
        const received = batch.at(index);
        const message = payloads ? received.with({ payload: payloads.resolve(batch, index) ?? "" }) : received;
        const topic = destination.resolve(batch, index);
        const trail = trails?.next(message, topic);
        if (trail === ECHO) return ECHO;
        const retain = config.retain === "preserve" ? wasRetained(message.metadata, config) : config.retain;
        const dynamicTopic = destination.constant === undefined;
        let { payload, properties } = encoder.encode(message);
        if (trail !== undefined && config.protocol === "v5")
          properties = { ...properties, userProperties: { ...properties?.userProperties, [HOPS_PROPERTY]: trail } };
        return { publication: { payload, properties, topic, qos: qosOf(config), retain, dynamicTopic }, trail };
      },
      write: (records, signal) => publish(records, client, trails, signal, unreceived),
      capacity: client.window,
      details: () => ({ client_id: client.mqtt.options.clientId }),
    };
  },
});

async function publish(
  records: readonly Outgoing[],
  client: Client,
  trails: TrailWriter | undefined,
  signal: AbortSignal,
  unreceived: () => Outcome,
): Promise<Outcome[]> {
  const outgoing = records.filter((record) => record !== ECHO);
  // Announced first, because an input may receive a message before the broker confirms it.
  const withdrawals = outgoing.map(({ publication, trail }) =>
    trail ? trails?.announce(publication, trail) : undefined,
  );
  let outcomes: Outcome[] = [];
  try {
    outcomes = await client.publish(
      outgoing.map(({ publication }) => publication),
      signal,
      unreceived,
    );
  } finally {
    for (const [index, functions] of withdrawals.entries())
      if (outcomes[index]?.type !== "accepted") for (const withdraw of functions ?? []) withdraw();
  }
  let next = 0;
  return records.map((record) => (record === ECHO ? FILTERED : outcomes[next++]!));
}

function destinationOf(context: Context): Pick<Destination, "constant" | "resolve"> {
  const template = topicOf(context.config, context);
  // Topics that start with $ control the broker, so a message must not be able to select one.
  const allowsReserved = /^\$[^{]/.test(template);
  const problemOf = (topic: string): string | undefined =>
    topic.startsWith("$") && !allowsReserved ? "it is a reserved topic" : topicProblem(topic);
  const mapsTopics = isBridge(context) && !hasTokens(template) && wildcardsOf(template) !== "";
  if (!mapsTopics) return new Destination(template, context, problemOf);

  let map: ((topic: string) => string | undefined) | undefined;
  const resolve = (batch: MessageBatch, index: number): string => {
    // The input opens after the output.
    const filter = ROUTE_INPUT.of(context).origin?.filter ?? "";
    if (!map && template !== SAME_TOPIC && wildcardsOf(filter) !== wildcardsOf(template))
      throw wildcardMismatch(filter, template);
    map ??= topicMapping(filter, template);
    const from = batch.metadata(index).get(TOPIC);
    const topic = from === undefined ? undefined : map(from);
    const problem = topic === undefined ? `it does not match "${filter}"` : problemOf(topic);
    if (problem === undefined) return topic!;
    const reason = `the topic ${JSON.stringify(from ?? "")} cannot be mapped to "${template}": ${problem}`;
    throw errors.REJECTED({ target: context.target, reason });
  };
  return { constant: undefined, resolve };
}

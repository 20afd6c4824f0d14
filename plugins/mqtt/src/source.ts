import {
  type CheckContext,
  claimSubscription,
  type ConnectorContext,
  errors,
  kindOf,
  logStart,
  type Message,
  type OpenContext,
  pushSource,
  sessionKey,
} from "@mqb/sdk";
import type { IPublishPacket } from "mqtt";
import { Client } from "./client.ts";
import {
  type Config,
  derivesReplicaId,
  ephemeralSetting,
  leavesSubscription,
  maxInflight,
  qosOf,
  topicOf,
} from "./config.ts";
import {
  CORRELATION_DATA,
  CORRELATION_ID,
  Encoder,
  packetSize,
  REPLY_TO,
  type Received,
  toMessage,
} from "./convert.ts";
import { Drain } from "./drain.ts";
import { identity } from "./identity.ts";
import { TrailReader } from "./loops.ts";
import { Membership, retireRouteSession } from "./membership.ts";
import { filterPattern, isShared, topicProblem } from "./topic.ts";

type Context = ConnectorContext<Config, Client>;

/** Mosquitto's default `max_inflight_messages`. */
const USUAL_BROKER_WINDOW = 20;
const SUBSCRIBED = sessionKey("mqtt subscribed");

export const source = pushSource<Config, Client, Received>({
  readOnly: "subscribing takes over or creates a session at the broker",
  capabilities: (config) => ({
    redelivery: defersAcks(config) && !ephemeralSetting(config) ? "durable" : "in-process",
    order: isShared(config.topic ?? "") ? "single-reader" : "kept",
    finishesAtStop: isShared(config.topic ?? "") && !config.keep_subscription,
    replies: true,
    bounded: true,
    // A clean session under an existing id discards that session.
    advances: !config.clean_session || config.client_id != null || isShared(config.topic ?? ""),
    originKeys: ["mqb.src.mqtt_topic"],
    metadataKeys: ["*", "mqb.src.mqtt_qos", "mqb.src.mqtt_retain", "mqb.src.mqtt_hops"],
    system: { name: "mqtt" },
    volatile: ["metadata:mqb.mqtt.message_expiry"],
  }),
  hints: (config, context) => ({
    scaling: isShared(config.topic ?? "") ? "shared" : "independent",
    lossCondition: lossCondition(config, context),
    durableSetting: durableSetting(config),
    ephemeralSetting: config.qos === 0 ? "qos: 0" : ephemeralSetting(config),
  }),
  toMessage: (packet, { config }) => toMessage(packet, config),
  async subscribe(context, inbox) {
    const { client, config, session } = context;
    const filter = topicOf(config, context);
    const checkTopic = staleSubscriptionCheck(filter, context);
    const deferred = defersAcks(config);
    // An MQTT 5 reply needs its correlation data in every format.
    const encoder = new Encoder({
      ...context,
      config: config.protocol === "v5" ? { ...config, format: "normal" } : config,
    });
    /** The unacknowledged messages in order of receipt, and whether each was committed. */
    const unacked = new Map<IPublishPacket, boolean>();

    if (!ephemeralSetting(config)) {
      const hadSession = (await claimSession(client, config, context)) || session.has(SUBSCRIBED);
      const resumes = client.sessionPresent ? "at the queued messages" : undefined;
      logStart(context, `session ${client.mqtt.options.clientId}`, resumes, "the retained and new messages");
      if (hadSession && !client.sessionPresent && config.qos !== 0) reportLostSession(context);
    }
    // A broker does not announce how many messages it leaves in flight, and discards those that overflow its queue.
    const window = config.max_inflight ?? Math.min(client.window, USUAL_BROKER_WINDOW);
    const drain = context.drain ? new Drain(context) : undefined;
    const membership = isShared(filter) ? new Membership(context, () => unacked.size) : undefined;
    const trails = new TrailReader(context);
    client.mqtt.once("close", () => trails.close());
    // MQTT requires acks in order of receipt (section 4.6), so those after a nacked message wait for its redelivery.
    const ack = (packets: readonly IPublishPacket[]): void => {
      for (const packet of packets) if (unacked.has(packet)) unacked.set(packet, true);
      for (const [packet, committed] of unacked) {
        if (!committed) break;
        client.ack(packet);
        unacked.delete(packet);
      }
      membership?.onAck();
    };
    await client.subscribe(
      filter,
      qosOf(config),
      (packet: Received) => {
        checkTopic(packet.topic);
        drain?.onMessage(packet);
        packet.trail = trails.read(packet);
        if (!deferred) client.ack(packet);
        else if (packet.qos > 0) unacked.set(packet, false);
        // An MQTT 3.1.1 broker always sends the retained messages, and sets the flag only on those.
        if (config.skip_retained && config.protocol === "v3" && packet.retain) return ack([packet]);
        if (drain) drain.waitsUntil = undefined;
        inbox.push(packet);
      },
      context.drain?.endsAtBacklog,
    );
    // After subscribing, so that the group always has a member.
    if (!session.has(SUBSCRIBED) && !context.readOnly && derivesReplicaId(config, context))
      await retireRouteSession(context);
    session.set(SUBSCRIBED, true);
    const closing = new AbortController();
    if (context.drain?.endsAtBacklog) drain?.watch(closing.signal).catch(inbox.fail);

    return {
      ...(deferred && {
        async ack(packets: readonly IPublishPacket[]) {
          ack(packets);
          // A busy broker needs longer for a batch than `close` may wait.
          if (config.qos === 2) await client.released();
        },
      }),
      locate: ({ topic, messageId }) =>
        `${messageId ? `packet ${messageId}` : "a message"} on topic ${JSON.stringify(topic.slice(0, 200))}`,
      reply: (request, message) => reply(toMessage(request, config), message, encoder, context),
      // The receive maximum applies neither to QoS 0 messages nor to MQTT 3.1.1.
      flow: {
        pause: () => client.pause(),
        resume: () => client.resume(),
        maxMessages: Math.max(config.queue_capacity, maxInflight(config)),
      },
      capacity: maxInflight(config),
      isBlocked: () => unacked.size >= window || membership?.isLeaving === true,
      ...(drain && {
        isDrained: () => (context.drain?.endsAtBacklog ? drain.isComplete : drain.isIdle()),
        backlogEnd: () => drain.isComplete,
      }),
      stopReceiving: () => (membership?.mustLeave ? membership.leave() : client.ignoreMessages()),
      details: () => ({ client_id: client.mqtt.options.clientId }),
      async close() {
        closing.abort();
        client.pause();
        await membership?.close();
      },
    };
  },
});

/** Creates the session and its subscription without consuming, so that the broker queues messages from now on. */
export async function pin(config: Config, context: OpenContext & { readonly target: string }): Promise<void> {
  if (config.qos === 0 || ephemeralSetting(config)) return;
  const client = await Client.connect(config, { ...context, fail: () => {} });
  try {
    await claimSession(client, config, context);
    await client.subscribe(topicOf(config, context), qosOf(config), () => {});
  } finally {
    client.destroy();
  }
}

/** Resolves with whether an earlier run had a session that the broker has lost. */
async function claimSession(client: Client, config: Config, context: OpenContext): Promise<boolean> {
  // Such an id depends on the topic, so its session has no other subscription.
  if (derivesReplicaId(config, context)) return false;

  return await claimSubscription(context, {
    holder: "session",
    name: config.client_id ?? "",
    broker: String(identity(config).server),
    source: `topic "${topicOf(config, context)}"`,
    isNew: !client.sessionPresent,
  });
}

/** The number of lost messages is unknown, so the session counts as one. */
function reportLostSession(context: Context): void {
  const reason = `the broker no longer has the session "${context.client.mqtt.options.clientId}", nor any messages that it had queued`;
  const hint = "enable the broker's persistence, and let sessions outlast the longest stop";
  context.reportDropped("(unknown)", errors.MESSAGES_LOST({ target: context.target, reason }, { hint }));
}

function lossCondition(config: Config, context: CheckContext): string | undefined {
  if (!isShared(topicOf(config, context))) return undefined;
  return leavesSubscription(config, context)
    ? "messages are lost while no replica is subscribed, and so is the share of a killed replica that does not return with its client id"
    : "the share of a replica is lost unless it returns with its client id before its session expires";
}

function defersAcks(config: Config): boolean {
  return config.qos !== 0 && !config.delayed_ack;
}

/** A session keeps the subscriptions of earlier configurations. Their messages are delivered, with one warning. */
function staleSubscriptionCheck(filter: string, { client, log }: Context): (topic: string) => void {
  let pattern = client.sessionPresent ? filterPattern(filter) : undefined;
  return (topic) => {
    if (!pattern || pattern.test(topic)) return;
    pattern = undefined;
    log.warn(
      `received a message on "${topic}", which does not match "${filter}": the session of client ` +
        `"${client.mqtt.options.clientId}" has an earlier subscription; use another client_id to start a new session`,
    );
  };
}

async function reply(
  request: Message,
  response: Message,
  encoder: Encoder,
  { client, log, target }: Context,
): Promise<void> {
  const topic = request.metadata.get(REPLY_TO);
  if (topic === undefined) return;
  try {
    const problem = topic.startsWith("$") ? "it is a reserved topic" : topicProblem(topic);
    if (problem) throw errors.REJECTED({ target, reason: `invalid response topic: ${problem}` });
    const metadata = [CORRELATION_ID, CORRELATION_DATA].map((name) => [name, request.metadata.get(name)] as const);
    const content = encoder.encode(response.with({ metadata }));
    if (packetSize(topic, content) > client.maxPacketBytes) throw errors.MESSAGE_TOO_LARGE({ target });
    const [outcome] = await client.publish([{ ...content, topic, qos: 1, retain: false, dynamicTopic: true }]);
    if (outcome?.type === "failed") throw outcome.error as Error;
  } catch (error) {
    // The requester chooses the topic. Failing the source would let one request block the route permanently.
    const denied = (error as { code?: unknown }).code === errors.PERMISSION_DENIED.code;
    if (!denied && kindOf(error, "connection") !== "permanent") throw error;
    log.error(`cannot send the reply to ${JSON.stringify(topic.slice(0, 200))}`, { error });
  }
}

function durableSetting({ qos, delayed_ack }: Config): string {
  if (qos === 0) return "qos: 1";
  return delayed_ack ? "delayed_ack: false" : "clean_session: false";
}

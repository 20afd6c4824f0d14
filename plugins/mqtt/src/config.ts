import { checkTls, tlsSchema } from "@mqb/net";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  field,
  formatField,
  hasTokens,
  headersField,
  integer,
  messageField,
} from "@mqb/sdk";
import { isRoutePosition, type ProbeContext } from "@mqb/sdk/commands";
import * as z from "zod";
import { filterProblem, isShared, stringProblem, topicProblem, wildcardsOf } from "./topic.ts";
import { brokerOf, URL_HINT } from "./url.ts";

const MAX_UINT16 = 0xffff;
/** Every `mqb copy` has this route name, so the name alone must not identify a session. */
export const COPY_ROUTE = "copy";
/** The largest packet that the protocol can encode. */
export const MAX_PACKET_BYTES = 268_435_455;
/** The session never expires. */
export const MAX_SESSION_EXPIRY = 0xffff_ffff;

export const V3_LOOP_RISK =
  "MQTT 3.1.1 cannot mark forwarded messages, so another process that sends them back causes an endless echo";
export const V3_LOOP_REMEDY = "run both directions as routes of one process, or use MQTT 5";

const options = z.strictObject({
  url: z.string().meta({
    description:
      "The broker: `mqtt://` or `tcp://` (port 1883), `mqtts://` or `ssl://` for TLS (port 8883), or `ws://` or `wss://` with the path of its WebSocket. Separate the hosts of a cluster with commas.",
    examples: ["mqtt://localhost:1883"],
  }),
  topic: z.string().nullish().meta({
    description:
      "Input: a topic filter, which may contain `+` and `#` or start with `$share/GROUP/`. Output: a topic or a template; with an `mqtt` input also `#` for the same topic, or the input's wildcards under other levels. Default: the route name.",
    "x-mqb-template": "required",
  }),
  username: z.string().nullish().meta({ description: "The user name. Overrides the one in `url`." }),
  password: z.string().nullish().meta({ description: "The password. Overrides the one in `url`.", secret: true }),
  tls: tlsSchema.nullish().meta({ description: "TLS settings." }),
  client_id: z.string().min(1).nullish().meta({
    description:
      "Identifies the session; must be unique on the broker. Default: `mq-bridge-ROUTE` for an input, followed by the host name for a shared subscription; a random id for an output and with `clean_session`. Outside mq-bridge syntax, the input of a route has `mqb-route-ROUTE`.",
  }),
  keep_subscription: z.boolean().nullish().meta({
    description:
      "Stay in a shared subscription after a stop, so that the broker queues this replica's share until it returns with the same client id. With `false` it leaves, and the broker discards messages while no replica runs. Required with `$share/`, except with QoS 0 or `clean_session`; a drain or a copy stays by default.",
    "x-mqb-side": "input",
  }),
  protocol: field(z.enum(["v5", "v3"]), "v5", { description: "MQTT 5 or MQTT 3.1.1." }),
  format: formatField(["normal", "raw"], "normal", {
    description:
      "`normal`: metadata travels as user properties, or with MQTT 3.1.1 in mq-bridge's JSON envelope. `raw`: an output sends only the payload, and an input never unwraps one.",
  }),
  qos: field(integer(0, 255), 1, { description: "Quality of service: 0, 1 or 2. Other values act as 1." }),
  clean_session: field(z.boolean(), false, {
    description:
      "Discard the session on disconnect. Messages published while the route is offline are not received. The default of a copy without `client_id`.",
    "x-mqb-side": "input",
  }),
  session_expiry_interval: integer(0, MAX_SESSION_EXPIRY).nullish().meta({
    description:
      "MQTT 5: seconds for which the broker keeps the session and its messages after a disconnect. Default: the session of an input never expires; 3600 with `keep_subscription: false` or QoS 0, and 0 with `clean_session`.",
  }),
  keep_alive_seconds: field(integer(0, MAX_UINT16), 20, { description: "The ping interval; 0 disables pings." }),
  queue_capacity: field(integer(1), 100, {
    description: "The number of received messages to buffer, and the default of `max_inflight`.",
  }),
  max_inflight: integer(1, MAX_UINT16).nullish().meta({
    description:
      "The maximum number of unacknowledged messages. With MQTT 3.1.1 the broker sets this limit for an input. Default: `queue_capacity`.",
  }),
  delayed_ack: field(z.boolean(), false, {
    description: "Acknowledge on receipt instead of after the output. A crash then loses the buffered messages.",
    "x-mqb-side": "input",
  }),
  source_metadata: field(z.boolean(), false, {
    description: "Copy the `mqb.src.mqtt_*` metadata, such as the topic, to `mqb.mqtt.*`, which outputs write.",
    "x-mqb-side": "input",
  }),
  skip_retained: field(z.boolean(), false, {
    description:
      "Omit the retained messages that a new subscription receives, like `mosquitto_sub -R`. In a copy, `retain=false` on the source means the same.",
    "x-mqb-side": "input",
  }),
  retain: field(z.union([z.boolean(), z.literal("preserve")]), false, {
    description:
      "Publish retained messages. `preserve` copies the flag of a message from an MQTT input, also one that was saved with `source_metadata` and returns to its saved topic.",
    "x-mqb-side": "output",
  }),
  require_subscriber: z.boolean().nullish().meta({
    description:
      "Fail a message that is not retained and that no subscriber receives, instead of discarding it. Only MQTT 5 with QoS 1 or 2 can report that. Default: `true` in a drain or a copy that ends.",
    "x-mqb-side": "output",
  }),
  prevent_loops: field(z.boolean(), true, {
    description:
      "Do not publish a message of an `mqtt` input to a broker and topic that it came from, so that a two-way bridge does not echo.",
    "x-mqb-side": "output",
  }),
  broker_id: z.string().min(1).nullish().meta({
    description:
      "Identifies the broker for `prevent_loops`. If bridges run on several machines, give each broker its own random value and use it on all of them. Default: derived from the address and this machine.",
    secret: true,
  }),
  payload: messageField(
    "The payload to publish instead of the message's. If it is empty or null, a retained publication deletes the topic's retained message.",
  ),
  headers: headersField("MQTT 5 user properties"),
  content_type: messageField("MQTT 5: the content type."),
  message_expiry: messageField("MQTT 5: seconds after which the broker discards the message."),
  response_topic: messageField("MQTT 5: the topic for replies."),
  correlation_data: messageField("MQTT 5: the correlation data."),
  preserve_expiration: z.boolean().nullish().meta({
    description:
      "MQTT 5: set the message expiry from `mqb.mqtt.message_expiry`, so that the broker discards the message after that time. Default: only with an `mqtt` input.",
    "x-mqb-side": "output",
  }),
  max_packet_size: integer(1, MAX_PACKET_BYTES).nullish().meta({
    description: "Reject messages whose packet has more bytes. Default: the limit that an MQTT 5 broker announces.",
    "x-mqb-side": "output",
  }),
});

export const schema = options.meta({
  "x-mqb-examples": [{ url: "mqtt://localhost:1883", topic: "orders" }],
  "x-mqb-plaintext": { schemes: { mqtt: "mqtts:// or tls.required", ws: "wss://" } },
  "x-mqb-groups": {
    common: "url topic qos retain",
    connection: "client_id protocol clean_session session_expiry_interval keep_subscription keep_alive_seconds",
    "message properties": "payload headers content_type message_expiry response_topic correlation_data",
  },
  "x-mqb-source": { identifiedBy: ["url", "topic"] },
});

/** The configuration of the `mqtt` endpoint. */
export type MqttConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

type Lifecycle = Pick<CheckContext, "route" | "drain">;

export function qosOf({ qos }: Config): 0 | 1 | 2 {
  return qos === 0 || qos === 2 ? qos : 1;
}

export function topicOf(config: Config, context: Pick<ProbeContext, "route">): string {
  return config.topic ?? context.route;
}

export function maxInflight(config: Config): number {
  return config.max_inflight ?? Math.min(config.queue_capacity, MAX_UINT16);
}

/** Returns the setting that makes the broker discard the session on disconnect, if any. */
export function ephemeralSetting(config: Config): string | undefined {
  if (config.clean_session) return "clean_session: true";
  return config.protocol === "v5" && config.session_expiry_interval === 0 ? "session_expiry_interval: 0" : undefined;
}

/** Whether each run continues the previous one, wherever it runs: a drain, a scheduled route or a copy. */
export function isJob({ route, drain }: Lifecycle): boolean {
  return drain !== undefined || route === COPY_ROUTE;
}

/** Whether a source leaves its shared subscription when it ends. A session that ends with its connection always does. */
export function leavesSubscription(config: Config, context: Lifecycle): boolean {
  if (!isShared(topicOf(config, context))) return false;
  return ephemeralSetting(config) !== undefined || !(config.keep_subscription ?? isJob(context));
}

/** Whether all replicas of the route have the same `client_id` by default, so that each must derive its own. */
export function derivesReplicaId(config: Config, context: Lifecycle & Pick<ProbeContext, "side">): boolean {
  const isDefault = config.client_id == null ? !config.clean_session : isRoutePosition(config.client_id);
  return isDefault && context.side === "input" && isShared(topicOf(config, context)) && !isJob(context);
}

export function isBridge({ side, routeInput }: Pick<ProbeContext, "side" | "routeInput">): boolean {
  return side === "output" && routeInput?.system?.name === "mqtt";
}

/** Whether `prevent_loops` works only within this process. */
export function mayEcho(config: Config, context: Pick<ProbeContext, "side" | "routeInput">): boolean {
  return isBridge(context) && config.protocol === "v3" && config.prevent_loops;
}

export function check(config: Config, context: CheckContext): Diagnostic[] {
  const report = new Diagnostics(checkTls(config.tls, ["tls"], "client"));
  const broker = brokerOf(config);
  if (!broker) report.error("url", "invalid MQTT URL", URL_HINT);
  if (broker?.password !== undefined && broker.username === undefined)
    report.error("password", "a password requires a user name", "set username");
  const topic = topicOf(config, context);
  // `routeInput` is undefined if the input is invalid, so allow wildcards then. The sink checks them again when it opens.
  const mayBeBridge = isBridge(context) || context.routeInput === undefined;
  const validate = context.side === "input" || (mayBeBridge && wildcardsOf(topic)) ? filterProblem : topicProblem;
  const problem = context.side === "output" && hasTokens(topic) ? undefined : validate(topic);
  if (problem) report.error("topic", `invalid topic: ${problem}`, "use a topic such as sensors/1/temperature");
  const idProblem = stringProblem(config.client_id ?? "");
  if (idProblem) report.error("client_id", `invalid client_id: ${idProblem}`, "use letters, digits and hyphens");
  if (context.side === "input") checkSharing(config, context, report);
  if (mayEcho(config, context)) report.note("protocol", V3_LOOP_RISK, V3_LOOP_REMEDY);
  if (config.qos > 2) report.warning("qos", `qos ${config.qos} acts as 1`, "use 0, 1 or 2");
  if (config.protocol === "v3" && typeof config.session_expiry_interval === "number") {
    const message = "session_expiry_interval has no effect with MQTT 3.1.1";
    report.noEffect("session_expiry_interval", message, "remove it, or use protocol: v5");
  }
  if (context.side === "output" && config.protocol === "v5" && config.session_expiry_interval && !config.client_id) {
    const message = "session_expiry_interval has no effect on a target without client_id";
    report.noEffect("session_expiry_interval", message, "remove it");
  }
  if (config.protocol === "v3" && config.preserve_expiration) {
    const message = "preserve_expiration has no effect with MQTT 3.1.1";
    report.noEffect("preserve_expiration", message, "remove it, or use protocol: v5");
  }
  if (config.require_subscriber && (config.protocol === "v3" || config.qos === 0))
    report.error(
      "require_subscriber",
      "require_subscriber needs MQTT 5 and QoS 1 or 2",
      "remove protocol: v3 and qos: 0",
    );
  checkProperties(config, report);
  return report.all;
}

function checkSharing(config: Config, context: CheckContext, report: Diagnostics): void {
  const isMember = isShared(topicOf(config, context)) && !ephemeralSetting(config);
  if (!isMember && config.keep_subscription != null) {
    const message = "keep_subscription applies only to a shared subscription with a persistent session";
    report.noEffect("keep_subscription", message, "remove it");
  }
  if (!isMember || isJob(context)) return;

  // Each value loses messages in some deployment. With QoS 0, the broker queues nothing either way.
  if (config.keep_subscription == null && config.qos !== 0) {
    const message =
      "a shared subscription needs keep_subscription, which decides where messages go while a replica is stopped";
    const hint =
      "set keep_subscription: true if every replica returns with the same client id, as a single one does, or false if another one always runs";
    report.error("keep_subscription", message, hint);
  }
  if (derivesReplicaId(config, context)) {
    const message =
      "the client id depends on the host name, so the broker keeps the share of a killed replica for a process on the same host";
    const hint = "if host names change, as in a Deployment, give each replica a client_id that its replacement reuses";
    report.note("topic", message, hint);
  }
}

function checkProperties(config: Config, report: Diagnostics): void {
  if (config.protocol === "v5" && config.format !== "raw") return;
  for (const name of ["headers", "content_type", "message_expiry", "response_topic", "correlation_data"] as const)
    if (config[name] != null) report.error(name, `${name} requires MQTT 5`, "remove protocol: v3 and format: raw");
}

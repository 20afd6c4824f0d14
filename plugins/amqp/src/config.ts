import { checkTls, tlsSchema } from "@mqb/net";
import {
  type CheckContext,
  type Diagnostic,
  Diagnostics,
  field,
  hasTokens,
  headersField,
  integer,
  messageField,
  milliseconds,
} from "@mqb/sdk";
import { readDateTime, readDuration } from "@mqb/sdk/tables";
import * as z from "zod";

/** The limit of AMQP's short strings: names, routing keys and most properties. */
export const MAX_NAME_BYTES = 255;

export const URL_PARAMETERS = ["heartbeat", "frame_max", "channel_max", "connection_timeout", "auth_mechanism"];

/** The values of `stream_offset` that every queue accepts, because it has only one position to read from. */
export const ANY_QUEUE_OFFSETS: readonly unknown[] = ["first", "next"];
/** Tests for an age in RabbitMQ's own units, which include months and years. The broker gets it as it is written. */
export const INTERVAL = /^\d+[YMDhms]$/;

const options = z.strictObject({
  url: z.string().meta({
    description: `The broker, as \`amqp[s]://user:password@host:port/vhost\`. Several \`host:port\` separated by commas are tried in order. Parameters: ${URL_PARAMETERS.map((name) => `\`${name}\``).join(", ")}.`,
    examples: ["amqp://localhost:5672"],
  }),
  queue: z.string().min(1).nullish().meta({
    description: "The queue, and the default routing key. On an output it can be a template. Default: the route name.",
    "x-mqb-template": "required",
  }),
  exchange: field(z.string(), "", {
    description: "The exchange to publish to, or to bind the queue to. A missing one is created as a topic exchange.",
  }),
  routing_key: z.string().nullish().meta({
    description: "The routing key of an output, which can be a template, or the binding key of an input.",
    "x-mqb-template": "required",
  }),
  keep_routing_key: field(z.boolean(), false, {
    description:
      "Input: add the metadata `mqb.amqp.routing_key`. Output: publish a message that has it with that key. The default of a copy to or from a file of envelopes.",
  }),
  subscribe_mode: field(z.boolean(), false, {
    description: "Broadcast through a fanout exchange named `exchange` or `queue`. Each input gets a temporary queue.",
  }),
  username: z.string().nullish().meta({ description: "Overrides the user in the URL." }),
  password: z.string().nullish().meta({ description: "Overrides the password in the URL.", secret: true }),
  tls: tlsSchema
    .nullish()
    .meta({ description: "TLS settings. A `cert_file` without a `key_file` is read as PKCS#12." }),
  no_persistence: field(z.boolean(), false, {
    description: "Publish transient messages and create non-durable queues and exchanges.",
  }),
  no_declare_queue: field(z.boolean(), false, {
    description:
      "Do not create missing queues, exchanges or bindings. Outside mq-bridge syntax, it defaults to `true`, unless you set `arguments` or a source binds its queue to an `exchange`.",
  }),
  arguments: z
    .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
    .nullish()
    .meta({
      description:
        "The arguments of a queue that mqb creates, such as `x-queue-type: quorum`. An existing queue keeps its own.",
    }),
  peek: field(z.boolean(), false, {
    description:
      "Read without removing. The messages of a classic queue become redelivered; a quorum queue is rejected, because of its delivery limit.",
    "x-mqb-side": "input",
  }),
  selective: field(z.boolean(), false, {
    description:
      "In a drain of a classic queue: remove the delivered messages, and hold rejected ones as `peek` does, so that they stay in the queue. See `unmatched` of the filter.",
    "x-mqb-side": "input",
  }),
  peek_limit: field(integer(1), 10_000, {
    description: "The most messages that `peek` holds of a classic queue. Reading more is an error.",
    "x-mqb-side": "input",
  }),
  peek_last: integer(1).nullish().meta({
    description: "With `peek`: start this many messages before the end.",
    "x-mqb-side": "input",
  }),
  stream_offset: field(z.union([z.string(), integer(0)]), "next", {
    description:
      "Where to start in a stream queue: `first`, `last` (its last chunk), `next`, an offset, a time such as `2026-01-31T12:00:00Z` (in UTC unless it has an offset), or an age such as `1h` or `7d`. RabbitMQ's units `D`, `M` and `Y` work too.",
    "x-mqb-side": "input",
  }),
  cursor_id: z.string().min(1).nullish().meta({
    description: "The name under which the position in a stream queue is stored. Other queues keep their own.",
    "x-mqb-side": "input",
  }),
  checkpoint_store: z
    .string()
    .nullish()
    .meta({
      description: "The state store for `cursor_id`.",
      examples: ["file:///var/lib/mqb/cursors.json"],
      "x-mqb-side": "input",
    }),
  require_subscriber: z.boolean().nullish().meta({
    description:
      "With `subscribe_mode`: fail a message that no queue receives, instead of discarding it. Default: `true`; in mq-bridge syntax only in a drain.",
    "x-mqb-side": "output",
  }),
  prefetch_count: field(integer(1, 65_535), 100, {
    description: "The maximum number of unacknowledged messages, which also limits the size of a batch.",
    "x-mqb-side": "input",
  }),
  max_prefetch_count: field(integer(1, 65_535), 1, {
    description:
      "If this is above `prefetch_count`, the only consumer of a queue raises its prefetch up to it, to about as many messages as the route finishes in a second, and to 16 MiB of them.",
    "x-mqb-side": "input",
  }),
  source_metadata: field(z.boolean(), false, {
    description: "Add the exchange, routing key and delivery details as `mqb.src.amqp_*` metadata.",
    "x-mqb-side": "input",
  }),
  delayed_ack: field(z.boolean(), false, {
    description: "Do not wait for publisher confirms. A failure can then lose messages.",
    "x-mqb-side": "output",
  }),
  headers: headersField("Headers"),
  priority: messageField("The priority, from 0 to 255."),
  expiration: messageField("Milliseconds after which the broker discards the message."),
  content_type: messageField("The content type."),
  content_encoding: messageField("The content encoding."),
  correlation_id: messageField("The correlation id."),
  reply_to: messageField("The queue for replies."),
  message_id: messageField("The property `message_id`, instead of mqb's message id."),
  timestamp: messageField("The timestamp, in seconds since the epoch."),
  type: messageField("The message type."),
  app_id: messageField("The id of the publishing application."),
  preserve_expiration: z.boolean().nullish().meta({
    description:
      "Set the expiration from `amqp_expiration`, so that the broker discards the message after that time. Default: only with an `amqp` input.",
    "x-mqb-side": "output",
  }),
  request_reply: field(z.boolean(), false, {
    description: "Publish each message as a request and wait for its reply.",
    "x-mqb-side": "output",
  }),
  request_timeout_ms: field(milliseconds(1), 30_000, {
    description: "How long `request_reply` waits for the replies to a batch.",
    "x-mqb-side": "output",
  }),
});

export const schema = options.meta({
  "x-mqb-examples": [{ url: "amqp://localhost:5672", queue: "orders" }],
  "x-mqb-plaintext": { schemes: { amqp: "amqps:// or tls.required" } },
  "x-mqb-groups": {
    common: "url queue exchange routing_key",
    "peek and stream queues": "peek selective peek_limit peek_last stream_offset cursor_id checkpoint_store",
    "message properties":
      "headers priority expiration content_type content_encoding correlation_id reply_to message_id timestamp type app_id",
    "request and reply": "request_reply request_timeout_ms",
  },
  "x-mqb-option-hints": {
    "declare create passive": "the queue is declared unless you set no_declare_queue=true",
    "durable persistent delivery_mode": "queues and messages are durable unless no_persistence is set",
    "x-queue-type queue_type": "write arguments.x-queue-type=quorum; an existing queue needs no type",
    "x-stream-offset offset start_from": "set stream_offset",
    "vhost virtual_host": "the virtual host is the path of the URL, as in amqp://HOST/VHOST",
  },
  "x-mqb-source": { identifiedBy: ["url", "exchange", "queue", "routing_key"] },
});

/** The `amqp` endpoint as written in a configuration. */
export type AmqpOptions = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

/** Returns one URL for each host of the broker, or none if the text is invalid. */
export function parseUrls(text: string): URL[] {
  const [, prefix, hosts, rest] = /^(amqps?:\/\/(?:[^/?#]*@)?)([^/?#]+)(.*)$/is.exec(text.trim()) ?? [];
  if (hosts === undefined || /,\s*amqps?:\/\//i.test(text)) return [];
  const texts = hosts.split(",").map((host) => prefix + host + rest);
  const urls = texts.flatMap((one) => (URL.canParse(one) ? [new URL(one)] : []));
  return urls.length === texts.length && urls.every(({ hostname }) => hostname !== "") ? urls : [];
}

export function checkName(name: string): string | undefined {
  return Buffer.byteLength(name) > MAX_NAME_BYTES ? `it is longer than ${MAX_NAME_BYTES} bytes` : undefined;
}

export function check(config: Config, { side }: CheckContext): Diagnostic[] {
  const { tls } = config;
  const report = new Diagnostics(tls?.key_file ? checkTls(tls, ["tls"], "client") : []);
  checkUrl(config, report);
  for (const name of ["queue", "exchange", "routing_key"] as const) {
    const isRoutingKey = name === "routing_key" || (name === "queue" && !config.subscribe_mode);
    const problem = checkName(config[name] ?? "");
    if (problem) report.error(name, `${name} is invalid: ${problem}`);
    if (hasTokens(config[name] ?? "") && !(side === "output" && isRoutingKey))
      report.error(name, "only the routing key of an output can be a template");
  }
  if (side === "input" && config.routing_key != null && !config.exchange && !config.subscribe_mode)
    report.error("routing_key", "routing_key binds the queue to an exchange, so it requires exchange");
  if (side === "input") checkReading(config, report);
  if (config.arguments && config.no_declare_queue && !config.subscribe_mode)
    report.noEffect("arguments", "arguments have no effect with no_declare_queue", "remove one of them");
  if (config.request_reply && config.delayed_ack)
    report.error("delayed_ack", "delayed_ack cannot be combined with request_reply");
  for (const name of ["correlation_id", "reply_to"] as const)
    if (config.request_reply && config[name] != null) report.error(name, `request_reply sets ${name} itself`);
  if (tls?.accept_invalid_certs)
    report.noEffect("tls.accept_invalid_certs", "amqp: tls.accept_invalid_certs is ignored; set tls.ca_file instead");
  return report.all;
}

function checkReading(config: Config, report: Diagnostics): void {
  const offset = String(config.stream_offset);
  const isTimeOrAge = INTERVAL.test(offset) || (readDateTime(offset) ?? readDuration(offset)) !== undefined;
  if (!/^(?:first|last|next|\d{1,15})$/.test(offset) && !isTimeOrAge) {
    const hint = "use first, last, next, an offset, a time such as 2026-01-31T12:00:00Z, or an age such as 1h";
    report.error("stream_offset", `"${offset}" is not a position in a stream`, hint);
  }
  if (config.peek_last != null && !config.peek) report.error("peek_last", "peek_last requires peek", "set peek: true");
  if (config.peek_last != null && !ANY_QUEUE_OFFSETS.includes(offset))
    report.error("stream_offset", "stream_offset cannot be combined with peek_last or --last", "remove one of them");
  if (config.peek && config.cursor_id != null)
    report.error("cursor_id", "a peek stores no position", "remove cursor_id or peek");
  if (config.checkpoint_store != null && config.cursor_id == null)
    report.error("checkpoint_store", "checkpoint_store requires cursor_id", "set cursor_id, or pass --resume");
  const hasPosition = offset !== "next" || config.peek_last != null || config.cursor_id != null;
  if (config.subscribe_mode && hasPosition)
    report.error("subscribe_mode", "a subscription has no earlier messages and no position", "read a queue instead");
}

function checkUrl(config: Config, report: Diagnostics): void {
  // An unencoded password can parse as a port and parameters, whose names would then appear in a warning.
  const url = /^amqps?:\/\/[^/?#@]*:[^/?#@]*[/?#].*@/s.test(config.url) ? undefined : parseUrls(config.url)[0];
  if (!url) {
    const remedy = config.url.includes("@") ? "; percent-encode any /, ? or # in the password" : "";
    report.error("url", `expected a URL such as amqp://host:5672/vhost or amqps://host1,host2${remedy}`);
  }
  for (const [name, value] of url?.searchParams ?? []) {
    if (!URL_PARAMETERS.includes(name)) report.warning("url", `the URL parameter "${name}" is unknown and ignored`);
    else if (!(name === "auth_mechanism" ? /^(plain|external)$/i : /^\d{1,9}$/).test(value))
      report.error("url", `"${name}" must be ${name === "auth_mechanism" ? "plain or external" : "an integer"}`);
  }
}

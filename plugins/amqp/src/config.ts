import { checkTls, tlsSchema } from "@mqb/net";
import { type CheckContext, type Diagnostic, Diagnostics, field, hasTokens, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

/** The limit of AMQP's short strings: names, routing keys and most properties. */
export const MAX_NAME_BYTES = 255;

const URL_PARAMETERS = ["heartbeat", "frame_max", "channel_max", "connection_timeout", "auth_mechanism"];

const options = z.strictObject({
  url: z.string().meta({
    description: `The broker, as \`amqp[s]://user:password@host:port/vhost\`. Parameters: ${URL_PARAMETERS.map((name) => `\`${name}\``).join(", ")}.`,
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
    description: "Do not create missing queues, exchanges or bindings.",
  }),
  prefetch_count: field(integer(1, 65_535), 100, {
    description: "The maximum number of unacknowledged messages, which also limits the size of a batch.",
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

export const schema = options.meta({ "x-mqb-source": { identifiedBy: ["url", "exchange", "queue", "routing_key"] } });

/** The `amqp` endpoint as written in a configuration. */
export type AmqpOptions = z.input<typeof schema>;
export type Config = z.output<typeof schema>;

/** Returns the broker's URL, or `undefined` if it is invalid. */
export function parseUrl(text: string): URL | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url && /^amqps?:$/.test(url.protocol) && /^[^,]+$/.test(url.hostname) ? url : undefined;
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
  if (config.request_reply && config.delayed_ack)
    report.error("delayed_ack", "delayed_ack cannot be combined with request_reply");
  if (tls?.accept_invalid_certs)
    report.noEffect("tls.accept_invalid_certs", "amqp: tls.accept_invalid_certs is ignored; set tls.ca_file instead");
  return report.all;
}

function checkUrl(config: Config, report: Diagnostics): void {
  // An unencoded password can parse as a port and parameters, whose names would then appear in a warning.
  const url = /^amqps?:\/\/[^/?#@]*:[^/?#@]*[/?#].*@/s.test(config.url) ? undefined : parseUrl(config.url);
  if (!url) {
    const remedy = config.url.includes("@") ? "; percent-encode any /, ? or # in the password" : "";
    report.error("url", `expected one broker, such as amqp://host:5672/vhost or amqps://host${remedy}`);
  }
  for (const [name, value] of url?.searchParams ?? []) {
    if (!URL_PARAMETERS.includes(name)) report.warning("url", `the URL parameter "${name}" is unknown and ignored`);
    else if (!(name === "auth_mechanism" ? /^(plain|external)$/i : /^\d{1,9}$/).test(value))
      report.error("url", `"${name}" must be ${name === "auth_mechanism" ? "plain or external" : "an integer"}`);
  }
}

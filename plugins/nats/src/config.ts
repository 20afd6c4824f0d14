import { tlsSchema } from "@mqb/net";
import { errors, headersField, integer, messageField, milliseconds } from "@mqb/sdk";
import { readDateTime } from "@mqb/sdk/tables";
import * as z from "zod";

/** Applied on use, because an explicit value must match an existing consumer while a default need not. */
export const DEFAULTS = {
  requestTimeoutMs: 30_000,
  prefetchCount: 10_000,
  inboxPrefix: "_INBOX",
} as const;

/** The value of a stream limit that has none. */
export const UNLIMITED = -1;

/** Returns `undefined` for text that is not a time in the range of `Date`. */
function dateOf(text: string): Date | undefined {
  const date = new Date(readDateTime(text)?.epochMilliseconds ?? Number.NaN);
  return Number.isNaN(date.getTime()) ? undefined : date;
}

const endTime = z.string().transform((text, context) => {
  const date = dateOf(text);
  if (!date) context.addIssue("must be a time such as 2026-01-31T12:00:00Z");
  return date ?? z.NEVER;
});
/** Yields a sequence, a time, or the negated number of messages before the end. */
const startPosition = z.union([z.string(), z.int()]).transform((value, context) => {
  if (value === "earliest") return 1;
  if (value === "latest") return 0;
  if (/^-?[1-9]\d{0,14}$/.test(`${value}`)) return Number(value);
  const date = dateOf(`${value}`);
  if (date) return date;
  context.addIssue(
    "must be earliest, latest, a stream sequence, a time such as 2026-01-31T12:00:00Z, or -N for the last N messages",
  );
  return z.NEVER;
});
const limit = integer(UNLIMITED)
  .refine((value) => value !== 0, "must be at least 1, or -1 for no limit")
  .nullish();
const text = z.string().min(1).nullish();
const flag = z.boolean().nullish();
const count = integer(1).nullish();
const input = { "x-mqb-side": "input" };
const output = { "x-mqb-side": "output" };

export const natsSchema = z
  .strictObject({
    url: z
      .string()
      .min(1)
      .meta({
        description:
          "The server, or a comma-separated list of a cluster's servers. `tls://` enables TLS. May include a user and password, or a token.",
        examples: ["nats://localhost:4222", "tls://n1:4222,tls://n2:4222"],
      }),
    subject: text.meta({
      "x-mqb-template": "required",
      description:
        "The subject; `*` matches one token and `>` all remaining ones. On an output it can be a template, or a wildcard that sends each message to the subject it was read from. Default: the route's name.",
      examples: ["orders.new", "orders.>", "orders.${payload:region}"],
    }),
    stream: text.meta({
      description:
        "The JetStream stream. A missing stream is created with the subjects `<stream>.>`, or with `subject` if that has a wildcard. With `no_jetstream` it names the queue group. An output, or an input with `subscriber_mode` or `durable`, may omit it to use the stream that captures the subject.",
      examples: ["orders"],
    }),
    durable: text.meta({
      ...input,
      description:
        "Name of the durable pull consumer. An existing one is used unchanged, with its own filter; a missing one is created. Default: `mq-bridge-<stream>-<subject>`. Outside mq-bridge syntax, a route has `mqb-route-ROUTE`.",
      examples: ["billing"],
    }),
    username: text.meta({ description: "User name." }),
    password: z.string().nullish().meta({ secret: true, description: "Password." }),
    token: text.meta({ secret: true, description: "Authentication token. Takes precedence over `username`." }),
    nkey_seed: text.meta({ secret: true, description: "Seed of a user NKey." }),
    creds_file: text.meta({
      "x-mqb-file": true,
      description: "Credentials file with a user's JWT and seed.",
      examples: ["/etc/mqb/bridge.creds"],
    }),
    tls: tlsSchema.nullish().meta({ description: "TLS settings. A `tls://` url also enables TLS." }),
    tls_first: flag.meta({
      default: false,
      description: "Start with the TLS handshake, for a server with `handshake_first` or a TLS proxy. Enables TLS.",
    }),
    inbox_prefix: text.meta({
      default: DEFAULTS.inboxPrefix,
      description:
        "The prefix of the subjects on which mqb receives responses. The user must be allowed to subscribe to `<prefix>.>`.",
      examples: ["_INBOX_billing"],
    }),
    domain: text.meta({
      description:
        "The JetStream domain of the stream, such as that of the hub if `url` is a leaf node. Default: that of the server.",
      examples: ["hub"],
    }),
    request_reply: flag.meta({
      ...output,
      default: false,
      description: "Send each message as a core NATS request and return the response as its reply.",
    }),
    request_timeout_ms: milliseconds(1)
      .nullish()
      .meta({ ...output, default: DEFAULTS.requestTimeoutMs, description: "Response timeout for `request_reply`." }),
    delayed_ack: flag.meta({
      ...output,
      default: false,
      description: "Do not wait for the stream's ack. A message that the stream rejects later is logged and lost.",
    }),
    deduplicate: flag.meta({
      ...output,
      default: false,
      description:
        "Send the metadata `Nats-Msg-Id`, or else the message id, as that header. The stream discards duplicates within its duplicate window (2 minutes by default).",
    }),
    msg_id: messageField(
      "The header `Nats-Msg-Id`, by which the stream discards duplicates. Implies `deduplicate`.",
    ).meta({ "x-mqb-field-name": true }),
    headers: headersField("Headers"),
    strip_prefix: text.meta({
      ...output,
      description:
        "With a wildcard `subject`: remove these leading tokens from the subject that a message was read from. The result must match `subject`.",
      examples: ["tenant.a"],
    }),
    strict_stream: flag.meta({
      ...output,
      default: false,
      description:
        "Fail if a message would be stored in another stream than `stream`, or if the stream has interest retention and no consumer. A drain checks the latter unless you write `false`.",
    }),
    no_jetstream: flag.meta({
      default: false,
      description: "Use core NATS: messages are not stored and reach only current subscribers.",
    }),
    subscriber_mode: flag.meta({
      ...input,
      default: false,
      description:
        "Deliver every message to every reader: use an ephemeral consumer instead of the shared durable one, or with `no_jetstream` no queue group.",
    }),
    source_metadata: flag.meta({
      ...input,
      default: false,
      description: "Add the metadata `mqb.src.nats_subject` and, for a stream, `mqb.src.nats_stream_sequence`.",
    }),
    stream_subject: text.meta({
      description:
        "The subject that a stream which mqb creates captures. It must include `subject`. Default: see `stream`.",
      examples: ["orders.>"],
    }),
    stream_max_messages: limit.meta({
      default: UNLIMITED,
      description: "Message limit of a stream that mqb creates; -1 for none. The oldest messages are discarded first.",
    }),
    stream_max_bytes: limit.meta({
      default: UNLIMITED,
      description: "Size limit of a stream that mqb creates; -1 for none. The oldest messages are discarded first.",
    }),
    stream_replicas: integer(1, 5)
      .nullish()
      .meta({ default: 1, description: "Number of replicas of a stream that mqb creates. Use 3 on a cluster." }),
    deliver_policy: z
      .enum(["all", "last", "new", "last_per_subject"])
      .nullish()
      .meta({
        ...input,
        default: "all",
        description:
          "Where a new consumer starts: at the first, the last or the next message, or the last of each subject.",
      }),
    start_from: startPosition.nullish().meta({
      ...input,
      description:
        "Where a new consumer starts: `earliest`, `latest`, a stream sequence, a time (in UTC unless it has an offset), or `-N` for the last N messages that match `subject`. A copy also accepts an age such as `1h`.",
      examples: [-5, 1000, "2026-01-31T12:00:00Z"],
    }),
    until: endTime.nullish().meta({
      ...input,
      description:
        "End before the first message that was stored at or after this time (in UTC unless it has an offset). Requires `drain_end: backlog`, as in a copy.",
      examples: ["2026-01-31T13:00:00Z"],
    }),
    allow_work_queue: flag.meta({
      ...input,
      default: true,
      description:
        "Consume a work-queue stream, which deletes each acknowledged message. A copy with `--filter` sets `false`.",
    }),
    peek: flag.meta({
      ...input,
      default: false,
      description:
        "Read without changing the stream or a durable consumer, and leave no consumer behind. Safe for work queues.",
    }),
    prefetch_count: count.meta({
      ...input,
      default: DEFAULTS.prefetchCount,
      description:
        "Maximum number of unacknowledged messages (the consumer's `max_ack_pending`); the default is lowered to the server's limit. With `no_jetstream`: the size of the receive buffer (default 65,536); overflow is dropped and counted.",
    }),
    max_deliveries: count.meta({
      ...input,
      description:
        "Terminate a JetStream message, and count it as dropped, after this many deliveries in which it has used up the route's `max_attempts`. Lost connections, throttling and restarts do not count. A route that keeps an order or has a `dead_letter` rejects this option. Default: no limit.",
      examples: [5],
    }),
    shared: flag.meta({
      default: true,
      description: "Share one connection between endpoints with the same connection settings.",
    }),
  })
  .meta({
    "x-mqb-plaintext": {
      schemes: { nats: "tls:// or tls.required" },
      tokenSchemes: ["nats"],
      // An NKey seed only signs a challenge.
      localSecrets: ["nkey_seed"],
    },
    "x-mqb-groups": {
      common: "url subject stream durable start_from no_jetstream",
      connection: "nkey_seed creds_file tls_first inbox_prefix domain",
      "stream creation": "stream_subject stream_max_messages stream_max_bytes stream_replicas",
      "request and reply": "request_reply request_timeout_ms",
    },
    "x-mqb-option-hints": {
      group: "name a JetStream consumer with durable=NAME",
      "queue queue_group": "with no_jetstream=true, stream=NAME selects the queue group mq-bridge-NAME",
      "jetstream core": "JetStream is the default; set no_jetstream=true for core NATS",
      "kv bucket":
        "a key-value bucket is the stream KV_NAME; for its current keys and values, end the source with '?stream=KV_NAME&deliver_policy=last_per_subject|edit?wrap=value&set.key=${metadata:mqb.src.nats_subject}' and pass --drain --filter 'headers[\"KV-Operation\"] IS NULL'",
    },
    "x-mqb-source": { identifiedBy: ["url", "subject"] },
  });

/** The configuration of a `nats` endpoint. */
export type NatsOptions = z.input<typeof natsSchema>;
/** A validated configuration. */
export type NatsConfig = z.output<typeof natsSchema>;

/** The options that select a connection and a JetStream domain. */
export const CONNECTION_FIELDS = [
  "url",
  "username",
  "password",
  "token",
  "nkey_seed",
  "creds_file",
  "tls",
  "tls_first",
  "inbox_prefix",
  "domain",
] as const satisfies readonly (keyof NatsConfig)[];

/** Returns a field that the schema leaves optional but the endpoint needs. */
export function required(config: NatsConfig, field: "subject" | "stream"): string {
  const value = config[field];
  if (value == null) throw errors.INVALID_CONFIG({ target: "the nats endpoint", reason: `nats.${field} is missing` });
  return value;
}

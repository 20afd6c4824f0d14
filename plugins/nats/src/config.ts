import { tlsSchema } from "@mqb/net";
import { errors, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

/** Applied on use, because an explicit value must match an existing consumer while a default need not. */
export const DEFAULTS = {
  requestTimeoutMs: 30_000,
  streamMaxMessages: 1_000_000,
  streamMaxBytes: 1024 ** 3,
  prefetchCount: 10_000,
} as const;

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
        "The JetStream stream. A missing stream is created with the subjects `<stream>.>`, or with `subject` if that has a wildcard. Required on an input; with `no_jetstream` it names the queue group. An output without it uses the stream that captures the subject.",
      examples: ["orders"],
    }),
    durable: text.meta({
      ...input,
      description:
        "Name of the durable pull consumer. An existing one is used unchanged, with its own filter; a missing one is created. Default: `mq-bridge-<stream>-<subject>`.",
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
    stream_max_messages: count.meta({
      default: DEFAULTS.streamMaxMessages,
      description: "Message limit of a stream that mqb creates. The oldest messages are discarded first.",
    }),
    stream_max_bytes: count.meta({
      default: DEFAULTS.streamMaxBytes,
      description: "Size limit of a stream that mqb creates. The oldest messages are discarded first.",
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
    prefetch_count: count.meta({
      ...input,
      default: DEFAULTS.prefetchCount,
      description:
        "Maximum number of unacknowledged messages (the consumer's `max_ack_pending`). With `no_jetstream`: the size of the receive buffer (default 65,536); overflow is dropped and counted.",
    }),
    max_deliveries: count.meta({
      ...input,
      description:
        "Terminate a JetStream message, and count it as dropped, after it has failed this many times. Lost connections, throttling and restarts do not count. Default: no limit.",
      examples: [5],
    }),
    shared: flag.meta({
      default: true,
      description: "Share one connection between endpoints with the same connection settings.",
    }),
  })
  .meta({ "x-mqb-source": { identifiedBy: ["url", "subject"] } });

/** The configuration of a `nats` endpoint. */
export type NatsOptions = z.input<typeof natsSchema>;
/** A validated configuration. */
export type NatsConfig = z.output<typeof natsSchema>;

/** Returns a field that the schema leaves optional but the endpoint needs. */
export function required(config: NatsConfig, field: "subject" | "stream"): string {
  const value = config[field];
  if (value == null) throw errors.INVALID_CONFIG({ target: "the nats endpoint", reason: `nats.${field} is missing` });
  return value;
}

import { tlsSchema } from "@mqb/net";
import { literalsOf } from "@mqb/sdk";
import * as z from "zod";
import { parseBrokers } from "./client/settings.ts";

const text = z.string().min(1).nullish();
const optionList = z
  .array(
    z.tuple([
      z.string().min(1),
      z.union([z.string(), z.number(), z.boolean()]).transform((value): string => `${value}`),
    ]),
  )
  .nullish();
/** Valid topic names. */
export const TOPIC = /^(?!\.{1,2}$)[a-zA-Z0-9._-]{1,249}$/;
const topicName = z.string().superRefine((value, context) => {
  try {
    if (isPattern(value)) new RegExp(value);
    else if (!TOPIC.test(literalsOf(value).join("x")))
      context.addIssue(
        "is not a valid Kafka topic name: at most 249 letters, digits, dots, underscores and hyphens, or a pattern that begins with ^",
      );
  } catch (error) {
    context.addIssue(`is not a valid topic pattern: ${(error as Error).message}`);
  }
});

/** As in librdkafka, a topic that begins with `^` is a regular expression. */
export function isPattern(topic: string): boolean {
  return topic.startsWith("^");
}

/** An OAuth access token. */
export interface KafkaToken {
  readonly token: string;
  /** SASL extensions (KIP-342), such as Confluent Cloud's `logicalCluster`. */
  readonly extensions?: Readonly<Record<string, string>>;
}

/**
 * Supplies the token for SASL OAUTHBEARER. Called for every new connection and shortly before a session expires, so it
 * should cache. `signal` aborts after `socket.connection.setup.timeout.ms`. If it throws, the route reconnects with backoff.
 */
export type KafkaTokenProvider = (signal: AbortSignal) => string | KafkaToken | Promise<string | KafkaToken>;

// `z.custom` has no JSON Schema form.
const tokenProvider = z
  .unknown()
  .refine((value) => typeof value === "function", "must be a function; in YAML, use `oauth2`") as z.ZodType<
  KafkaTokenProvider,
  KafkaTokenProvider
>;

const oauth2 = z.strictObject({
  token_url: z.url({ protocol: /^https?$/ }).meta({
    description: "Token endpoint of the identity provider.",
    examples: ["https://login.example.com/oauth2/token"],
  }),
  client_id: z.string().min(1).meta({ description: "Client id." }),
  client_secret: z.string().min(1).meta({ secret: true, description: "Client secret." }),
  scope: text.meta({ description: "Scopes to request, separated by spaces." }),
  audience: text.meta({ description: "Audience to request, if the provider requires one." }),
  extensions: z
    .record(z.string().regex(/^(?!auth$)[A-Za-z]+$/), z.string())
    .nullish()
    .meta({ description: "SASL extensions sent to the broker, such as `logicalCluster`." }),
});

const isoTime = z.union([z.iso.datetime({ offset: true }), z.iso.date()]);
const startPosition = z.union([z.string(), z.int()]).transform((value, context) => {
  if (value === "earliest" || value === "latest") return value;
  // At least 12 digits: an offset or a time in seconds would silently mean "earliest".
  if (/^\d{12,15}$/.test(`${value}`)) return Number(value);
  if (isoTime.safeParse(value).success) return Math.max(0, Date.parse(`${value}`));
  context.addIssue(
    "must be `earliest`, `latest`, a time such as 2026-01-31T12:00:00Z, or milliseconds since the epoch",
  );
  return z.NEVER;
});

const brokerList = z
  .string()
  .refine((value) => parseBrokers(value) !== undefined, "is not a list of brokers: `host:port,host:port`")
  .nullish();

export const DEFAULT_PARTITIONS = 6;

export const kafkaSchema = z
  .strictObject({
    url: brokerList.meta({
      description: "Bootstrap brokers, separated by commas. Required unless `brokers` is set.",
      examples: ["k1:9092,k2:9092"],
    }),
    brokers: brokerList.meta({ description: "Alias of `url`." }),
    topic: z
      .union([topicName, z.array(topicName).min(1)])
      .nullish()
      .meta({
        description:
          "The topic. Default: the route name. An input may list several, and regular expressions that begin with `^`. An output accepts a template.",
        "x-mqb-template": "required",
        examples: ["orders"],
      }),
    username: text.meta({
      description: "SASL user name. Implies TLS unless `security.protocol` is set.",
    }),
    password: z.string().nullish().meta({ secret: true, description: "SASL password." }),
    oauth2: oauth2.nullish().meta({
      description:
        "Authenticate with SASL OAUTHBEARER and the OAuth 2.0 client credentials grant. Implies TLS, like `username`.",
    }),
    token_provider: tokenProvider.nullish().meta({
      advanced: true,
      description: "TypeScript only: a function that returns the token for SASL OAUTHBEARER.",
    }),
    tls: tlsSchema.nullish().meta({ description: "TLS settings and client certificate." }),
    group_id: text.meta({
      "x-mqb-side": "input",
      description:
        "Consumer group that shares the partitions and keeps the position. Without it the input reads every partition and commits nothing.",
      examples: ["billing"],
    }),
    start_from: startPosition.nullish().meta({
      "x-mqb-side": "input",
      description:
        "Where to start in a partition without a committed offset: `earliest`, `latest`, an ISO 8601 time or milliseconds since the epoch. Default: `earliest` with a `group_id` or in a drain, otherwise `latest`.",
      examples: ["2026-01-31T12:00:00Z"],
    }),
    source_metadata: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      default: false,
      description:
        "Add the source position as `mqb.src.kafka_topic`, `_partition`, `_offset`, and as `mqb.kafka.topic`, `.partition`, `.offset`, which outputs also write.",
    }),
    delayed_ack: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description: "Acknowledge without waiting for the brokers. Faster, but rejected messages are lost.",
    }),
    producer_options: optionList.meta({
      "x-mqb-side": "output",
      description: "librdkafka options as `[name, value]` pairs.",
      examples: [[["compression.type", "zstd"]]],
    }),
    consumer_options: optionList.meta({
      "x-mqb-side": "input",
      description: "librdkafka options as `[name, value]` pairs.",
      examples: [[["auto.offset.reset", "latest"]]],
    }),
    shared: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description: "Outputs with the same connection settings use one producer.",
    }),
    partitions: z.int().min(1).max(100_000).nullish().meta({
      "x-mqb-side": "output",
      default: DEFAULT_PARTITIONS,
      description: "Partitions of a topic that the output creates.",
    }),
    replication_factor: z.int().min(1).max(32_767).nullish().meta({
      "x-mqb-side": "output",
      description: "Replicas of a topic that the output creates. Default: the broker's `default.replication.factor`.",
    }),
    create_topic: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description: "Create the topic if it does not exist.",
    }),
    partition_key: text.meta({
      "x-mqb-side": "output",
      "x-mqb-template": "required",
      description:
        "The record's key: the name of a metadata entry or top-level payload field, or a template. Default: the key of a record read from Kafka, the primary key of a change event, or the message id.",
      examples: ["customer_id", "${payload:customer.id}"],
    }),
    preserve_timestamp: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description:
        "Keep the timestamp of a record read from Kafka instead of using the current time. Default: true, except in a `dlq`.",
    }),
    transactional_id: text.meta({
      "x-mqb-side": "output",
      description:
        "Write records and the offsets of the kafka input in one transaction, so that each message takes effect once. Must be unique to each running instance.",
      examples: ["orders-to-billing-1"],
    }),
  })
  .meta({
    "x-mqb-source": { identifiedBy: ["url", "topic"], mustDiffer: ["group_id"] },
    "x-mqb-credentials-imply-tls": true,
  })
  .transform(({ url, brokers, ...rest }, context) => {
    const rejectOption = (at: string, message: string): never => {
      context.addIssue({ code: "custom", path: [at], message });
      return z.NEVER;
    };
    if (url != null && brokers != null)
      return rejectOption("brokers", "`brokers` is an alias of `url`: set only one of them");
    const bootstrap = url ?? brokers;
    if (bootstrap == null) return rejectOption("url", "a kafka endpoint needs a `url`");
    return { ...rest, url: bootstrap };
  });

export type KafkaConfig = z.output<typeof kafkaSchema>;
/** The options of a kafka endpoint before validation. */
export type KafkaOptions = z.input<typeof kafkaSchema>;

export function topicsOf(config: KafkaConfig, route: string): readonly string[] {
  const { topic } = config;
  return typeof topic === "string" ? [topic] : (topic ?? [route]);
}

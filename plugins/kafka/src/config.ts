import { tlsSchema } from "@mqb/net";
import { headersField, isTemplate, messageField } from "@mqb/sdk";
import { literalsOf } from "@mqb/sdk/unstable";
import * as z from "zod";
import { parseBrokers } from "./client/settings.ts";
import { withOptionFields } from "./options/fields.ts";
import { PARTITIONERS, type PartitionerName } from "./wire/partitioner.ts";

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

/** The search for the newest records keeps their offsets in memory. */
const MAX_NEWEST = 1_000_000;
const isoTime = z.union([z.iso.datetime({ offset: true }), z.iso.date()]);

/** Milliseconds since the epoch. A number needs 12 digits: an offset or a time in seconds would silently mean 1970. */
function timeOf(value: string | number): number | undefined {
  if (/^\d{12,15}$/.test(`${value}`)) return Number(value);
  return isoTime.safeParse(value).success ? Math.max(0, Date.parse(`${value}`)) : undefined;
}

const endTime = z.union([z.string(), z.int()]).transform((value, context) => {
  const time = timeOf(value);
  if (time === undefined)
    context.addIssue("must be a time such as 2026-01-31T12:00:00Z, or milliseconds since the epoch");
  return time ?? z.NEVER;
});

const startPosition = z.union([z.string(), z.int()]).transform((value, context) => {
  if (value === "earliest" || value === "beginning") return "earliest";
  if (value === "latest" || value === "end") return "latest";
  if (/^-[1-9]\d*$/.test(`${value}`) && -Number(value) <= MAX_NEWEST) return Number(value);
  const time = timeOf(value);
  if (time !== undefined) return time;
  context.addIssue(
    "must be `earliest`, `latest`, a time such as 2026-01-31T12:00:00Z, milliseconds since the epoch, or -N for the newest N records (at most 1,000,000)",
  );
  return z.NEVER;
});

const partitionNumber = z.union([z.int().min(0), z.string()]).transform((value, context) => {
  if (/^\d{1,9}$/.test(`${value}`)) return Number(value);
  if (!isTemplate(`${value}`)) context.addIssue("must be a partition number, or on an output a template");
  return `${value}`;
});

const brokerList = z
  .string()
  .refine((value) => parseBrokers(value) !== undefined, "is not a list of brokers: `host:port,host:port`")
  .nullish();

/** The fields that librdkafka options can make invalid. */
const optionFields = z.object({ url: brokerList, oauth2: oauth2.nullish() });

export const DEFAULT_PARTITIONS = 6;

export const kafkaSchema = z
  .strictObject({
    url: brokerList.meta({
      description:
        "Bootstrap brokers, separated by commas. Required unless `brokers` or the option `bootstrap.servers` is set.",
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
        "Where to start in a partition without a committed offset: `earliest`, `latest`, an ISO 8601 time or milliseconds since the epoch; in a copy also an age such as `1h`. Without a group, `-N` starts at the newest N records of all partitions together. Default: `earliest` with a `group_id`, in a drain or in a copy, otherwise `latest`.",
      examples: ["2026-01-31T12:00:00Z", -5],
    }),
    until: endTime.nullish().meta({
      "x-mqb-side": "input",
      description:
        "End each partition before its first record at or after this ISO 8601 time, or milliseconds since the epoch. Requires `peek` and a drain, which are the defaults of a copy with it.",
      examples: ["2026-01-31T13:00:00Z"],
    }),
    offset: z.int().min(-MAX_NEWEST).nullish().meta({
      "x-mqb-type-hint": "for the beginning or the end, set start_from to earliest or latest",
      "x-mqb-side": "input",
      description:
        "Instead of `start_from`: start at this offset in each partition without a committed one. `-N` is the same as `start_from: -N`.",
    }),
    partition: partitionNumber.nullish().meta({
      "x-mqb-template": "required",
      description:
        "Input: read only this partition; requires `peek`. Output: write to this partition; may be a template.",
    }),
    peek: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      default: false,
      description:
        "Read every partition without joining a group or committing. With `group_id`, start at that group's offsets. The default of a copy without a group.",
    }),
    key_field: z
      .string()
      .regex(/^\s*[^,\s][^,]*(?:,\s*[^,\s][^,]*)*$/, "must be a field name, or several separated by commas")
      .nullish()
      .meta({
        "x-mqb-side": "input",
        description:
          "Read records as changes of rows: a JSON value upserts the row with the record's key, and a tombstone deletes it. Names the field that holds the key, or all fields of a key that is a JSON object, separated by commas. A value that lacks them gets them.",
        examples: ["id", "tenant,id"],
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
      description:
        "Partitions of a topic that the output creates. A copy without a key creates one, or as many as its source topic has.",
    }),
    replication_factor: z.int().min(1).max(32_767).nullish().meta({
      "x-mqb-side": "output",
      description: "Replicas of a topic that the output creates. Default: the broker's `default.replication.factor`.",
    }),
    retention_ms: z.int().min(-1).nullish().meta({
      "x-mqb-side": "output",
      description:
        "`retention.ms` of a topic that the output creates; -1 is unlimited. Default: the broker's; -1 in a copy that restores a `file:` or sets `timestamp`, because old records would expire at once.",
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
    key: text.meta({
      "x-mqb-side": "output",
      "x-mqb-template": "required",
      description:
        "The record's key: a payload field or a template. Unlike with `partition_key`, a message without that field fails.",
      examples: ["customer.id", "${payload:region}-${payload:id}"],
    }),
    value: text.meta({
      "x-mqb-side": "output",
      "x-mqb-template": "required",
      description:
        "The record's value instead of the whole payload: a payload field or a template. A null is a tombstone.",
      examples: ["${payload:value}"],
    }),
    tombstone: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description: "Write each message as a tombstone, which deletes its `key` from a compacted topic.",
    }),
    timestamp: messageField(
      "The record's timestamp: milliseconds since the epoch, or an ISO 8601 time, by default in UTC.",
    ),
    headers: headersField("Headers"),
    partitioner: z.enum(PARTITIONERS).nullish().meta({
      "x-mqb-side": "output",
      description:
        "How a key selects its partition, by librdkafka's name. `murmur2_random` matches Java clients. Default: `murmur2_random` with `key`, in a copy and in a short route; otherwise `consistent_random`.",
    }),
    preserve_partition: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description:
        "Write a record of the kafka input to the partition with the same number, if both topics have as many. The default of a copy between topics.",
    }),
    copy_topic_config: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description:
        "Create a missing topic with the partition count and the settings of the kafka input's topic. The default of a copy between topics.",
    }),
    id_key: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description:
        "Use the message id as the key of a message that has none. With `false`, as in a copy, it has no key.",
    }),
    id_header: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description:
        "Add the header `mq_bridge.message_id`. With `false`, as in a copy between topics, only a record that had it keeps it.",
    }),
    preserve_timestamp: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description:
        "Keep the timestamp of a record read from Kafka instead of using the current time. Default: true, except for dead letters.",
    }),
    transactional_id: text.meta({
      "x-mqb-side": "output",
      description:
        "Write records and the offsets of the kafka input in one transaction, so that each message takes effect once. Must be unique to each running instance.",
      examples: ["orders-to-billing-1"],
    }),
  })
  .meta({
    "x-mqb-option-hints": {
      compression: "write compression.type: in a URI as a parameter, otherwise in producer_options",
      "pk_mode pk_fields delete_enabled tombstones":
        "set key_field=id on the input: records then upsert the row with their key, and tombstones delete it; an output writes them with tombstone=true",
      "parse_key key_separator key_delimiter":
        "read the lines as JSON or CSV, and name their fields: key=FIELD&value=FIELD",
      "security_protocol sasl_mechanism sasl_mechanisms":
        "write security.protocol or sasl.mechanism: in a URI as a parameter, otherwise in consumer_options or producer_options",
    },
    "x-mqb-examples": [{ url: "localhost:9092", topic: "orders", group_id: "billing" }],
    "x-mqb-groups": {
      record: "value tombstone timestamp partition headers",
      common: "url topic group_id start_from peek key_field key",
      "topic creation": "create_topic partitions replication_factor retention_ms copy_topic_config",
    },
    "x-mqb-source": { identifiedBy: ["url", "topic"], mustDiffer: ["group_id"] },
    "x-mqb-plaintext": { selectedBy: "^security\\.protocol,.*plaintext$" },
    "x-mqb-credentials-imply-tls": true,
  })
  .transform((written, context) => {
    const { config, problems } = withOptionFields(written);
    const issues = optionFields.safeParse(config).error?.issues ?? [];
    for (const { path, message } of [...problems, ...issues]) context.addIssue({ code: "custom", path, message });
    if (problems.length + issues.length > 0) return z.NEVER;

    const { url, brokers, ...rest } = config;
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

/** The effective `partition_key`. */
export function keyOption({ key, partition_key }: KafkaConfig): string | null | undefined {
  if (key == null) return partition_key;
  return fieldTemplate(key);
}

/** The template for an option that is a template or the name of a payload field. */
export function fieldTemplate(option: string): string {
  return isTemplate(option) ? option : `\${payload:${option}}`;
}

/** The N of `start_from: -N` or `offset: -N`. */
export function newestCount({ start_from, offset }: KafkaConfig): number | undefined {
  const start = offset ?? start_from;
  return typeof start === "number" && start < 0 ? -start : undefined;
}

export function topicsOf(config: KafkaConfig, route: string): readonly string[] {
  const { topic } = config;
  return typeof topic === "string" ? [topic] : (topic ?? [route]);
}

/**
 * With `key`, every form of a route partitions like a copy, so that a backfill and a live route send a key to one partition.
 * mq-bridge has no such option, so its configurations keep librdkafka's default.
 */
export function partitionerOption({ key, partitioner, producer_options }: KafkaConfig): PartitionerName | undefined {
  if (partitioner != null) return partitioner;

  const isProducerOption = producer_options?.some(([name]) => name === "partitioner");
  return key == null || isProducerOption ? undefined : "murmur2_random";
}

import { tlsSchema } from "@mqb/net";
import { headersField, isTemplate, messageField } from "@mqb/sdk";
import { readDateTime } from "@mqb/sdk/tables";
import { compilePattern, literalsOf, PATTERN_HINT } from "@mqb/sdk/unstable";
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
    if (isPattern(value)) compilePattern(value);
    else if (!TOPIC.test(literalsOf(value).join("x")))
      context.addIssue(
        "is not a valid Kafka topic name: at most 249 letters, digits, dots, underscores and hyphens, or a pattern that begins with ^",
      );
  } catch (error) {
    context.addIssue(`is not a valid topic pattern: ${(error as Error).message}; ${PATTERN_HINT}`);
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
    description: "The URL at which the identity provider issues access tokens.",
    examples: ["https://login.example.com/oauth2/token"],
  }),
  client_id: z.string().min(1).meta({ description: "The client ID that the identity provider gave you." }),
  client_secret: z.string().min(1).meta({ secret: true, description: "The secret of that client." }),
  scope: text.meta({ description: "Scopes to request, separated by spaces." }),
  audience: text.meta({ description: "Audience to request, if the provider requires one." }),
  extensions: z
    .record(z.string().regex(/^(?!auth$)[A-Za-z]+$/), z.string())
    .nullish()
    .meta({ description: "SASL extensions sent to the broker, such as `logicalCluster`." }),
});

/** The search for the newest records keeps their offsets in memory. */
const MAX_NEWEST = 1_000_000;

/** Milliseconds since the epoch. A number needs 12 digits: an offset or a time in seconds would silently mean 1970. */
function timeOf(value: string | number): number | undefined {
  if (/^\d{12,15}$/.test(`${value}`)) return Number(value);
  const time = readDateTime(`${value}`);
  return time && Math.max(0, time.epochMilliseconds);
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
  if (!isTemplate(`${value}`)) context.addIssue("must be a partition number, or on a target a template");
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
        "The brokers to connect to first, separated by commas. Required unless you set `brokers` or librdkafka's `bootstrap.servers`.",
      examples: ["k1:9092,k2:9092"],
    }),
    brokers: brokerList.meta({ description: "Alias of `url`." }),
    topic: z
      .union([topicName, z.array(topicName).min(1)])
      .nullish()
      .meta({
        description:
          "The topic to read or write. A source also accepts a list of topics, and regular expressions that begin with `^`, such as `^orders-.*`. A target also accepts a template, such as `orders-${payload:region}`. Default in mq-bridge syntax: the route's name.",
        "x-mqb-template": "required",
        examples: ["orders"],
      }),
    username: text.meta({
      description: "The SASL user name. Setting it turns TLS on, unless you also set `security.protocol`.",
    }),
    password: z.string().nullish().meta({ secret: true, description: "The SASL password." }),
    oauth2: oauth2.nullish().meta({
      description:
        "Authenticate with SASL OAUTHBEARER, using the OAuth 2.0 client credentials grant. Setting it turns TLS on, unless you also set `security.protocol`.",
    }),
    token_provider: tokenProvider.nullish().meta({
      advanced: true,
      description:
        "A function that returns the access token for SASL OAUTHBEARER. It can be set only in TypeScript; in YAML, use `oauth2`.",
    }),
    tls: tlsSchema.nullish().meta({ description: "TLS settings and client certificate." }),
    group_id: text.meta({
      "x-mqb-side": "input",
      description:
        "The consumer group, whose consumers share the partitions and resume at its committed offsets. A route uses `mqb-route-NAME` by default. `mqb copy` without `--resume` has no default group, and commits nothing. In mq-bridge syntax, each process without one reads every partition, and resumes through a generated group that it keeps under `.mqb/`.",
      examples: ["billing"],
    }),
    start_from: startPosition.nullish().meta({
      "x-mqb-side": "input",
      description:
        "Where to start reading a partition that has no committed offset. Write `earliest`, `latest`, an ISO 8601 time (in UTC unless it has an offset), milliseconds since the epoch, or an age such as `1h` (not in mq-bridge syntax). Without a group, `-5` starts at the newest five records of the whole topic. Default: `earliest`, but in mq-bridge syntax without `group_id` or `--drain`, the end of the topic at the first start. If you set it without a group, it applies at every start.",
      examples: ["2026-01-31T12:00:00Z", -5],
    }),
    until: endTime.nullish().meta({
      "x-mqb-side": "input",
      description:
        "Stop reading each partition before its first record at or after this time. Write an ISO 8601 time (in UTC unless it has an offset) or milliseconds since the epoch. It requires `peek` and `--drain`, which `mqb copy` without a group sets for you.",
      examples: ["2026-01-31T13:00:00Z"],
    }),
    offset: z.int().min(-MAX_NEWEST).nullish().meta({
      "x-mqb-type-hint": "for the beginning or the end, set start_from to earliest or latest",
      "x-mqb-side": "input",
      description:
        "Start at this offset in each partition that has no committed offset. Use it instead of `start_from`. A negative number counts from the end: `-5` is the same as `start_from: -5`.",
    }),
    partition: partitionNumber.nullish().meta({
      "x-mqb-template": "required",
      description:
        "The one partition to read or write. A source also needs `peek`, because a group assigns its own partitions. A target accepts a template, such as `${payload:shard}`.",
    }),
    peek: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      default: false,
      description:
        "Read without joining a group or committing offsets, so that other consumers are not affected. With `group_id`, reading starts at that group's offsets. `mqb copy` turns it on unless you set `group_id` or `--resume`.",
    }),
    key_field: z
      .string()
      .regex(/^\s*[^,\s][^,]*(?:,\s*[^,\s][^,]*)*$/, "must be a field name, or several separated by commas")
      .nullish()
      .meta({
        "x-mqb-side": "input",
        description:
          "Treat each record as a change to the row whose key is in this field. A JSON value upserts the row, and a tombstone deletes it, as in a compacted topic. If the value lacks the field, mqb fills it from the record's key. For a key that is a JSON object, list all its fields, separated by commas.",
        examples: ["id", "tenant,id"],
      }),
    source_metadata: z.boolean().nullish().meta({
      "x-mqb-side": "input",
      default: false,
      description:
        "Add each record's topic, partition and offset as the metadata `mqb.src.kafka_topic`, `mqb.src.kafka_partition` and `mqb.src.kafka_offset`. They are also added as `mqb.kafka.topic`, `mqb.kafka.partition` and `mqb.kafka.offset`, which a target writes like other metadata.",
    }),
    delayed_ack: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description:
        "Acknowledge each message without waiting for the brokers to confirm it. This is faster, but a message that they reject is lost.",
    }),
    producer_options: optionList.meta({
      "x-mqb-side": "output",
      description:
        "Producer settings with librdkafka's names, as `[name, value]` pairs. In a URI, write each as a parameter: `?compression.type=zstd`.",
      examples: [[["compression.type", "zstd"]]],
    }),
    consumer_options: optionList.meta({
      "x-mqb-side": "input",
      description:
        "Consumer settings with librdkafka's names, as `[name, value]` pairs. In a URI, write each as a parameter: `?session.timeout.ms=10000`.",
      examples: [[["auto.offset.reset", "latest"]]],
    }),
    shared: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description: "Share one producer with other targets that have the same connection settings.",
    }),
    partitions: z.int().min(1).max(100_000).nullish().meta({
      "x-mqb-side": "output",
      default: DEFAULT_PARTITIONS,
      description:
        "The number of partitions, if mqb creates the topic. If you omit it, a topic that is copied from Kafka gets as many as its source. Any other gets one, which preserves ordering, unless you set `key`, `partition_key` or `partition`. In mq-bridge syntax, the default is always 6.",
    }),
    replication_factor: z.int().min(1).max(32_767).nullish().meta({
      "x-mqb-side": "output",
      description:
        "The number of replicas, if mqb creates the topic. Default: the broker's `default.replication.factor`.",
    }),
    retention_ms: z.int().min(-1).nullish().meta({
      "x-mqb-side": "output",
      description:
        "How long records are retained, if mqb creates the topic; -1 is unlimited. Default: the broker's setting. If you restore a `file:` backup or set `timestamp`, old records could expire at once, so the default is -1, except in mq-bridge syntax.",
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
        "Where to take the record's key from: the name of a metadata entry or top-level payload field, or a template. A message that lacks the named value is written as if it had no key, with a warning. One that lacks a template's value is rejected. By default, a record from Kafka keeps its key, a change event gets its primary key, and `id_key` decides for other messages.",
      examples: ["customer_id", "${payload:customer.id}"],
    }),
    key: text.meta({
      "x-mqb-side": "output",
      "x-mqb-template": "required",
      description:
        "The payload field or template that becomes the record's key. Records with the same key go to the same partition, which preserves their ordering. A message that lacks the field is rejected.",
      examples: ["customer.id", "${payload:region}-${payload:id}"],
    }),
    value: text.meta({
      "x-mqb-side": "output",
      "x-mqb-template": "required",
      description:
        "The payload field or template that becomes the record's value. If it is null, the record is a tombstone. Default: the whole payload.",
      examples: ["${payload:value}"],
    }),
    tombstone: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description: "Write each message as a tombstone, which deletes its `key` from a compacted topic.",
    }),
    timestamp: messageField(
      "The record's timestamp, as milliseconds since the epoch or an ISO 8601 time. A time without a zone is read as UTC.",
    ),
    headers: headersField("Headers"),
    partitioner: z.enum(PARTITIONERS).nullish().meta({
      "x-mqb-side": "output",
      description:
        "The algorithm that maps a key to a partition, named as in librdkafka. The default, `murmur2_random`, chooses the same partition as Java clients. In mq-bridge syntax without `key`, the default is `consistent_random`.",
    }),
    preserve_partition: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description:
        "Write each record from a Kafka source to the partition with the same number, if both topics have equally many partitions. It is turned on automatically unless you choose a key, partition or partitioner, except in mq-bridge syntax.",
    }),
    copy_topic_config: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: false,
      description:
        "If mqb creates the topic, give it the partition count and settings of the source's topic. It is turned on automatically for a Kafka source, except in mq-bridge syntax.",
    }),
    id_key: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description:
        "If a message has no key, use its message ID as the record's key. With `false`, such a record has no key. It is turned off automatically, except in mq-bridge syntax.",
    }),
    id_header: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      default: true,
      description:
        "Write the message ID to the header `mq_bridge.message_id`. With `false`, a record has that header only if it arrived with it. It is turned off automatically for a Kafka source, except in mq-bridge syntax.",
    }),
    preserve_timestamp: z.boolean().nullish().meta({
      "x-mqb-side": "output",
      description:
        "Keep the timestamp of a record read from Kafka instead of using the current time. Default: true, except for dead letters.",
    }),
    transactional_id: text.meta({
      "x-mqb-side": "output",
      description:
        "Write the records and commit the Kafka source's offsets in one transaction with this ID. A `read_committed` consumer then sees each message exactly once. Each running instance needs its own ID.",
      examples: ["orders-to-billing-1"],
    }),
  })
  .meta({
    "x-mqb-option-hints": {
      compression: "write compression.type: in a URI as a parameter, otherwise in producer_options",
      "pk_mode pk_fields delete_enabled tombstones":
        "set key_field=id on the source: records then upsert the row with their key, and tombstones delete it; a target writes them with tombstone=true",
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

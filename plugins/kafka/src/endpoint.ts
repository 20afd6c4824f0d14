import {
  codeOf,
  defineEndpoint,
  type InputCapabilities,
  isTemplate,
  type OpenContext,
  type OutputCapabilities,
  sessionKey,
} from "@mqb/sdk";
import { addressOf, type RetainedLog } from "@mqb/sdk/commands";
import type {} from "@mqb/sdk/unstable";
import { checkKafka, readsConsumerGroup } from "./check.ts";
import { asEnvironmentFault } from "./classify.ts";
import { type KafkaConfig, kafkaSchema, keyOption } from "./config.ts";
import { copy, examples } from "./copy.ts";
import { kafkaErrors } from "./errors.ts";
import { withOptionFields } from "./options/fields.ts";
import { producerOptions } from "./options/producer.ts";
import { probeKafka } from "./probe.ts";
import { openPublisher } from "./sink/open.ts";
import { openBacklog } from "./source/backlog.ts";
import { openConsumer } from "./source/open.ts";
import { storesGroup } from "./source/stored-group.ts";
import { offerSourceTopics } from "./source-topics.ts";
import { RECORD, SOURCE } from "./wire/names.ts";

/** Each batch waits for one round trip. Sources also limit a batch by its bytes. */
const BATCH_SIZE = 4096;
/** A smaller batch suggests that the source has no backlog. Reading early would then only make the next batch smaller. */
const BACKLOG_MESSAGES = 256;
const OPENED = sessionKey("kafka opened");
/** Client properties that a consumer needs in order to connect like the producer. */
const CONNECTION_PROPERTY = /^(?:security\.|sasl\.|ssl\.|enable\.ssl\.)/;

export const kafka = defineEndpoint<KafkaConfig>({
  description: "Reads Apache Kafka topics as a consumer group member or a subscriber, or writes to a topic.",
  schema: kafkaSchema,
  nameField: "topic",
  check: checkKafka,
  openBacklog,
  reserve: offerSourceTopics,
  commands: {
    identity: ({ url, topic, partition }) => ({
      server: addressOf(url, 9092).server,
      topics: [topic].flat().sort(),
      partition,
    }),
    restartWarning: ({ peek }) =>
      peek === true ? "a peek commits no offsets, so a restart reads the topic again; remove peek" : undefined,
    probe: probeKafka,
    deadLetterStore,
    copy,
    examples,
    resume(written, id) {
      if (id === undefined || withOptionFields(written).config["group_id"] != null) return written;
      return { ...written, group_id: id };
    },
  },
  input: {
    capabilities: (config, context): Partial<InputCapabilities> => ({
      // A subscriber redelivers after a nack or reconnect, but after a crash only if its folder is writable and lasts.
      redelivery: commits(config) ? "durable" : "in-process",
      orderedCommit: true,
      replies: commits(config),
      stableIds: true,
      positions: "replayable",
      tracksPositions: commits(config),
      originKeys: Object.values(SOURCE),
      metadataKeys: ["*", RECORD.key, RECORD.timestamp],
      orderKeys: [RECORD.key, RECORD.keyBase64],
      system: { name: "kafka" },
      bounded: true,
      advances: commits(config) || storesGroup(config, context),
      ...(config.key_field != null && { changes: true, forwardsChanges: true }),
    }),
    hints(config) {
      const messaging = messagingOf(config);
      if (commits(config)) return { messaging, scaling: "shared" };
      return { messaging, durableSetting: config.group_id == null ? "group_id" : "peek: false" };
    },
    readOnly: true,
    open: reopening(openConsumer),
  },
  output: {
    capabilities: (config, context): OutputCapabilities => ({
      confirms: config.delayed_ack !== true && producerOptions(config.producer_options).options.acks !== 0,
      replies: false,
      ignoresKey: !(keyOption(config) ?? RECORD.key).includes(RECORD.key),
      // Transactions are sequential, so that offsets only advance.
      ordered: config.transactional_id != null,
      // A record that overtook a failed one would be visible while the group's offset is still before it.
      keepsOrder: config.transactional_id == null ? undefined : "writes transactions",
      idempotent: config.transactional_id != null && readsConsumerGroup(context) && { key: ["position"] },
      ...(config.transactional_id == null ? {} : { requiresPositions: "transactional_id" }),
      unsafeBufferReuse: config.delayed_ack !== true,
    }),
    hints: (config) => ({
      messaging: messagingOf(config),
      defaultBatchSize: BATCH_SIZE,
      ...(config.transactional_id == null && { prefetchThreshold: BACKLOG_MESSAGES }),
    }),
    open: reopening(openPublisher),
  },
});

function messagingOf({ topic, group_id }: KafkaConfig) {
  return { destination: [topic].flat().join(","), group: group_id };
}

function commits(config: KafkaConfig): boolean {
  return config.group_id != null && !config.peek;
}

/** Once an endpoint has opened, its configuration is known to work: later failures to open are environment faults. */
function reopening<T>(open: (config: KafkaConfig, context: OpenContext, isReopened: boolean) => Promise<T>) {
  return async (config: KafkaConfig, context: OpenContext): Promise<T> => {
    const isReopened = context.session.has(OPENED);
    try {
      const opened = await open(config, context, isReopened);
      context.session.set(OPENED, true);
      return opened;
    } catch (error) {
      throw isReopened ? asEnvironmentFault(error) : error;
    }
  };
}

function deadLetterStore(config: KafkaConfig, suffix: string): RetainedLog | string {
  const { url, topic, username, password, oauth2, token_provider, tls, replication_factor } = config;
  if (typeof topic !== "string" || isTemplate(topic)) return "it writes to more than one topic";
  const shared = { url, topic: topic + suffix, username, password, oauth2, token_provider, tls };
  const properties = config.producer_options?.filter(([name]) => CONNECTION_PROPERTY.test(name));
  return {
    input: { ...shared, start_from: "earliest", consumer_options: properties },
    output: {
      ...shared,
      partitions: 1,
      replication_factor,
      create_topic: config.create_topic,
      producer_options: properties,
    },
    isMissing: (error) => codeOf(error) === kafkaErrors.NO_TOPIC.code,
  };
}

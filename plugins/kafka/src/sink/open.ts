import { createHash } from "node:crypto";
import {
  codeOf,
  Destination,
  isTemplate,
  OmittedMetadata,
  onAbort,
  once,
  type OpenContext,
  provision,
  type Publisher,
  type Shared,
  wrapPublisher,
} from "@mqb/sdk";
import { creationLog, TemplatedPublisher } from "@mqb/sdk/unstable";
import { createClient } from "../client/open.ts";
import { ensureTopic, findTopic } from "../client/topic.ts";
import { type KafkaConfig, keyOption, partitionerOption, TOPIC, topicsOf } from "../config.ts";
import { kafkaErrors } from "../errors.ts";
import { producerOptions } from "../options/producer.ts";
import { OUTPUT_TOPICS } from "../output-topics.ts";
import { TRANSACTION_LINK } from "../transaction-source.ts";
import { RECORD } from "../wire/names.ts";
import { requireCompression } from "../wire/codecs.ts";
import { partitionParts } from "./change-ordering.ts";
import type { EncodeOptions } from "./encode.ts";
import { Producer } from "./producer.ts";
import { KafkaPublisher } from "./publisher.ts";
import { RecordBatches } from "./record-batches.ts";
import { keyReader } from "./record-keys.ts";
import { configuredPartition, recordEditor } from "./record-options.ts";
import { layoutFor, sourcePartitions } from "./source-layout.ts";
import { TransactionalPublisher } from "./transactional.ts";

/** The default `message.timestamp.after.max.ms` of a topic. */
const MAX_CLOCK_SKEW_MS = 3_600_000;

/** Connects, and finds or creates the topic. The topics of a template are prepared when their first message arrives. */
export async function openPublisher(
  config: KafkaConfig,
  context: OpenContext,
  isReopened: boolean,
): Promise<Publisher> {
  if (config.transactional_id != null && context.path !== "output") {
    const reason = "the target is nested in another endpoint";
    throw kafkaErrors.TRANSACTION_INPUT({ id: config.transactional_id, reason });
  }
  const topic = topicsOf(config, context.route)[0]!;
  const edit = recordEditor(config, context);
  const shared = await producerFor(config, context);
  const { value: producer } = shared;
  const removeListener = onAbort(context.signal, () => void shared.release());
  try {
    if (isTemplate(topic)) await producer.client.topics([]);
    else await prepareTopic(producer, topic, config, context);
  } catch (error) {
    await shared.release();
    throw error;
  } finally {
    removeListener();
  }
  OUTPUT_TOPICS.of(context).set(context.path, { clusterId: producer.client.clusterId, topic });
  const release = (): Promise<void> => {
    OUTPUT_TOPICS.of(context).delete(context.path);
    return shared.release();
  };
  const recordOptions = {
    readKey: keyReader(keyOption(config), context),
    partitioner: partitionerOption(config),
    partitionParts: partitionParts(config, partitionerOption(config) ?? producer.options.partitioner),
    sourcePartition: config.preserve_partition ? sourcePartitions(context) : undefined,
    ...(config.partition != null && { sourcePartition: configuredPartition }),
    edit,
    omitsIdKey: config.id_key === false,
    omitsIdHeader: config.id_header === false,
    stopsAtFailure: context.stopsAtFailure,
    preservesTimestamp: timestampFilter(config, context),
    hasEncodedTombstones: readsKafka(context) && context.declared?.encodesPayloads,
  };
  const settings = { delayedAck: config.delayed_ack ?? false, isReopened, log: context.log };
  if (isTemplate(topic)) {
    const open = async (name: string): Promise<Publisher> => {
      await prepareTopic(producer, name, config, context);
      const writer = new RecordBatches(producer, name, recordOptions);
      return new KafkaPublisher(writer, { ...settings, topic: name, release: async () => {} });
    };
    const destination = new Destination(topic, { clock: context.clock, target: topic }, topicProblem);
    const templated = new TemplatedPublisher({ destination, target: topic, open }, context);
    return wrapPublisher(templated, {
      send: (batch, signal) => templated.send(batch, signal),
      close: once(async () => {
        try {
          await templated.close();
        } finally {
          await release();
        }
      }),
    });
  }
  const records = new RecordBatches(producer, topic, recordOptions);
  const publisher = new KafkaPublisher(records, { ...settings, topic, release });
  if (config.transactional_id == null) return publisher;
  const transactional = new TransactionalPublisher(
    publisher,
    records,
    config.transactional_id,
    TRANSACTION_LINK.of(context),
    context.drain !== undefined,
  );
  try {
    await transactional.begin();
    return transactional;
  } catch (error) {
    await transactional.close();
    throw error;
  }
}

async function prepareTopic(
  producer: Producer,
  topic: string,
  config: KafkaConfig,
  context: OpenContext,
): Promise<void> {
  const { client } = producer;
  if (config.create_topic === false) return producer.cacheTopic(topic, await findTopic(client, topic, "output"));
  const info = await provision(
    { ...context, target: `the topic "${topic}"` },
    {
      name: `"${topic}"`,
      find: () => findTopic(client, topic, "output").catch(ignoreMissing),
      async create() {
        const layout = await layoutFor(client, topic, config, context);
        const created = await ensureTopic(client, topic, layout, context.signal);
        const partitions = created.leaders.length === 1 ? "1 partition" : `${created.leaders.length} partitions`;
        const retention = layout.settings.get("retention.ms");
        const settings = retention === undefined ? "the default retention" : `retention.ms=${retention}`;
        creationLog(context.log).info(`created the topic ${topic} with ${partitions} and ${settings}`);
        return created;
      },
    },
  );
  producer.cacheTopic(topic, info);
}

function ignoreMissing(error: unknown): undefined {
  if (codeOf(error) !== kafkaErrors.NO_TOPIC.code) throw error;
}

function topicProblem(name: string): string | undefined {
  if (name.startsWith("__")) return "names that start with __ are reserved for Kafka";
  return TOPIC.test(name) ? undefined : "a topic has 1 to 249 letters, digits, dots, underscores and hyphens";
}

function readsKafka({ routeInput }: OpenContext): boolean {
  return routeInput?.system?.name === "kafka";
}

function timestampFilter(config: KafkaConfig, context: OpenContext): EncodeOptions["preservesTimestamp"] {
  if (config.timestamp != null) return () => true;
  // Retention goes by timestamp: a dead letter must not expire early because its record was old.
  if (!(config.preserve_timestamp ?? !context.storesDeadLetters)) return undefined;
  if (readsKafka(context)) return () => true;
  const omitted = new OmittedMetadata(context);
  return (timestamp) => {
    if (timestamp < context.clock.now() + MAX_CLOCK_SKEW_MS) return true;
    omitted.report(RECORD.timestamp, "a time in the future would suspend the topic's retention");
    return false;
  };
}

/** Returns the producer for these connection settings, which is shared unless `shared` is false. */
async function producerFor(config: KafkaConfig, context: OpenContext): Promise<Shared<Producer>> {
  const { options } = producerOptions(config.producer_options);
  await requireCompression(options.compression);

  const create = async (): Promise<Producer> => new Producer(await createClient(config, options, context), options);
  // A function cannot be part of the sharing key.
  if (config.shared === false || config.token_provider) {
    const value = await create();
    return { value, release: async () => value.close() };
  }
  const { url, username, password, oauth2, tls } = config;
  const settings = JSON.stringify([url, username, password, oauth2, tls, options, context.baseDir]);
  // Hashed, because the settings include the password.
  const key = `kafka producer ${createHash("sha256").update(settings).digest("hex")}`;
  return context.share(key, create, async (producer) => producer.close());
}

import { defineEndpoint, type InputCapabilities, type OpenContext, type OutputCapabilities } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { checkKafka, readsConsumerGroup } from "./check.ts";
import { asEnvironmentFault } from "./classify.ts";
import { type KafkaConfig, kafkaSchema } from "./config.ts";
import { producerOptions } from "./options/producer.ts";
import { probeKafka } from "./probe.ts";
import { retainedLog } from "./retained-log.ts";
import { openPublisher } from "./sink/open.ts";
import { openConsumer } from "./source/open.ts";

const OPENED = "kafka opened";

export const kafka = defineEndpoint<KafkaConfig>({
  description: "Reads Apache Kafka topics as a consumer group member or a subscriber, or writes to a topic.",
  schema: kafkaSchema,
  nameField: "topic",
  check: checkKafka,
  probe: probeKafka,
  retainedLog,
  resume(written, id) {
    if (id === undefined || written["group_id"] != null) return written;
    return { ...written, group_id: id };
  },
  input: {
    capabilities: (config): Partial<InputCapabilities> => ({
      // A subscriber redelivers after a nack or reconnect, but not after a crash.
      redelivery: config.group_id != null ? "durable" : "in-process",
      orderedCommit: true,
      replies: config.group_id != null,
      stableIds: true,
      positions: "replayable",
      originKeys: ["mqb.src.kafka_topic", "mqb.src.kafka_partition", "mqb.src.kafka_offset"],
      metadataKeys: ["*"],
      system: { name: "kafka" },
      bounded: true,
      advances: config.group_id != null,
    }),
    hints: (config) => (config.group_id == null ? { durableSetting: "group_id" } : { scaling: "shared" }),
    readOnly: true,
    open: reopening(openConsumer),
  },
  output: {
    capabilities: (config, context): OutputCapabilities => ({
      confirms: config.delayed_ack !== true && producerOptions(config.producer_options).options.acks !== 0,
      replies: false,
      // Transactions are sequential, so that offsets only advance.
      ordered: config.transactional_id != null,
      idempotent: config.transactional_id != null && readsConsumerGroup(context) && { key: ["position"] },
      ...(config.transactional_id == null ? {} : { requiresPositions: "transactional_id" }),
      unsafeBufferReuse: config.delayed_ack !== true,
    }),
    open: reopening(openPublisher),
  },
});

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

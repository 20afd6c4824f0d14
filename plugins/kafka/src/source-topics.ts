import { errors, type OpenContext } from "@mqb/sdk";
import { authorizationError, errorName } from "./classify.ts";
import type { KafkaClient } from "./client/client.ts";
import { createClient } from "./client/open.ts";
import { findTopic, type TopicLayout } from "./client/topic.ts";
import { isPattern, type KafkaConfig, topicsOf } from "./config.ts";
import { consumerOptions } from "./options/consumer.ts";
import { matchTopics } from "./source/subscription.ts";
import { SOURCE_LINK } from "./source-link.ts";

const TOPIC_RESOURCE = 2;
const DYNAMIC_TOPIC_CONFIG = 1;
const HINT = "create the target topic first, or set copy_topic_config=false";

/** Settings that decide which records a topic keeps, with Kafka's defaults. They are copied even if the broker sets them. */
const RETENTION_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ["cleanup.policy", "delete"],
  ["retention.ms", "604800000"],
  ["retention.bytes", "-1"],
  ["max.message.bytes", "1048588"],
]);

/** Settings that describe the source's cluster, or that would replace or reject the timestamps of copied records. */
const NOT_COPIED =
  /^(?:confluent\.|redpanda\.|remote\.|local\.retention\.|message\.(?:timestamp|format)\.)|\.throttled\.replicas$/;

/** Lets the route's outputs, which open before the input, look up the input's topics. */
export function offerSourceTopics(config: KafkaConfig, context: OpenContext): void {
  SOURCE_LINK.of(context).layoutOf = async (select) => {
    const client = await createClient(config, consumerOptions(config.consumer_options).options, context);
    try {
      const configured = topicsOf(config, context.route);
      const matches = await matchTopics(client, configured.filter(isPattern));
      const topics = [...new Set([...configured.filter((name) => !isPattern(name)), ...matches.keys()])].filter(select);
      return topics.length === 1 ? await layoutOf(client, topics[0]!, context) : undefined;
    } finally {
      client.close();
    }
  };
}

async function layoutOf(client: KafkaClient, topic: string, { log }: OpenContext): Promise<TopicLayout> {
  const { leaders, replicas } = await findTopic(client, topic, "input");
  const { resources } = await (await client.anyBroker()).request<{
    readonly resources: readonly {
      readonly errorCode: number;
      readonly configEntries: readonly {
        readonly configName: string;
        readonly configValue: string | null;
        readonly configSource?: number;
      }[];
    }[];
  }>("DescribeConfigs", { resources: [{ type: TOPIC_RESOURCE, name: topic }] });
  const { errorCode, configEntries } = resources[0]!;
  if (authorizationError(errorCode, topic)) {
    log.warn(
      `the settings of the topic "${topic}" are not copied, because DescribeConfigs is denied. Unless retention_ms is set, its copy has unlimited retention, so that old records do not expire; grant the permission, or set cleanup.policy and the retention of the copy yourself`,
    );
    return { partitions: leaders.length, replicas, settings: new Map([["retention.ms", "-1"]]) };
  }
  if (errorCode !== 0) {
    const failure = { target: `the topic "${topic}"`, reason: `its settings cannot be read: ${errorName(errorCode)}` };
    throw errors.UNAVAILABLE(failure, { hint: HINT });
  }
  const settings = new Map<string, string>();
  for (const { configName: name, configValue: value, configSource } of configEntries) {
    if (value === null || NOT_COPIED.test(name)) continue;
    if (configSource === DYNAMIC_TOPIC_CONFIG || (RETENTION_DEFAULTS.get(name) ?? value) !== value)
      settings.set(name, value);
  }
  return { partitions: leaders.length, replicas, settings };
}

import { isTemplate, type Metadata, type OpenContext, sessionKey } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { TopicLayout } from "../client/topic.ts";
import { DEFAULT_PARTITIONS, type KafkaConfig, topicsOf } from "../config.ts";
import { SOURCE_LINK } from "../source-link.ts";
import { RECORD, SOURCE } from "../wire/names.ts";
import type { EncodeOptions } from "./encode.ts";

const WARNED = sessionKey("kafka partition count warning");
const MIN_IN_SYNC = "min.insync.replicas";

/** The layout for a missing topic: what the configuration sets, and with `copy_topic_config` the rest from its source. */
export async function layoutFor(
  client: KafkaClient,
  topic: string,
  config: KafkaConfig,
  context: OpenContext,
): Promise<TopicLayout> {
  const template = topicsOf(config, context.route)[0]!;
  const withSource = (name: string): string =>
    template.replaceAll(`\${metadata:${SOURCE.topic}}`, name).replaceAll(`\${metadata:${RECORD.topic}}`, name);
  const select = (name: string): boolean => isTemplate(withSource(name)) || withSource(name) === topic;
  const source = config.copy_topic_config ? await SOURCE_LINK.of(context).layoutOf?.(select) : undefined;
  // A single replica says nothing about what the target cluster expects, so its default applies.
  const inherited = source?.replicas && source.replicas > 1 ? Math.min(source.replicas, client.brokerCount) : undefined;
  const replicas = config.replication_factor ?? inherited;
  const settings = new Map(source?.settings);
  if (config.retention_ms != null) settings.set("retention.ms", String(config.retention_ms));
  if (Number(settings.get(MIN_IN_SYNC)) > (replicas ?? 1)) settings.delete(MIN_IN_SYNC);
  return { partitions: config.partitions ?? source?.partitions ?? DEFAULT_PARTITIONS, replicas, settings };
}

/**
 * Implements `preserve_partition`. With another partition count, a key must go where the target's own producers put it, and
 * the records without a key of one partition stay together, so both keep their order.
 */
export function sourcePartitions(context: OpenContext): NonNullable<EncodeOptions["sourcePartition"]> {
  const link = SOURCE_LINK.of(context);
  link.needsPositions = true;
  return (metadata: Metadata, hasKey: boolean, count: number) => {
    const topic = metadata.get(SOURCE.topic);
    const sourceCount = topic === undefined ? undefined : link.partitionCounts.get(topic);
    const partition = Number(metadata.get(SOURCE.partition));
    if (sourceCount === undefined || !Number.isInteger(partition)) return undefined;
    if (sourceCount === count && partition < count) return partition;
    if (context.session.first(WARNED))
      context.log.warn(
        `the topic "${topic}" has ${Math.max(sourceCount, partition + 1)} partitions and its target has ${count}, so records with a key are partitioned by that key; to keep the partitions, use a target with as many`,
      );
    return hasKey ? undefined : partition % count;
  };
}

import { type OpenContext, sessionKey } from "@mqb/sdk";
import type { BacklogProbe } from "@mqb/sdk/unstable";
import { createClient } from "../client/open.ts";
import { type KafkaConfig, newestCount, topicsOf } from "../config.ts";
import { consumerOptions } from "../options/consumer.ts";
import { partitionKey } from "../wire/produce.ts";
import type { Incarnation } from "./incarnation.ts";
import { EARLIEST, listOffsets } from "./offsets.ts";
import type { Partition } from "./partition.ts";
import { findStartOffsets, startOf } from "./start-offsets.ts";
import { SUBSCRIBER_POSITIONS, Subscription } from "./subscription.ts";

/** The partitions of the open consumer, whose offsets are ahead of the committed ones. */
export const ASSIGNED = sessionKey<ReadonlyMap<string, Partition>>("kafka assigned partitions");

/**
 * Measures the lag of the whole group from its committed offsets, without joining it.
 *
 * A partition ends at its high watermark, so the backlog includes the records that wait behind an open transaction. Its `acked`
 * offset is that of a reader, even if retention has passed it: the reader may still hold the deleted records, and it commits
 * the offset after the gap once it gets there.
 */
export async function openBacklog(config: KafkaConfig, context: OpenContext): Promise<BacklogProbe | undefined> {
  if (newestCount(config)) return undefined;
  const { options } = consumerOptions(config.consumer_options);
  const client = await createClient(config, options, context);
  const subscription = new Subscription(client, topicsOf(config, context.route), context);
  return {
    async measure(signal) {
      const topics = await subscription.describe();
      const locations = [...topics]
        .flatMap(([topic, { leaders }]) => leaders.map((_, partition) => ({ topic, partition })))
        .filter(({ partition }) => typeof config.partition !== "number" || partition === config.partition);
      const incarnations = new Map<string, Incarnation>();
      for (const [topic, { id }] of topics)
        if (id !== undefined) incarnations.set(topic, { clusterId: client.clusterId ?? "", topicId: id });

      const offsets = await findStartOffsets(client, locations, {
        groupId: config.group_id ?? "",
        hasGroup: config.group_id != null,
        start: startOf(config, options, context.drain !== undefined),
        isAdded: () => false,
        incarnations,
        known: ownPositions(context, incarnations),
        readsCommitted: false,
        withEndOffsets: true,
        until: config.until ?? undefined,
        topics,
        signal,
      });
      const withRecords = offsets.filter(({ position, end, isNew }) => position !== end || (isNew && end !== 0));
      const logStarts = await listOffsets(client, withRecords, EARLIEST, false, signal, topics);

      let messages = 0;
      const partitions = new Map<string, { acked: bigint; end: bigint }>();
      for (const { topic, partition, position, end = position, isNew } of offsets) {
        const oldest = logStarts.get(partitionKey(topic, partition)) ?? position;
        messages += Math.max(0, end - Math.max(position, oldest));

        // Without an offset, a reader may have started at any record: `latest` was the end of the log at that time. A reader
        // commits such a start. An offset after the end belongs to a log that has lost records, and its reader starts again.
        const isTruncated = position > end && config.until == null;
        const acked = isNew || isTruncated ? oldest : position;
        // A drain leaves the newer records of its own partitions to the next run.
        const last = Math.min(end, context.session.get(ASSIGNED)?.get(partitionKey(topic, partition))?.end ?? end);
        partitions.set(`${topic}/${partition}`, { acked: BigInt(Math.min(acked, last)), end: BigInt(last) });
      }
      return { messages, partitions };
    },
    close: async () => client.close(),
  };
}

/** Returns the settled offsets of this route by partition key, except for those of deleted topics. */
function ownPositions({ session }: OpenContext, incarnations: ReadonlyMap<string, Incarnation>): Map<string, number> {
  const positions = new Map(session.get(SUBSCRIBER_POSITIONS));
  for (const { key, topic, settled, incarnation } of session.get(ASSIGNED)?.values() ?? []) {
    if (incarnation?.topicId === incarnations.get(topic)?.topicId) positions.set(key, settled);
    else positions.delete(key);
  }
  return positions;
}

import { type OpenContext, sessionKey } from "@mqb/sdk";
import type { BacklogProbe } from "@mqb/sdk/unstable";
import { createClient } from "../client/open.ts";
import { type KafkaConfig, newestCount, topicsOf } from "../config.ts";
import { consumerOptions } from "../options/consumer.ts";
import { partitionKey } from "../wire/produce.ts";
import { EARLIEST, listOffsets } from "./offsets.ts";
import type { Partition } from "./partition.ts";
import { findStartOffsets, startOf } from "./start-offsets.ts";
import { SUBSCRIBER_POSITIONS, Subscription } from "./subscription.ts";

/** The partitions of the open consumer, whose offsets are ahead of the committed ones. */
export const ASSIGNED = sessionKey<ReadonlyMap<string, Partition>>("kafka assigned partitions");

/** Measures the lag of the whole group from its committed offsets, without joining it. */
export async function openBacklog(config: KafkaConfig, context: OpenContext): Promise<BacklogProbe | undefined> {
  if (newestCount(config)) return undefined;
  const { session } = context;
  const { options } = consumerOptions(config.consumer_options);
  const { readsCommitted } = options;
  const client = await createClient(config, options, context);
  const subscription = new Subscription(client, topicsOf(config, context.route), context);
  return {
    async measure(signal) {
      const locations = [...(await subscription.partitionCounts())]
        .flatMap(([topic, length]) => Array.from({ length }, (_, partition) => ({ topic, partition })))
        .filter(({ partition }) => typeof config.partition !== "number" || partition === config.partition);
      const offsets = await findStartOffsets(client, locations, {
        groupId: config.group_id ?? "",
        hasGroup: config.group_id != null,
        start: startOf(config, options, context.drain !== undefined),
        isAdded: () => false,
        known: session.get(SUBSCRIBER_POSITIONS),
        readsCommitted,
        withEndOffsets: true,
        until: config.until ?? undefined,
        signal,
      });
      const oldest = await listOffsets(client, locations, EARLIEST, readsCommitted, signal);
      let messages = 0;
      for (const { topic, partition, position, end } of offsets) {
        const key = partitionKey(topic, partition);
        messages += Math.max(
          0,
          end! - Math.max(position, oldest.get(key)!, session.get(ASSIGNED)?.get(key)?.settled ?? 0),
        );
      }
      return { messages };
    },
    close: async () => client.close(),
  };
}

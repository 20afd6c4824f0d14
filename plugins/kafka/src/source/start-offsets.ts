import type { ConsumerOptions } from "../options/consumer.ts";
import { type KafkaConfig, newestCount } from "../config.ts";
import type { KafkaClient, TopicInfo } from "../client/client.ts";
import { kafkaErrors } from "../errors.ts";
import { partitionKey } from "../wire/produce.ts";
import { type Incarnation, isStaleTag } from "./incarnation.ts";
import { committedOffsets, EARLIEST, LATEST, listOffsets, type TopicPartition } from "./offsets.ts";
import type { Partition } from "./partition.ts";

/** Where reading starts in a partition without an offset. A number is a time in milliseconds since the epoch. */
export type Start = "earliest" | "latest" | "error" | number | { readonly offset: number };

export function startOf(config: KafkaConfig, options: ConsumerOptions, draining: boolean): Start {
  // With `newest`, only partitions that are added later have no start offset.
  if (newestCount(config)) return "earliest";
  const configured = config.offset == null ? config.start_from : { offset: config.offset };
  return configured ?? options.reset ?? (config.group_id == null && !draining ? "latest" : "earliest");
}

/**
 * Whether a later run could start at a later offset. A time can come from an age such as `1h`, which each run resolves anew,
 * and an offset is limited to the current end of the log.
 */
export function isMovingStart(start: Start): boolean {
  return start !== "earliest" && start !== "error";
}

export interface StartOffset extends TopicPartition {
  /** The first offset to read. */
  readonly position: number;
  /** The offset at which a drain ends. */
  readonly end: number | undefined;
  /** There is no committed offset, so the position comes from the settings. */
  readonly isNew: boolean;
  readonly incarnation: Incarnation | undefined;
}

export interface StartOffsetSettings {
  readonly groupId: string;
  readonly start: Start;
  /** Whether a partition was created after the route started. */
  readonly isAdded: (location: TopicPartition) => boolean;
  /** By topic. They must have been looked up before the offsets, so that a fetch fails if the offsets are of a later topic. */
  readonly incarnations?: ReadonlyMap<string, Incarnation>;
  /** Whether a topic was recreated after the route started. */
  readonly isRecreated?: (topic: string) => boolean;
  /** Whether the group may have offsets. */
  readonly hasGroup: boolean;
  /** Positions by partition that override the group's offsets. */
  readonly known: ReadonlyMap<string, number> | undefined;
  readonly readsCommitted: boolean;
  /** Whether to look up the end offsets. */
  readonly withEndOffsets: boolean;
  /** Limits the end offsets to the first record at or after this time. */
  readonly until: number | undefined;
  /** Metadata that was just fetched. It saves one request for each list of offsets. */
  readonly topics?: ReadonlyMap<string, TopicInfo>;
  readonly signal: AbortSignal;
}

/**
 * Returns the start offsets of newly assigned partitions: the known or committed offset, otherwise the configured
 * start.
 */
export async function findStartOffsets(
  client: KafkaClient,
  locations: readonly TopicPartition[],
  settings: StartOffsetSettings,
): Promise<StartOffset[]> {
  const { groupId, start, readsCommitted, signal } = settings;
  const { positions, recreated } = await findPositions(client, locations, settings);
  const unknown = locations.filter(({ topic, partition }) => !positions.has(partitionKey(topic, partition)));
  const [first] = unknown;
  if (first && start === "error")
    throw kafkaErrors.NO_OFFSET({ topic: first.topic, partition: first.partition, group: groupId });
  const list = (partitions: readonly TopicPartition[], timestamp: number) =>
    listOffsets(client, partitions, timestamp, readsCommitted, signal, settings.topics);
  const defaults = await list(unknown, start === "earliest" ? EARLIEST : LATEST);
  if (typeof start === "number") {
    // The ends were listed first, so a record that arrives between the two requests is not skipped.
    for (const [key, offset] of await list(unknown, start)) if (offset >= 0) defaults.set(key, offset);
  } else if (typeof start === "object") {
    for (const [key, oldest] of await list(unknown, EARLIEST))
      defaults.set(key, Math.min(Math.max(oldest, start.offset), defaults.get(key)!));
  } else if (start === "latest") {
    for (const [key, offset] of await list(unknown.filter(settings.isAdded), EARLIEST)) defaults.set(key, offset);
  }
  // The configured start was meant for the deleted topic. All records of its successor are new.
  for (const [key, offset] of await list(recreated, EARLIEST)) defaults.set(key, offset);

  const ends = settings.withEndOffsets ? await list(locations, LATEST) : undefined;
  if (ends && settings.until !== undefined)
    for (const [key, offset] of await list(locations, settings.until))
      if (offset >= 0) ends.set(key, Math.min(offset, ends.get(key)!));
  return locations.map(({ topic, partition }) => {
    const key = partitionKey(topic, partition);
    const known = positions.get(key);
    const position = known ?? defaults.get(key)!;
    const incarnation = settings.incarnations?.get(topic);
    return { topic, partition, position, end: ends?.get(key), isNew: known === undefined, incarnation };
  });
}

/** Returns the known or committed offsets by key, and the partitions that have none because their topic was recreated. */
async function findPositions(
  client: KafkaClient,
  locations: readonly TopicPartition[],
  settings: StartOffsetSettings,
): Promise<{ readonly positions: ReadonlyMap<string, number>; readonly recreated: readonly TopicPartition[] }> {
  const { groupId, hasGroup, signal } = settings;
  const committed = hasGroup ? await committedOffsets(client, groupId, locations, signal) : undefined;

  const positions = new Map<string, number>();
  const recreated: TopicPartition[] = [];
  for (const location of locations) {
    const key = partitionKey(location.topic, location.partition);
    const stored = committed?.get(key);
    const isStale = isStaleTag(stored?.tag, settings.incarnations?.get(location.topic));
    const position = settings.known?.get(key) ?? (isStale ? undefined : stored?.offset);
    if (position !== undefined) positions.set(key, position);
    else if (isStale || settings.isRecreated?.(location.topic)) recreated.push(location);
  }
  return { positions, recreated };
}

/** Resets a partition whose offset is out of range, as configured, and returns the new offset. */
export async function resetOffset(
  client: KafkaClient,
  partition: Partition,
  reset: Extract<Start, string>,
  readsCommitted: boolean,
  signal: AbortSignal,
): Promise<number> {
  const { topic, number, position } = partition;
  if (reset === "error") throw kafkaErrors.OFFSET_OUT_OF_RANGE({ topic, partition: number, offset: position });
  const timestamp = reset === "earliest" ? EARLIEST : LATEST;
  const found = await listOffsets(client, [{ topic, partition: number }], timestamp, readsCommitted, signal);
  const offset = found.get(partition.key)!;
  // A nack may have rewound it meanwhile; the next fetch finds out whether that offset exists.
  if (partition.position === position) partition.reset(offset);
  return offset;
}

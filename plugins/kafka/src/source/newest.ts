import { errors, Notifier } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { Codecs } from "../wire/codecs.ts";
import { partitionKey } from "../wire/produce.ts";
import { Fetcher, toCorruptError } from "./fetcher.ts";
import { EARLIEST, LATEST, listOffsets, type TopicPartition } from "./offsets.ts";
import { Partition } from "./partition.ts";
import { resetOffset } from "./start-offsets.ts";

/** A record, identified by the key of its partition and its offset. */
export interface RecordLocation {
  readonly key: string;
  readonly offset: number;
}

export interface NewestRecords {
  /** Oldest first. */
  readonly records: readonly RecordLocation[];
  /** The end offsets at which the search began, by partition key. */
  readonly ends: ReadonlyMap<string, number>;
}

interface Stamped extends RecordLocation {
  readonly timestamp: number;
}

interface Search {
  readonly client: KafkaClient;
  readonly options: ConsumerOptions;
  readonly signal: AbortSignal;
}

/**
 * Finds the `count` newest records of the partitions together. Partitions are merged from their ends by timestamp, so each
 * keeps its order. Offsets alone cannot tell, because compaction, transaction markers and aborted records leave gaps.
 */
export async function findNewest(
  locations: readonly TopicPartition[],
  count: number,
  search: Search,
): Promise<NewestRecords> {
  const { client, options, signal } = search;
  const starts = await listOffsets(client, locations, EARLIEST, options.readsCommitted, signal);
  const ends = await listOffsets(client, locations, LATEST, options.readsCommitted, signal);
  let records: Stamped[] = [];
  for (const location of locations) {
    const key = partitionKey(location.topic, location.partition);
    const start = starts.get(key)!;
    let tail: Stamped[] = [];
    for (let end = ends.get(key)!, width = count + 1; end > start && tail.length < count; end -= width, width *= 2) {
      const earlier = await readLast(location, Math.max(start, end - width), end, count - tail.length, search);
      tail = earlier.concat(tail);
    }
    records = mergeNewest(records, tail, count);
  }
  return { records, ends };
}

function mergeNewest(first: Stamped[], second: Stamped[], count: number): Stamped[] {
  const merged: Stamped[] = [];
  while (merged.length < count && first.length + second.length > 0) {
    const isFirstNewer = (first.at(-1)?.timestamp ?? -Infinity) > (second.at(-1)?.timestamp ?? -Infinity);
    merged.push((isFirstNewer ? first : second).pop()!);
  }
  return merged.reverse();
}

/** Reads the offsets from `start` up to `end`, and returns the last `count` records among them. */
async function readLast(
  location: TopicPartition,
  start: number,
  end: number,
  count: number,
  { client, options, signal }: Search,
): Promise<Stamped[]> {
  const partition = new Partition(location.topic, location.partition, start);
  partition.end = end;
  partition.omitsNewer = true;
  const changed = new Notifier(client.clock);
  const failures: unknown[] = [];
  const fetcher = new Fetcher([partition], {
    client,
    options,
    codecs: new Codecs(),
    notifyReceiver: () => changed.notify(),
    failed(error) {
      failures.push(error);
      changed.notify();
    },
    outOfRange: async () => void (await resetOffset(client, partition, "earliest", options.readsCommitted, signal)),
  });
  const records: Stamped[] = [];
  fetcher.start();
  try {
    while (!partition.isDrained) {
      await changed.until(() => partition.hasRecords || partition.isDrained || failures.length > 0, signal);
      if (failures.length > 0) throw failures[0];
      if (signal.aborted) throw errors.CLOSED({ target: "the Kafka input" });
      const run = partition.hasRecords ? partition.take(Infinity) : undefined;
      fetcher.wake();
      if (!run) continue;
      const { offsets, timestamps } = run.chunk;
      for (let i = run.from; i < run.to; i++)
        records.push({ key: partition.key, offset: offsets[i]!, timestamp: timestamps[i]! });
      if (records.length > 2 * count) records.splice(0, records.length - count);
    }
  } catch (cause) {
    throw toCorruptError(cause, partition);
  } finally {
    fetcher.stop();
  }
  return records.slice(-count);
}

import { sleep } from "@mqb/sdk";
import { authorizationError, CODE, errorName, isLeaderChange, readError } from "../classify.ts";
import type { BrokerConnection } from "../client/broker.ts";
import type { KafkaClient, TopicInfo } from "../client/client.ts";
import { groupFailed, kafkaErrors } from "../errors.ts";
import { CompactReader, compactString, NO_TAGS, uvarint } from "../wire/compact.ts";
import { partitionKey } from "../wire/produce.ts";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export const EARLIEST = -2;
export const LATEST = -1;

const BACKOFF_MS = 200;
const ATTEMPTS = 100;
const OFFSET_FETCH = 9;
/** The first version that waits for pending transactional offset commits (KIP-447). */
const STABLE_OFFSETS = 7;

/**
 * The offset of each partition, by key. `timestamp` is `EARLIEST`, `LATEST`, or a time in milliseconds since the epoch, which
 * yields -1 if no record is that recent. With `readsCommitted`, `LATEST` is the last stable offset.
 * @param recent Metadata for the first attempt. A retry looks up the leaders again.
 */
export function listOffsets(
  client: KafkaClient,
  locations: readonly TopicPartition[],
  timestamp: number,
  readsCommitted: boolean,
  signal: AbortSignal,
  recent?: ReadonlyMap<string, TopicInfo>,
): Promise<Map<string, number>> {
  if (locations.length === 0) return Promise.resolve(new Map());
  let attempts = 0;
  const lookUp = async (names: readonly string[]) => (recent && attempts++ === 0 ? recent : client.topics(names));
  return client.withFailover(
    () => requestOffsets(client, lookUp, locations, timestamp, readsCommitted, signal),
    signal,
  );
}

async function requestOffsets(
  client: KafkaClient,
  lookUp: KafkaClient["topics"],
  locations: readonly TopicPartition[],
  timestamp: number,
  readsCommitted: boolean,
  signal: AbortSignal,
): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  let remaining = locations;
  for (let attempt = 0; remaining.length > 0; attempt++) {
    const topics = await lookUp([...new Set(remaining.map(({ topic }) => topic))]);
    const byLeader = Map.groupBy(remaining, ({ topic, partition }) => topics.get(topic)?.leaders[partition] ?? -1);
    const retries: TopicPartition[] = byLeader.get(-1) ?? [];
    let reason = "it has no leader";
    for (const [leader, entries] of byLeader) {
      if (leader < 0) continue;
      const broker = await client.broker(leader, "control");
      for (const { topic, partition, errorCode, offset } of await listAt(broker, entries, timestamp, readsCommitted)) {
        if (errorCode === 0) found.set(partitionKey(topic, partition), Number(offset));
        else if (isLeaderChange(errorCode)) {
          retries.push({ topic, partition });
          reason = errorName(errorCode);
        } else throw readError(topic, partition, errorCode);
      }
    }
    remaining = retries;
    const [first] = remaining;
    if (first && (attempt >= ATTEMPTS || !(await sleep(client.clock, BACKOFF_MS, signal))))
      throw kafkaErrors.NO_LEADER({ topic: first.topic, partition: first.partition, reason });
  }
  return found;
}

async function listAt(
  broker: BrokerConnection,
  entries: readonly TopicPartition[],
  timestamp: number,
  readsCommitted: boolean,
): Promise<(TopicPartition & { readonly errorCode: number; readonly offset: string })[]> {
  const requested = [...Map.groupBy(entries, ({ topic }) => topic)].map(([topic, group]) => ({
    topic,
    partitions: group.map(({ partition }) => ({ partition, timestamp })),
  }));
  const { responses } = await broker.request<{
    readonly responses: readonly {
      readonly topic: string;
      readonly partitions: readonly {
        readonly partition: number;
        readonly errorCode: number;
        readonly offset: string;
      }[];
    }[];
  }>("ListOffsets", { replicaId: -1, isolationLevel: readsCommitted ? 1 : 0, topics: requested });
  return responses.flatMap(({ topic, partitions }) => partitions.map((listed) => ({ ...listed, topic })));
}

interface StoredOffset {
  readonly offset: number;
  /** See `offsetTag`. Brokers that are too old for topic ids return none. */
  readonly tag?: string | undefined;
}

/** Returns a group's committed offsets by key. Partitions without one are omitted. */
export async function committedOffsets(
  client: KafkaClient,
  groupId: string,
  locations: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<Map<string, StoredOffset>> {
  for (let attempt = 0; ; attempt++) {
    const broker = await client.coordinator("group", groupId, signal);
    await broker.ready();
    const response = broker.supports(OFFSET_FETCH, STABLE_OFFSETS)
      ? parseStable(
          await broker.raw({
            apiKey: OFFSET_FETCH,
            name: "OffsetFetch",
            version: STABLE_OFFSETS,
            body: [stableRequest(groupId, locations)],
            flexible: true,
          }),
        )
      : await fetchLegacyOffsets(broker, groupId, locations);
    const code = response.error;
    if (code === 0) return response.offsets;
    const rejected = authorizationError(code, `the consumer group "${groupId}"`);
    if (rejected) throw rejected;
    const retriable: readonly number[] = [
      CODE.UNSTABLE_OFFSET_COMMIT,
      CODE.NOT_COORDINATOR,
      CODE.COORDINATOR_LOAD_IN_PROGRESS,
      CODE.COORDINATOR_NOT_AVAILABLE,
    ];
    const error = groupFailed(groupId, "return its offsets", errorName(code));
    if (!retriable.includes(code) || attempt >= ATTEMPTS || !(await sleep(client.clock, BACKOFF_MS, signal)))
      throw error;
  }
}

interface Offsets {
  readonly error: number;
  readonly offsets: Map<string, StoredOffset>;
}

async function fetchLegacyOffsets(
  broker: { request<T>(name: "OffsetFetch", parameters: object): Promise<T> },
  groupId: string,
  locations: readonly TopicPartition[],
): Promise<Offsets> {
  const topics = [...Map.groupBy(locations, ({ topic }) => topic)].map(([topic, entries]) => ({
    topic,
    partitions: entries.map(({ partition }) => ({ partition })),
  }));
  const { responses, errorCode = 0 } = await broker.request<{
    readonly errorCode?: number;
    readonly responses: readonly {
      readonly topic: string;
      readonly partitions: readonly {
        readonly partition: number;
        readonly offset: string;
        readonly errorCode: number;
      }[];
    }[];
  }>("OffsetFetch", { groupId, topics });
  const offsets = new Map<string, StoredOffset>();
  let error = errorCode;
  for (const { topic, partitions } of responses) {
    for (const { partition, offset, errorCode: code } of partitions) {
      if (code !== 0) error = code;
      if (Number(offset) >= 0) offsets.set(partitionKey(topic, partition), { offset: Number(offset) });
    }
  }
  return { error, offsets };
}

function stableRequest(groupId: string, locations: readonly TopicPartition[]): Buffer {
  const topics = Map.groupBy(locations, ({ topic }) => topic);
  const parts = [compactString(groupId), uvarint(topics.size + 1)];
  for (const [topic, entries] of topics) {
    const numbers = Buffer.allocUnsafe(4 * entries.length);
    for (const [i, { partition }] of entries.entries()) numbers.writeInt32BE(partition, 4 * i);
    parts.push(compactString(topic), uvarint(entries.length + 1), numbers, NO_TAGS);
  }
  parts.push(Buffer.from([1]), NO_TAGS);
  return Buffer.concat(parts);
}

function parseStable(bytes: Buffer): Offsets {
  const offsets = new Map<string, StoredOffset>();
  const reader = new CompactReader(bytes, 4);
  let error = 0;
  for (let topics = reader.uvarint() - 1; topics > 0; topics--) {
    const topic = reader.text() ?? "";
    for (let remaining = reader.uvarint() - 1; remaining > 0; remaining--) {
      const partition = bytes.readInt32BE(reader.at);
      const offset = Number(bytes.readBigInt64BE(reader.at + 4));
      reader.at += 16;
      const tag = reader.text();
      const code = bytes.readInt16BE(reader.at);
      reader.at += 2;
      reader.tags();
      if (code !== 0) error = code;
      if (offset >= 0) offsets.set(partitionKey(topic, partition), { offset, tag });
    }
    reader.tags();
  }
  return { error: error || bytes.readInt16BE(reader.at), offsets };
}

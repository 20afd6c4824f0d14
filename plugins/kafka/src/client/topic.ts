import { codeOf, errors, sleep } from "@mqb/sdk";
import { authorizationError, CODE, errorName } from "../classify.ts";
import { kafkaErrors } from "../errors.ts";
import type { KafkaClient, TopicInfo } from "./client.ts";

const CREATE_TOPICS = 19;
const BACKOFF_MS = 100;
/** A new topic takes time to reach every broker's metadata. */
const ATTEMPTS = 100;
const MISSING_ATTEMPTS = 50;

type TopicSide = "input" | "output" | "reply";

/** Returns a topic's metadata. Throws a `config` error if it is missing or not authorized. */
export async function findTopic(client: KafkaClient, topic: string, side: TopicSide): Promise<TopicInfo> {
  const info = (await client.topics([topic])).get(topic);
  const code = info?.error ?? CODE.UNKNOWN_TOPIC_OR_PARTITION;
  if (info && info.leaders.length > 0 && (code === 0 || code === CODE.LEADER_NOT_AVAILABLE)) return info;
  const rejected = authorizationError(code, `the topic "${topic}"`);
  if (rejected) throw rejected;
  if (code === CODE.INVALID_TOPIC) throw kafkaErrors.INVALID_TOPIC({ topic });
  if (code === CODE.UNKNOWN_TOPIC_OR_PARTITION) throw kafkaErrors.NO_TOPIC({ topic, side });
  throw kafkaErrors.NO_LEADER({ topic, partition: 0, reason: errorName(code) });
}

/**
 * Like `findTopic`, but retries for five seconds, because a broker that has just started may not know an existing topic
 * yet.
 */
export async function findTopicWithRetry(
  client: KafkaClient,
  topic: string,
  side: TopicSide,
  signal: AbortSignal,
): Promise<TopicInfo> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await findTopic(client, topic, side);
    } catch (error) {
      if (codeOf(error) !== kafkaErrors.NO_TOPIC.code || attempt >= MISSING_ATTEMPTS) throw error;
      if (!(await sleep(client.clock, BACKOFF_MS, signal))) throw error;
    }
  }
}

export interface TopicLayout {
  readonly partitions: number;
  /** Default: the broker's `default.replication.factor`. */
  readonly replicas: number | undefined;
  /** Topic-level settings, such as `cleanup.policy`. */
  readonly settings: ReadonlyMap<string, string>;
}

/** Finds or creates a topic. Resolves when its partitions have leaders. */
export async function ensureTopic(
  client: KafkaClient,
  topic: string,
  layout: TopicLayout,
  signal: AbortSignal,
): Promise<TopicInfo> {
  for (let attempt = 0; ; attempt++) {
    const found = (await client.topics([topic])).get(topic);
    const code = found?.error ?? CODE.UNKNOWN_TOPIC_OR_PARTITION;
    const isMissing = code === CODE.UNKNOWN_TOPIC_OR_PARTITION;
    if (!isMissing && code !== CODE.LEADER_NOT_AVAILABLE && code !== 0) return findTopic(client, topic, "output");
    if (found && code === 0 && found.leaders.every((leader) => leader >= 0)) return found;
    if (attempt >= ATTEMPTS) {
      if (isMissing) throw notCreated(topic, "it does not appear in the metadata");
      throw kafkaErrors.NO_LEADER({ topic, partition: found?.leaders.indexOf(-1) ?? 0, reason: "it has none yet" });
    }
    if (isMissing) await create(client, topic, layout);
    if (!(await sleep(client.clock, BACKOFF_MS, signal))) throw errors.CLOSED({ target: "the Kafka client" });
  }
}

async function create(client: KafkaClient, topic: string, layout: TopicLayout): Promise<void> {
  const { partitions, replicas, settings } = layout;
  const broker = await client.controller();
  // Brokers since 2.4 read -1 as their default (KIP-464).
  const replicationFactor = replicas ?? (broker.supports(CREATE_TOPICS, 4) ? -1 : 1);
  const configEntries = Array.from(settings, ([name, value]) => ({ name, value }));
  const request = { topic, numPartitions: partitions, replicationFactor, replicaAssignment: [], configEntries };
  const response = await broker.request<{
    readonly topicErrors: readonly { readonly errorCode: number; readonly errorMessage?: string | null }[];
  }>("CreateTopics", { topics: [request], validateOnly: false, timeout: 10_000 });
  const { errorCode = 0, errorMessage } = response.topicErrors[0] ?? {};
  // Another client created it first, or the controller changed. The next metadata request resolves both.
  const ignored: readonly number[] = [0, CODE.TOPIC_ALREADY_EXISTS, CODE.NOT_CONTROLLER, CODE.REQUEST_TIMED_OUT];
  if (ignored.includes(errorCode)) return;
  if (errorCode === CODE.INVALID_TOPIC) throw kafkaErrors.INVALID_TOPIC({ topic });
  const rejected = authorizationError(errorCode, `to create the topic "${topic}"`);
  const copied = settings.size > 0 ? ` (with the settings ${[...settings.keys()].join(", ")})` : "";
  throw rejected ?? notCreated(topic, (errorMessage || errorName(errorCode)) + copied);
}

function notCreated(topic: string, reason: string): Error {
  return errors.INVALID_CONFIG(
    { target: `the topic "${topic}"`, reason: `it could not be created: ${reason}` },
    { hint: "create it manually, and set `create_topic: false`" },
  );
}

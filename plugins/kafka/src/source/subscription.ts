import { codeOf, type OpenContext, sessionKey } from "@mqb/sdk";
import { compilePattern } from "@mqb/sdk/unstable";
import { asEnvironmentFault } from "../classify.ts";
import type { KafkaClient, TopicInfo } from "../client/client.ts";
import { findTopic, findTopicWithRetry } from "../client/topic.ts";
import { isPattern } from "../config.ts";
import { kafkaErrors } from "../errors.ts";
import { mayWrite, OUTPUT_TOPICS } from "../output-topics.ts";
import { SOURCE_LINK } from "../source-link.ts";
import { partitionKey } from "../wire/produce.ts";
import type { Incarnation } from "./incarnation.ts";
import type { TopicPartition } from "./offsets.ts";
import type { StoredGroup } from "./stored-group.ts";

/** The partition count of each topic when the route started. */
const INITIAL_PARTITIONS = sessionKey<ReadonlyMap<string, number>>("kafka initial partitions");
/** The latest id of each topic that the route has seen, and whether it had another one before. */
const TOPIC_IDS = sessionKey<Map<string, { readonly id: string; readonly isRecreated: boolean }>>("kafka topic ids");
/** A subscriber's positions across reconnects. They override the offsets of its group. */
export const SUBSCRIBER_POSITIONS = sessionKey<Map<string, number>>("kafka subscriber positions");

/** The topics that an input reads: those it names, and those that currently match its patterns. */
export class Subscription {
  topics: readonly string[] = [];
  private readonly client: KafkaClient;
  private readonly context: OpenContext;
  private readonly names: readonly string[];
  private readonly patterns: readonly string[];
  /** The topics whose id is fixed until the input reconnects. */
  private readonly identified = new Set<string>();

  constructor(client: KafkaClient, configured: readonly string[], context: OpenContext) {
    this.client = client;
    this.context = context;
    this.names = configured.filter((topic) => !isPattern(topic));
    this.patterns = configured.filter(isPattern);
  }

  /**
   * @param isReadOnly The input only inspects its topics, like a copy without a group.
   * @throws `MQB_KAFKA_NO_TOPIC` if a named topic is missing, or if a drain has no topic to read. For a service, that is an
   * outage, because the producer may start later. In a drain or an inspection, the name is more likely misspelled.
   */
  async open(isReadOnly: boolean, storedGroup?: StoredGroup): Promise<void> {
    const { session, drain, log } = this.context;
    const { infos, missing } = await this.lookUp();
    const counts = countsOf(infos);

    // Store the counts before waiting for a topic, so that its partitions count as added, and are read from their beginning.
    session.ensure(INITIAL_PARTITIONS, () => counts);
    await storedGroup?.add(this.names.filter((name) => !infos.has(name)));
    if (missing) throw drain || isReadOnly ? missing : asEnvironmentFault(missing);

    for (const [topic, { id }] of infos) this.identify(topic, id);
    this.topics = [...counts.keys()];
    if (counts.size === 0) {
      const topic = this.patterns.join(", ");
      if (drain) throw kafkaErrors.NO_TOPIC({ topic, side: "input" });
      log.warn(`no Kafka topic matches ${topic} yet`);
    }
    this.share(counts);
  }

  /** Looks up the topics, and changes no state. */
  async describe(): Promise<ReadonlyMap<string, TopicInfo>> {
    const { infos, missing } = await this.lookUp();
    if (missing) throw missing;
    return infos;
  }

  /**
   * Looks up the ids of topics. The result is empty if the broker has none.
   * @throws `MQB_KAFKA_TOPIC_RECREATED` if one has changed since this input opened.
   */
  async incarnationsOf(topics: Iterable<string>, signal: AbortSignal): Promise<Map<string, Incarnation>> {
    const incarnations = new Map<string, Incarnation>();
    for (const topic of topics) {
      const { id } = await findTopicWithRetry(this.client, topic, "input", signal);
      this.identify(topic, id);
      if (id !== undefined) incarnations.set(topic, { clusterId: this.client.clusterId ?? "", topicId: id });
    }
    return incarnations;
  }

  /** Whether a topic was deleted and created again after the route started. */
  isRecreated(topic: string): boolean {
    return this.context.session.get(TOPIC_IDS)?.get(topic)?.isRecreated === true;
  }

  /** Matches the patterns again. `topics` is replaced only if the set changed. */
  async refresh(): Promise<void> {
    const matches = await this.match();
    this.share(countsOf(matches));
    const topics = new Set([...this.names, ...matches.keys()]);
    const changed = topics.size !== this.topics.length || this.topics.some((topic) => !topics.has(topic));
    if (changed) this.topics = [...topics];
  }

  /** Whether a partition was created after the route started, so that all of its records are new. */
  isAdded({ topic, partition }: TopicPartition): boolean {
    const counts = this.context.session.get(INITIAL_PARTITIONS)!;
    return partition >= (counts.get(topic) ?? 0);
  }

  private identify(topic: string, id: string | undefined): void {
    if (id === undefined) return;
    const { session, log } = this.context;
    const ids = session.ensure(TOPIC_IDS, () => new Map());
    const previous = ids.get(topic);

    if (!previous) ids.set(topic, { id, isRecreated: false });
    else if (previous.id !== id) {
      // Deliveries of the deleted topic may be in flight. Only a reconnect keeps their acks from moving the new position.
      if (this.identified.has(topic)) throw kafkaErrors.TOPIC_RECREATED({ topic });
      ids.set(topic, { id, isRecreated: true });
      this.rewindSubscriber(topic);
      log.warn(`the topic "${topic}" has a new id, ${id}, so the offsets of the deleted topic no longer apply`);
    }
    this.identified.add(topic);
  }

  private rewindSubscriber(topic: string): void {
    const positions = this.context.session.get(SUBSCRIBER_POSITIONS);
    if (!positions) return;
    for (const key of positions.keys())
      if (key === partitionKey(topic, Number.parseInt(key, 10))) positions.set(key, 0);
  }

  /** Returns the topics that exist, and the error for the first named one that does not. */
  private async lookUp(): Promise<{ infos: Map<string, TopicInfo>; missing: unknown }> {
    const infos = await this.match();
    let missing: unknown;
    for (const name of this.names) {
      try {
        infos.set(name, await findTopic(this.client, name, "input"));
      } catch (error) {
        if (codeOf(error) !== kafkaErrors.NO_TOPIC.code) throw error;
        missing ??= error;
      }
    }
    return { infos, missing };
  }

  private share(counts: ReadonlyMap<string, number>): void {
    const { partitionCounts } = SOURCE_LINK.of(this.context);
    for (const [topic, count] of counts)
      if (count > 0 && !partitionCounts.has(topic)) partitionCounts.set(topic, count);
  }

  private async match(): Promise<Map<string, TopicInfo>> {
    const matches = await matchTopics(this.client, this.patterns);
    // Reading the route's own output or dead letters would loop forever.
    for (const { clusterId, topic } of OUTPUT_TOPICS.of(this.context).values())
      for (const name of matches.keys())
        if (clusterId === this.client.clusterId && mayWrite(topic, name)) matches.delete(name);
    return matches;
  }
}

function countsOf(infos: ReadonlyMap<string, TopicInfo>): Map<string, number> {
  return new Map(Array.from(infos, ([topic, { leaders }]) => [topic, leaders.length]));
}

/** The topics that match a pattern, excluding Kafka's internal topics. */
export async function matchTopics(client: KafkaClient, patterns: readonly string[]): Promise<Map<string, TopicInfo>> {
  const matches = new Map<string, TopicInfo>();
  if (patterns.length === 0) return matches;
  const expressions = patterns.map((pattern) => compilePattern(pattern));
  for (const [topic, info] of await client.topics([]))
    if (!info.isInternal && expressions.some((expression) => expression.test(topic))) matches.set(topic, info);
  return matches;
}

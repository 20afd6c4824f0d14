import { type OpenContext, sessionKey } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import { findTopic } from "../client/topic.ts";
import { isPattern } from "../config.ts";
import { kafkaErrors } from "../errors.ts";
import { mayWrite, OUTPUT_TOPICS } from "../output-topics.ts";
import { SOURCE_LINK } from "../source-link.ts";
import type { TopicPartition } from "./offsets.ts";

/** The partition count of each topic when the route started. */
const INITIAL_PARTITIONS = sessionKey<ReadonlyMap<string, number>>("kafka initial partitions");

/** The topics that an input reads: those it names, and those that currently match its patterns. */
export class Subscription {
  topics: readonly string[] = [];
  private readonly client: KafkaClient;
  private readonly context: OpenContext;
  private readonly names: readonly string[];
  private readonly patterns: readonly string[];

  constructor(client: KafkaClient, configured: readonly string[], context: OpenContext) {
    this.client = client;
    this.context = context;
    this.names = configured.filter((topic) => !isPattern(topic));
    this.patterns = configured.filter(isPattern);
  }

  /** @throws `MQB_KAFKA_NO_TOPIC` if a named topic is missing, or if a drain has no topic to read. */
  async open(): Promise<void> {
    const { session, draining, log } = this.context;
    const counts = await this.partitionCounts();
    this.topics = [...counts.keys()];
    if (counts.size === 0) {
      const topic = this.patterns.join(", ");
      if (draining) throw kafkaErrors.NO_TOPIC({ topic, side: "input" });
      log.warn(`no Kafka topic matches ${topic} yet`);
    }
    session.ensure(INITIAL_PARTITIONS, () => counts);
    this.share(counts);
  }

  /** Looks up the topics, and changes no state. */
  async partitionCounts(): Promise<Map<string, number>> {
    const counts = await this.match();
    for (const name of this.names) counts.set(name, (await findTopic(this.client, name, "input")).leaders.length);
    return counts;
  }

  /** Matches the patterns again. `topics` is replaced only if the set changed. */
  async refresh(): Promise<void> {
    const matches = await this.match();
    this.share(matches);
    const topics = new Set([...this.names, ...matches.keys()]);
    const changed = topics.size !== this.topics.length || this.topics.some((topic) => !topics.has(topic));
    if (changed) this.topics = [...topics];
  }

  /** Whether a partition was created after the route started, so that all of its records are new. */
  isAdded({ topic, partition }: TopicPartition): boolean {
    const counts = this.context.session.get(INITIAL_PARTITIONS)!;
    return partition >= (counts.get(topic) ?? 0);
  }

  private share(counts: ReadonlyMap<string, number>): void {
    const { partitionCounts } = SOURCE_LINK.of(this.context);
    for (const [topic, count] of counts)
      if (count > 0 && !partitionCounts.has(topic)) partitionCounts.set(topic, count);
  }

  private async match(): Promise<Map<string, number>> {
    const matches = await matchTopics(this.client, this.patterns);
    // Reading the route's own output or dead letters would loop forever.
    for (const { clusterId, topic } of OUTPUT_TOPICS.of(this.context).values())
      for (const name of matches.keys())
        if (clusterId === this.client.clusterId && mayWrite(topic, name)) matches.delete(name);
    return matches;
  }
}

/** The partition counts of the topics that match a pattern, excluding Kafka's internal topics. */
export async function matchTopics(client: KafkaClient, patterns: readonly string[]): Promise<Map<string, number>> {
  const matches = new Map<string, number>();
  if (patterns.length === 0) return matches;
  const expressions = patterns.map((pattern) => new RegExp(pattern));
  for (const [topic, { leaders, isInternal }] of await client.topics([]))
    if (!isInternal && expressions.some((expression) => expression.test(topic))) matches.set(topic, leaders.length);
  return matches;
}

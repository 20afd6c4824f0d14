import { Notifier } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { partitionKey } from "../wire/produce.ts";
import type { AssignedPartitions } from "./assigned.ts";
import type { Commits } from "./commits.ts";
import type { GenerationEnd, Joined } from "./group.ts";
import type { Membership } from "./membership.ts";
import type { TopicPartition } from "./offsets.ts";
import { Partition } from "./partition.ts";
import { findStartOffsets, type Start } from "./start-offsets.ts";
import type { Subscription } from "./subscription.ts";

export interface ConsumerSettings {
  readonly topics: readonly string[];
  readonly groupId: string;
  /** The group id is generated, and positions are kept in the session. */
  readonly isSubscriber: boolean;
  /** The group is not joined, and nothing is committed. */
  readonly isReadOnly: boolean;
  readonly addsSourceMetadata: boolean;
  readonly exposesPositions: boolean;
  readonly start: Start;
  readonly options: ConsumerOptions;
  /** How long a drain waits for its first assignment. */
  readonly drainJoinMs: number;
}

export interface GenerationsHost {
  readonly client: KafkaClient;
  readonly settings: ConsumerSettings;
  readonly draining: boolean;
  readonly membership: Membership;
  readonly subscription: Subscription;
  readonly assigned: AssignedPartitions;
  readonly commits: Commits;
  /** A subscriber's settled offsets by partition key; undefined for a group member. */
  readonly subscriberPositions: Map<string, number> | undefined;
  /** Aborts all waits. */
  readonly signal: AbortSignal;
  /** Whether the input has failed or is closed. */
  readonly isStopped: () => boolean;
  /** Called when partitions are assigned. */
  readonly onAssigned: () => void;
  /** Called when a rebalance starts. Nothing is delivered until `onAssigned`. */
  readonly onRebalance: () => void;
}

const LEAVE_TIMEOUT_MS = 1000;
/** How long a rebalance waits for deliveries in flight. */
const SETTLE_TIMEOUT_MS = 20_000;

/**
 * Follows the group's generations: tracks the assignment, and settles deliveries before each rebalance.
 *
 * States: joining → assigning → stable → ending → joining, until the input fails or closes. A generation ends with a
 * rebalance, which waits for the deliveries in flight and commits their offsets while heartbeats continue, or is lost, which
 * revokes all partitions at once.
 *
 * Invariants:
 * - Records are delivered only between `onAssigned` and `onRebalance`, and commits are held from the end of one generation
 *   until the next one has its partitions.
 * - A partition keeps its state only if the membership was continuous. Otherwise another member may have read it, so it
 *   restarts from the group's offset.
 * - Partitions are revoked before the member adopts a generation, so their offsets are never committed under it.
 */
export class Generations {
  hasJoined = false;
  rebalances = 0;
  private readonly host: GenerationsHost;
  private readonly settled: Notifier;

  constructor(host: GenerationsHost) {
    this.host = host;
    this.settled = new Notifier(host.client.clock);
  }

  /** Resolves when the input has ended. Rejects if it cannot stay in the group. */
  async run(): Promise<void> {
    const { membership, settings, draining, isStopped } = this.host;
    while (!isStopped()) {
      const isFirst = draining && !this.hasJoined;
      const joined = await membership.join(isFirst ? settings.drainJoinMs : undefined);
      if (isStopped()) return;
      await this.assign(joined);
      if (isStopped()) return;
      const reason = await membership.untilGenerationEnds();
      if (isStopped()) return;
      this.rebalances += 1;
      this.host.onRebalance();
      await this.end(reason);
    }
  }

  /** Reads all partitions from the group's offsets, without joining the group or committing. */
  async observe(): Promise<void> {
    const { client, subscription, isStopped, onAssigned } = this.host;
    const topics = [...(await client.topics(subscription.topics))].filter(([name]) =>
      subscription.topics.includes(name),
    );
    await this.add(topics.flatMap(([topic, { leaders }]) => leaders.map((_, partition) => ({ topic, partition }))));
    if (isStopped()) return;
    this.hasJoined = true;
    onAssigned();
  }

  /** Stops commits for a generation that has ended. */
  onGenerationEnd(reason: GenerationEnd): void {
    if (reason === "lost") this.host.assigned.revokeAll();
    this.wake();
  }

  /** Signals that a delivery was settled or abandoned. */
  wake(): void {
    this.settled.notify();
  }

  private async assign(joined: Joined): Promise<void> {
    const { assignment, isContinuous } = joined;
    const { assigned, membership, isStopped, onAssigned, commits } = this.host;
    const locations: TopicPartition[] = [];
    const retained = new Set<string>();
    for (const [topic, numbers] of assignment) {
      for (const number of numbers) {
        const key = partitionKey(topic, number);
        if (isContinuous && assigned.partitions.has(key)) retained.add(key);
        else locations.push({ topic, partition: number });
      }
    }
    for (const partition of [...assigned.partitions.values()])
      if (!retained.has(partition.key)) assigned.revoke(partition);
    membership.member.begin(joined);
    await this.add(locations);
    if (isStopped()) return;
    this.hasJoined = true;
    onAssigned();
    commits.resume();
  }

  /** Adds newly assigned partitions at their start offsets. */
  private async add(locations: readonly TopicPartition[]): Promise<void> {
    if (locations.length === 0) return;
    const { client, settings, draining, signal, assigned, subscriberPositions, commits } = this.host;
    const startOffsets = await findStartOffsets(client, locations, {
      groupId: settings.groupId,
      start: settings.start,
      isAdded: (location) => this.host.subscription.isAdded(location),
      known: subscriberPositions,
      readsCommitted: settings.options.readsCommitted,
      withEndOffsets: draining,
      signal,
    });
    if (this.host.isStopped()) return;
    for (const { topic, partition: number, position, end, isNew } of startOffsets) {
      const partition = new Partition(topic, number, position, assigned.revoked(partitionKey(topic, number)));
      partition.end = end;
      assigned.add(partition);
      if (subscriberPositions) subscriberPositions.set(partition.key, partition.settled);
      else if (isNew && settings.start === "latest" && !settings.isReadOnly) {
        // Commit the start offset, or a restart would skip the records that arrive before the first commit.
        partition.committed = -1;
        commits.add(partition);
      }
    }
  }

  private async end(reason: GenerationEnd): Promise<void> {
    const { commits, membership } = this.host;
    try {
      if (reason === "lost") return;
      await this.settleInFlight();
      await commits.flush(LEAVE_TIMEOUT_MS);
    } finally {
      membership.stopHeartbeats();
      commits.hold();
    }
  }

  private async settleInFlight(): Promise<void> {
    const { settings, assigned, isStopped } = this.host;
    const timeoutMs = Math.min(SETTLE_TIMEOUT_MS, settings.options.rebalanceTimeoutMs / 2);
    await this.settled.until(() => !assigned.isBusy || isStopped(), undefined, timeoutMs);
  }
}

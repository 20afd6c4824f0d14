import { errors, Notifier, type OpenContext, sleep } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import { groupFailed } from "../errors.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { partitionKey } from "../wire/produce.ts";
import type { AssignedPartitions } from "./assigned.ts";
import type { Commits } from "./commits.ts";
import type { GenerationEnd, Joined } from "./group.ts";
import { offsetTag } from "./incarnation.ts";
import type { Membership } from "./membership.ts";
import { findNewest } from "./newest.ts";
import { LATEST, listOffsets, type TopicPartition } from "./offsets.ts";
import { Partition } from "./partition.ts";
import { findStartOffsets, isMovingStart, type Start, type StartOffset } from "./start-offsets.ts";
import type { StoredGroup } from "./stored-group.ts";
import type { Subscription } from "./subscription.ts";

export interface ConsumerSettings {
  readonly topics: readonly string[];
  readonly groupId: string;
  /** Set if the group id is generated, and kept across restarts. */
  readonly storedGroup: StoredGroup | undefined;
  /** It reads every partition, sends no replies, and keeps its positions in the session. */
  readonly isSubscriber: boolean;
  /** The group id is configured or stored, so the group may have offsets. */
  readonly startsAtGroupOffsets: boolean;
  /** A subscriber starts with this many of the newest records. */
  readonly newest: number | undefined;
  /** A drain ends each partition before its first record at or after this time, in milliseconds since the epoch. */
  readonly until: number | undefined;
  /** The only partition to read, if the group is not joined. */
  readonly partition: number | undefined;
  /** The group is not joined, and nothing is committed. */
  readonly isReadOnly: boolean;
  readonly addsSourceMetadata: boolean;
  readonly exposesPositions: boolean;
  readonly start: Start;
  readonly options: ConsumerOptions;
  /** How long a drain waits for its first assignment. */
  readonly drainJoinMs: number;
}

/** Whether settled offsets are committed to the group. */
export function commitsOffsets({ isSubscriber, isReadOnly, storedGroup }: ConsumerSettings): boolean {
  return !isReadOnly && (!isSubscriber || storedGroup !== undefined);
}

export interface GenerationsHost {
  readonly client: KafkaClient;
  readonly settings: ConsumerSettings;
  readonly draining: boolean;
  readonly ownership: OpenContext["acks"]["ownership"];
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
  /** Called with the offsets at which newly assigned partitions start. */
  readonly onStart?: (offsets: readonly StartOffset[]) => void;
  /** Resets a partition whose offset does not exist. */
  readonly outOfRange: (partition: Partition) => Promise<void>;
  /** See `Partition.onSkip`. */
  readonly onSkip?: (partition: Partition) => void;
  /** Called when partitions are assigned. */
  readonly onAssigned: () => void;
  /** Called when a rebalance starts. Nothing is delivered until `onAssigned`. */
  readonly onRebalance: () => void;
}

const LEAVE_TIMEOUT_MS = 1000;
/** The share of the rebalance timeout for which a member waits for its deliveries. It needs the rest to commit and rejoin. */
const SETTLE_SHARE = 0.9;
/** How long the route may take to return its deliveries after it was told to abort them. */
const RETURN_TIMEOUT_MS = 5000;

/**
 * Follows the group's generations: tracks the assignment, and settles deliveries before each rebalance.
 *
 * States: joining → assigning → stable → ending → joining, until the input fails or closes. A generation ends with a
 * rebalance or is lost. In a rebalance the route finishes the work that it has started, and those offsets are committed while
 * heartbeats continue. If the generation is lost, or the rebalance is about to time out, the route aborts that work.
 *
 * Invariants:
 * - Records are delivered only between `onAssigned` and `onRebalance`, and commits are held from the end of one generation
 *   until the next one has its partitions.
 * - The route has committed all deliveries of a generation before the next is joined. An input middleware could otherwise
 *   pass on an old one after `ownership.resume()`.
 * - A partition keeps its state only if the membership was continuous. Otherwise another member may have read it, so it
 *   restarts from the group's offset.
 * - Partitions are revoked before the member adopts a generation, so their offsets are never committed under it.
 */
export class Generations {
  hasJoined = false;
  rebalances = 0;
  private readonly host: GenerationsHost;
  private readonly settled: Notifier;
  /** What the route was last told. */
  private ownership: "held" | "released" | "lost" = "held";

  constructor(host: GenerationsHost) {
    this.host = host;
    this.settled = new Notifier(host.client.clock);
  }

  /**
   * Commits a start that moves with time. Call it before `run`: a join takes seconds, and the records that arrive until a
   * join succeeds would be skipped.
   */
  async commitStart(): Promise<void> {
    const { settings, subscription, membership } = this.host;
    if (!commitsOffsets(settings) || !isMovingStart(settings.start)) return;

    const locations = await this.listPartitions(subscription.topics);
    if (locations.length === 0) return;
    const offsets = (await this.startOffsetsOf(locations))
      .filter(({ isNew }) => isNew)
      .map(({ topic, partition, position, incarnation }) => ({
        topic,
        partition,
        offset: position,
        tag: offsetTag(incarnation),
      }));

    // Only a group without members accepts this commit. Otherwise `add` commits the start of each assigned partition.
    if (offsets.length > 0) await membership.member.commit(offsets);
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
      await this.awaitReturn();
    }
  }

  /** Reads all partitions, including those that appear later, without joining the group or committing. */
  async observe(): Promise<void> {
    const { client, settings, subscription, assigned, draining, signal, isStopped } = this.host;
    for (;;) {
      const { topics } = subscription;
      const all = await this.listPartitions(topics);
      const added = all.filter(({ topic, partition }) => !assigned.partitions.has(partitionKey(topic, partition)));
      const removed = [...assigned.partitions.values()].filter(({ topic }) => !topics.includes(topic));
      if (!this.hasJoined || added.length + removed.length > 0) {
        if (this.hasJoined) this.host.onRebalance();
        for (const partition of removed) assigned.revoke(partition);
        await this.add(added);
        if (isStopped()) return;
        this.hasJoined = true;
        this.host.onAssigned();
      }
      if (draining || !(await sleep(client.clock, settings.options.metadataMaxAgeMs, signal))) return;
      await subscription.refresh();
    }
  }

  private async listPartitions(topics: readonly string[]): Promise<TopicPartition[]> {
    return [...(await this.host.client.topics(topics))]
      .filter(([topic]) => topics.includes(topic))
      .flatMap(([topic, { leaders }]) => this.partitionsOf(topic, leaders.length));
  }

  private partitionsOf(topic: string, count: number): TopicPartition[] {
    const { partition } = this.host.settings;
    if (partition === undefined) return Array.from({ length: count }, (_, number) => ({ topic, partition: number }));
    if (partition < count) return [{ topic, partition }];
    const reason = `it has no partition ${partition}`;
    throw errors.INVALID_CONFIG({ target: `the topic "${topic}"`, reason }, { hint: `use 0 to ${count - 1}` });
  }

  /** Stops commits for a generation that has ended. */
  onGenerationEnd(reason: GenerationEnd): void {
    if (reason === "lost") {
      this.host.assigned.revokeAll();
      this.lose();
    }
    this.wake();
  }

  /** Tells the route to finish the work that it has started, and to return the other records. */
  release(): void {
    if (this.ownership !== "held") return;
    this.ownership = "released";
    this.host.ownership?.release();
  }

  private lose(): void {
    this.ownership = "lost";
    this.host.ownership?.lose();
  }

  private resume(): void {
    if (this.ownership === "held") return;
    this.ownership = "held";
    this.host.ownership?.resume();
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
    this.resume();
    onAssigned();
    commits.resume();
  }

  /** Adds newly assigned partitions at their start offsets. */
  private async add(locations: readonly TopicPartition[]): Promise<void> {
    if (locations.length === 0) return;
    const { settings, draining, assigned, subscriberPositions, commits } = this.host;
    const newestEnds = await this.startAtNewest(locations);
    const startOffsets = await this.startOffsetsOf(locations);
    const pastEnd = await this.findPastEnd(startOffsets);
    for (const { topic, partition: number, position, end, isNew, incarnation } of startOffsets) {
      const partition = new Partition(topic, number, position, incarnation);
      partition.onSkip = this.host.onSkip;
      if (pastEnd.has(partition.key)) await this.host.outOfRange(partition);
      if (this.host.isStopped()) return;

      if (draining) partition.end = newestEnds?.get(partition.key) ?? end;
      partition.omitsNewer = settings.isReadOnly || newestEnds !== undefined;
      assigned.add(partition);
      subscriberPositions?.set(partition.key, partition.settled);
      if (isNew && isMovingStart(settings.start) && commitsOffsets(settings)) {
        // Commit the start offset, or a restart would skip the records that arrive before the first commit.
        partition.committed = -1;
        commits.add(partition);
      }
    }
  }

  /**
   * Returns the keys of a drain's partitions that would start after the end of their log, which has then lost records. A drain
   * does not fetch such a partition, so the broker would never report that its offset is out of range.
   */
  private async findPastEnd(startOffsets: readonly StartOffset[]): Promise<ReadonlySet<string>> {
    const pastEnd = new Set<string>();
    const suspects = startOffsets.filter(({ position, end }) => end !== undefined && position > end);
    if (suspects.length === 0) return pastEnd;

    // `until` and open transactions end a drain before the end of the log.
    const logEnds = await listOffsets(this.host.client, suspects, LATEST, false, this.host.signal);
    for (const { topic, partition, position } of suspects) {
      const key = partitionKey(topic, partition);
      if (position > (logEnds.get(key) ?? position)) pastEnd.add(key);
    }
    return pastEnd;
  }

  private async startOffsetsOf(locations: readonly TopicPartition[]): Promise<StartOffset[]> {
    const { client, settings, draining, signal, subscription, subscriberPositions } = this.host;
    const incarnations = await subscription.incarnationsOf(new Set(locations.map(({ topic }) => topic)), signal);
    const offsets = await findStartOffsets(client, locations, {
      groupId: settings.groupId,
      start: settings.start,
      isAdded: (location) => subscription.isAdded(location) || settings.storedGroup?.hasRead(location.topic) === true,
      incarnations,
      isRecreated: (topic) => subscription.isRecreated(topic),
      hasGroup: settings.startsAtGroupOffsets,
      known: subscriberPositions,
      readsCommitted: settings.options.readsCommitted,
      withEndOffsets: draining,
      until: settings.until,
      signal,
    });
    this.host.onStart?.(offsets);
    return offsets;
  }

  /** Sets the first positions of a subscriber with `start_from: -N`, and returns the end offsets of its search. */
  private async startAtNewest(locations: readonly TopicPartition[]): Promise<ReadonlyMap<string, number> | undefined> {
    const { client, settings, signal, assigned, subscriberPositions: positions } = this.host;
    if (!settings.newest || !positions || positions.size > 0 || this.hasJoined) return undefined;
    const { records, ends } = await findNewest(locations, settings.newest, {
      client,
      options: settings.options,
      signal,
    });
    for (const [key, end] of ends) positions.set(key, end);
    for (const { key, offset } of records) positions.set(key, Math.min(offset, positions.get(key)!));
    assigned.deliverFirst(records);
    return ends;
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
    const { rebalanceTimeoutMs, heartbeatMs } = settings.options;
    // The rebalance may have begun one heartbeat interval before this member learned of it.
    const timeoutMs = Math.max(1, rebalanceTimeoutMs * SETTLE_SHARE - heartbeatMs - LEAVE_TIMEOUT_MS);

    this.release();
    await this.settled.until(() => !assigned.isBusy || isStopped(), undefined, timeoutMs);
    if (assigned.isBusy) this.lose();
  }

  /** @throws If a delivery is still held, as by an input middleware. The reconnect discards it. */
  private async awaitReturn(): Promise<void> {
    const { settings, assigned, ownership, isStopped } = this.host;
    // An application that reads by itself is not asked to return anything.
    if (!ownership) return;

    await this.settled.until(() => assigned.isSettled || isStopped(), undefined, RETURN_TIMEOUT_MS);
    if (!assigned.isSettled)
      throw groupFailed(settings.groupId, "be joined", "the route still holds records of the previous assignment");
  }
}

import {
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  errors,
  logStart,
  Notifier,
  type OpenContext,
  sessionKey,
} from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { bestEffort, isError } from "@mqb/sdk/unstable";
import { asEnvironmentFault } from "../classify.ts";
import type { KafkaClient } from "../client/client.ts";
import { kafkaErrors } from "../errors.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { OUTPUT_TOPICS } from "../output-topics.ts";
import { SOURCE_LINK } from "../source-link.ts";
import { TRANSACTION_LINK, type TransactionLink } from "../transaction-source.ts";
import { Codecs } from "../wire/codecs.ts";
import type { FieldOptions } from "../wire/record-entries.ts";
import { TOMBSTONE } from "../wire/names.ts";
import { AssignedPartitions, toBatch } from "./assigned.ts";
import { logAssignment } from "./assignment-log.ts";
import { ASSIGNED } from "./backlog.ts";
import { type Commits, MemberCommits } from "./commits.ts";
import { Fetcher, type FetchHost, pollHighWatermarks } from "./fetcher.ts";
import { type ConsumerSettings, commitsOffsets, Generations } from "./generations.ts";
import { Membership } from "./membership.ts";
import type { Partition, Segment } from "./partition.ts";
import { TransactionInput, TransactionPositions } from "./positions.ts";
import { hasReplyTopic } from "./replies.ts";
import { Settler } from "./settler.ts";
import { SourcePositions } from "./source-positions.ts";
import { resetOffset } from "./start-offsets.ts";
import { SUBSCRIBER_POSITIONS, Subscription } from "./subscription.ts";
import { TransactionCommits } from "./transaction-commits.ts";

const WARNED_ABOUT_TOMBSTONES = sessionKey("kafka tombstone warning");
const LEAVE_TIMEOUT_MS = 1000;
const REMOVE_TIMEOUT_MS = 5000;
const FLUSH_TIMEOUT_MS = 800;

/** Other producers of change events, such as Debezium, divide a table among the partitions by its key. */
function dividedChanges(context: OpenContext): FieldOptions["isOrderedByRow"] {
  const { partitionCounts } = SOURCE_LINK.of(context);
  const decodesChanges = context.routeInput?.forwardsChanges === true;
  return (topic, partition, metadata) =>
    (partition > 0 || partitionCounts.get(topic) !== 1) && (decodesChanges || metadata.has(CHANGE_METADATA.operation));
}

/**
 * Reads topics as a member of a consumer group. A delivery holds the queued records of any partitions. Offsets are
 * committed in the background, so a crash can repeat slightly more than was in flight, but loses nothing.
 *
 * It is `paused` until the first assignment and during each rebalance, and otherwise has one running `fetcher`. `failure`
 * and `closed` are final, and nothing is delivered after either. `Generations` describes the states of the group.
 */
export class KafkaConsumer implements Consumer, FetchHost {
  readonly isRequest = hasReplyTopic;
  readonly client: KafkaClient;
  readonly options: ConsumerOptions;
  readonly codecs = new Codecs();
  private readonly settings: ConsumerSettings;
  private readonly context: OpenContext;
  private readonly assigned = new AssignedPartitions();
  private readonly subscription: Subscription;
  private readonly fieldOptions: FieldOptions;
  private inexactHeaders = 0;
  private readonly membership: Membership;
  private readonly commits: Commits;
  private readonly positions: TransactionPositions;
  private readonly sourcePositions: SourcePositions | undefined;
  private readonly settler: Settler;
  private readonly generations: Generations;
  private readonly link: TransactionLink | undefined;
  private readonly source: TransactionInput;
  private fetcher: Fetcher | undefined;
  private readonly stopping = new AbortController();
  private failure: { readonly error: unknown } | undefined;
  /** Nothing is delivered while there is no assignment. */
  private paused = true;
  /** Notified when records arrive, partitions are assigned, or the input stops. */
  private readonly changed: Notifier;
  private closed: Promise<void> | undefined;

  constructor(client: KafkaClient, settings: ConsumerSettings, context: OpenContext) {
    this.client = client;
    this.settings = settings;
    this.options = settings.options;
    this.context = context;
    const { assigned, stopping } = this;
    const { isSubscriber, groupId, topics, options } = settings;
    const failed = (error: unknown): void => this.failed(error);
    this.changed = new Notifier(client.clock);
    this.fieldOptions = {
      addsSourceMetadata: settings.addsSourceMetadata,
      exposesPositions: settings.exposesPositions,
      addsTopicId: context.positions,
      isOrderedByRow: context.routeOutput?.appliesChanges ? dividedChanges(context) : undefined,
      onInexactHeaders: (record) => this.warnAboutHeaders(record),
    };
    this.sourcePositions = context.acks.positionLink && new SourcePositions(client, groupId, stopping.signal);
    this.subscription = new Subscription(client, topics, context);
    this.membership = new Membership(client, {
      subscription: this.subscription,
      groupId,
      isSubscriber,
      options,
      session: context.session,
      signal: stopping.signal,
      failed,
      onGenerationEnd: (reason) => this.generations.onGenerationEnd(reason),
    });
    const { member } = this.membership;
    const link = isSubscriber ? undefined : TRANSACTION_LINK.of(context);
    if (link?.sink) {
      const commits = new TransactionCommits({ link, clock: client.clock, failed });
      this.commits = commits;
      this.positions = new TransactionPositions(assigned.partitions, () => commits.pending());
    } else {
      this.commits = new MemberCommits({
        member,
        clock: client.clock,
        failed,
        onGenerationEnd: (reason) => this.membership.end(reason),
      });
      this.positions = new TransactionPositions(assigned.partitions, () => []);
    }
    this.source = new TransactionInput(groupId, client, member, this.positions);
    if (link && context.path === "input") {
      this.link = link;
      link.source = this.source;
    }
    const subscriberPositions = isSubscriber
      ? context.session.ensure(SUBSCRIBER_POSITIONS, () => new Map())
      : undefined;
    context.session.set(ASSIGNED, assigned.partitions);
    const parts = { client, settings, assigned, subscriberPositions, commits: this.commits };
    this.settler = new Settler({
      ...parts,
      context,
      commitsOffsets: commitsOffsets(settings),
      failure: () => this.failure,
      failed,
      onPartitionIdle: () => {
        this.fetcher?.wake();
        this.generations.wake();
      },
    });
    this.generations = new Generations({
      ...parts,
      draining: context.drain !== undefined,
      ownership: context.acks.ownership,
      membership: this.membership,
      subscription: this.subscription,
      signal: stopping.signal,
      isStopped: () => this.isStopped,
      outOfRange: (partition) => this.outOfRange(partition),
      onSkip: (partition) => this.settler.store(partition),
      onStart(offsets) {
        if (!settings.startsAtGroupOffsets || offsets.length === 0) return;
        const resumes = offsets.every(({ isNew }) => isNew) ? undefined : "at the committed offsets";
        const first = settings.start === "earliest" ? "the oldest record" : "the configured start";
        logStart(context, `group ${settings.groupId}`, resumes, first);
      },
      onAssigned: () => {
        logAssignment(context, this.assigned.partitions.values());
        this.begin();
      },
      onRebalance: () => {
        this.paused = true;
        this.fetcher?.stop();
        // The partitions are released once their deliveries are settled.
        context.acks.deferredAcks?.demand();
      },
    });
  }

  /** Checks the topics and starts to join. A subscriber waits for its assignment, so that it misses no later record. */
  async open(signal: AbortSignal): Promise<void> {
    const { storedGroup, topics, isReadOnly } = this.settings;
    await this.subscription.open(isReadOnly, storedGroup);
    // Otherwise the group waits for the session of a killed process to expire.
    if (storedGroup)
      await bestEffort(this.client.clock, REMOVE_TIMEOUT_MS, () => this.membership.member.removeMembers());
    // A transactional output decides itself when offsets are committed.
    if (this.commits instanceof MemberCommits) await this.generations.commitStart();
    await storedGroup?.add(topics);
    const running = isReadOnly ? this.generations.observe() : this.generations.run();
    running.catch((error: unknown) => this.failed(error));
    const staleAfterMs = 2 * this.options.maxWaitMs;
    void pollHighWatermarks(this.client, this.assigned.partitions, staleAfterMs, this.stopping.signal);
    if (!this.settings.isSubscriber) return;
    await this.changed.until(() => this.generations.hasJoined || this.isStopped, signal);
    if (this.failure) throw this.failure.error;
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      // After the process was suspended, this call can precede the session's timer.
      this.membership.checkSession();
      if (this.failure) throw this.failure.error;
      if (this.closed) throw errors.CLOSED({ target: "the Kafka input" });
      const delivery = this.paused ? undefined : this.take(max);
      if (delivery) return delivery;
      if (signal.aborted) return EMPTY_DELIVERY;
      if (this.isDrained()) throw endOfInput();
      await this.changed.wait(signal);
    }
  }

  close(): Promise<void> {
    return (this.closed ??= this.shutdown());
  }

  status(): EndpointStatus {
    const { topics, groupId, isSubscriber } = this.settings;
    const error = this.failure?.error ?? this.fetcher?.errors.values().next().value ?? this.commits.retriedError;
    const { hasJoined, rebalances } = this.generations;
    const { lateCommits } = this.settler;
    return {
      healthy: error === undefined && !this.closed,
      target: topics.join(","),
      ...(this.subscription.topics.length === 0 && { isMissing: true }),
      ...(hasJoined ? { pending: this.assigned.lag } : {}),
      ...(isError(error) ? { error: error.message } : {}),
      details: {
        brokers: this.client.target,
        group: groupId,
        mode: isSubscriber ? "subscriber" : "group",
        assigned: this.assigned.names,
        rebalances,
        ...(this.inexactHeaders > 0 ? { inexact_headers: this.inexactHeaders } : {}),
        ...(lateCommits > 0 ? { late_commits: lateCommits } : {}),
      },
    };
  }

  notifyReceiver(): void {
    this.changed.notify();
  }

  failed(error: unknown): void {
    if (this.failure || this.closed) return;
    this.failure = { error: asEnvironmentFault(error) };
    this.generations.release();
    this.fetcher?.stop();
    this.notifyReceiver();
    this.membership.end("rebalance");
  }

  async outOfRange(partition: Partition): Promise<void> {
    const { position, topic, number } = partition;
    // Wherever the input started, the oldest remaining record skips the least.
    const reset = this.options.reset ?? "earliest";
    const offset = await resetOffset(this.client, partition, reset, this.options.readsCommitted, this.stopping.signal);
    if (partition.isLost) return;

    // One drop stands for the gap, because offsets do not tell how many records it had.
    const gap = kafkaErrors.GAP({ topic, partition: number, offset: position, next: offset });
    this.context.reportDropped(`${topic}/${number}@${position}`, gap);
    // No record may follow, and the next run would then report the same gap.
    this.settler.store(partition);
  }

  private begin(): void {
    this.fetcher = new Fetcher(this.assigned.updateOrder(), this);
    this.fetcher.start();
    this.paused = false;
    this.notifyReceiver();
  }

  private take(max: number): Delivery | undefined {
    const spans = this.assigned.take(max);
    this.fetcher?.wake();
    if (spans.length === 0) return undefined;
    const segments = spans.map(({ item }) => item);
    const batch = toBatch(segments, this.fieldOptions);
    if (this.settings.addsSourceMetadata) this.positions.register(batch, segments);
    if (this.sourcePositions) batch.positions = this.sourcePositions.of(segments);
    this.warnAboutTombstones(segments);
    return this.settler.deliver(batch, spans);
  }

  private warnAboutTombstones(segments: readonly Segment[]): void {
    // `key_field`, or a middleware that decodes changes, interprets them.
    if (this.context.routeInput?.forwardsChanges) return;
    const found = segments.find(({ runs }) => runs.some(({ chunk }) => chunk.nulls));
    const { session, log } = this.context;
    if (!found || OUTPUT_TOPICS.of(this.context).has("output") || !session.first(WARNED_ABOUT_TOMBSTONES)) return;
    log.warn(
      `the topic "${found.partition.topic}" contains tombstones. They are delivered as empty payloads with the metadata ${TOMBSTONE}; a target that omits metadata, such as format: raw, writes them as empty records. To delete rows with them, set key_field on the source`,
    );
  }

  private warnAboutHeaders(record: string): void {
    if (this.inexactHeaders++ > 0) return;
    const { log } = this.context;
    log.warn(
      `the record at ${record} has too many or too large headers to preserve: binary, null and repeated ones are reduced to strings`,
    );
  }

  private isDrained(): boolean {
    return this.context.drain !== undefined && !this.paused && this.assigned.isDrained;
  }

  private get isStopped(): boolean {
    return this.closed !== undefined || this.failure !== undefined;
  }

  private async shutdown(): Promise<void> {
    this.fetcher?.stop();
    this.stopping.abort();
    this.notifyReceiver();
    this.generations.wake();
    this.membership.end("rebalance");
    if (commitsOffsets(this.settings) && this.generations.hasJoined) await this.commits.flush(FLUSH_TIMEOUT_MS);
    this.commits.hold();
    if (this.link?.source === this.source) this.link.source = undefined;
    this.assigned.revokeAll();
    await this.membership.member.leave(LEAVE_TIMEOUT_MS);
    this.client.close();
  }
}

import { AbortScope, type Session, sessionKey, sleep, withTimeout } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import { findTopicWithRetry } from "../client/topic.ts";
import { groupFailed } from "../errors.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { type GenerationEnd, GroupMember, type Joined } from "./group.ts";
import type { Subscription } from "./subscription.ts";

export interface MembershipSettings {
  readonly subscription: Pick<Subscription, "topics" | "refresh">;
  readonly groupId: string;
  readonly isSubscriber: boolean;
  readonly options: ConsumerOptions;
  readonly session: Session;
  /** Aborts all waits. */
  readonly signal: AbortSignal;
  readonly failed: (error: unknown) => void;
  /** Called once when a generation ends, before `untilGenerationEnds` resolves. */
  readonly onGenerationEnd: (reason: GenerationEnd) => void;
}

const MEMBER = sessionKey<string>("kafka member id");

/** Joins the group, sends heartbeats and detects the end of each generation. */
export class Membership {
  readonly member: GroupMember;
  private readonly client: KafkaClient;
  private readonly settings: MembershipSettings;
  private resolveEnd: ((reason: GenerationEnd) => void) | undefined;
  /** Stops the current generation's heartbeats. */
  private heartbeats: AbortScope | undefined;
  /** Partition counts by topic at the time of the last assignment. */
  private counts: ReadonlyMap<string, number> = new Map();
  /** The topics of all members. */
  private groupTopics: readonly string[];

  constructor(client: KafkaClient, settings: MembershipSettings) {
    this.client = client;
    this.settings = settings;
    const { session, groupId, isSubscriber, subscription, options } = settings;
    this.groupTopics = subscription.topics;
    this.member = new GroupMember(client, {
      groupId,
      isSubscriber,
      subscription,
      options,
      counts: async (topics) => {
        this.groupTopics = topics;
        return (this.counts = await this.countPartitions());
      },
      memberId: session.get(MEMBER) ?? "",
      saveMemberId: (memberId) => session.set(MEMBER, memberId),
    });
  }

  /** Joins or rejoins the group. Rejects after `timeoutMs`. */
  async join(timeoutMs?: number): Promise<Joined> {
    if (timeoutMs === undefined) return this.member.join();
    const { groupId } = this.settings;
    const onTimeout = (): Error => groupFailed(groupId, "be joined", `not within ${timeoutMs} ms`);
    return withTimeout(this.client.clock, timeoutMs, this.member.join(), onTimeout);
  }

  /** Resolves at a rebalance or eviction. Heartbeats continue until `stopHeartbeats`. */
  untilGenerationEnds(): Promise<GenerationEnd> {
    const ended = new Promise<GenerationEnd>((resolve) => {
      this.resolveEnd = resolve;
    });
    this.heartbeats = new AbortScope(this.settings.signal);
    const { signal } = this.heartbeats;
    this.sendHeartbeats(signal).catch(this.settings.failed);
    void this.watchSession(signal);
    this.watchPartitions(signal).catch(this.settings.failed);
    return ended;
  }

  /** Ends the current generation. */
  end(reason: GenerationEnd): void {
    const end = this.resolveEnd;
    this.resolveEnd = undefined;
    this.settings.onGenerationEnd(reason);
    end?.(reason);
  }

  stopHeartbeats(): void {
    this.heartbeats?.abort();
    this.heartbeats?.release();
  }

  /** Ends the generation if no heartbeat has succeeded for a session timeout: the coordinator may have evicted this member. */
  checkSession(): void {
    if (!this.heartbeats || this.heartbeats.signal.aborted || this.remainingSessionMs > 0) return;
    this.stopHeartbeats();
    this.end("lost");
  }

  private get remainingSessionMs(): number {
    return this.member.renewedAt + this.settings.options.sessionTimeoutMs - this.client.clock.monotonic();
  }

  private async watchSession(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, Math.max(1, this.remainingSessionMs), signal)) this.checkSession();
  }

  private async sendHeartbeats(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, this.settings.options.heartbeatMs, signal)) {
      const reason = await this.client.withFailover(() => this.member.heartbeat(), signal);
      if (reason && !signal.aborted) this.end(reason);
      if (reason === "lost") return;
    }
  }

  /** Starts a rebalance when a pattern matches other topics or, in the group leader, when partitions were added. */
  private async watchPartitions(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, this.settings.options.metadataMaxAgeMs, signal)) {
      await this.settings.subscription.refresh();
      if (!signal.aborted && this.member.joinedWith !== this.settings.subscription.topics) this.end("rebalance");
      if (!this.member.isLeader) continue;
      const counts = await this.countPartitions();
      if (!signal.aborted && [...counts].some(([topic, count]) => this.counts.get(topic) !== count))
        this.end("rebalance");
    }
  }

  /** Keeps the previous count of a topic that a freshly started broker does not know yet. */
  private async countPartitions(): Promise<ReadonlyMap<string, number>> {
    const { subscription, signal } = this.settings;
    const infos = await this.client.topics(this.groupTopics);
    const counts = new Map<string, number>();
    for (const topic of this.groupTopics) {
      const reported = infos.get(topic)?.leaders.length ?? 0;
      let count = reported > 0 ? reported : (this.counts.get(topic) ?? 0);
      // A missing topic is an error only if this member subscribes to it.
      if (count === 0 && subscription.topics.includes(topic))
        count = (await findTopicWithRetry(this.client, topic, "input", signal)).leaders.length;
      if (count > 0) counts.set(topic, count);
    }
    return counts;
  }
}

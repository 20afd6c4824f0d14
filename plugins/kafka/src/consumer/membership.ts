import { sleep } from "@mqb/core/plugin";
import type { KafkaClient } from "../client/client.ts";
import { findTopicAgain } from "../client/topic.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { GroupMember, type Joined, type GenerationEnd } from "./group.ts";
import { notJoined } from "./settings.ts";
import type { Subscription } from "./subscription.ts";

export interface MembershipSettings {
  readonly subscription: Pick<Subscription, "topics" | "refresh">;
  readonly groupId: string;
  readonly options: ConsumerOptions;
  readonly session: Map<string, unknown>;
  /** Aborts all waits. */
  readonly signal: AbortSignal;
  readonly failed: (error: unknown) => void;
  /** Called once when a generation ends, before `untilGenerationEnds` resolves. */
  readonly onGenerationEnd: (turn: GenerationEnd) => void;
}

const MEMBER = "kafka member";

/** Joins the group, sends heartbeats and detects the end of each generation. */
export class Membership {
  readonly member: GroupMember;
  private readonly client: KafkaClient;
  private readonly s: MembershipSettings;
  private turn: ((turn: GenerationEnd) => void) | undefined;
  /** Stops the current generation's heartbeats. */
  private beating = new AbortController();
  /** Partition counts by topic at the time of the last assignment. */
  private counts: ReadonlyMap<string, number> = new Map();
  /** The topics of all members. */
  private shared: readonly string[];

  constructor(client: KafkaClient, settings: MembershipSettings) {
    this.client = client;
    this.s = settings;
    const { session, groupId, subscription, options } = settings;
    this.shared = subscription.topics;
    this.member = new GroupMember(client, {
      groupId,
      subscription,
      options,
      counts: async (wanted) => {
        this.shared = wanted;
        return (this.counts = await this.countPartitions());
      },
      memberId: (session.get(MEMBER) as string | undefined) ?? "",
      remember: (memberId) => session.set(MEMBER, memberId),
    });
  }

  /** Joins or rejoins the group. Rejects after `limitMs`. */
  async join(limitMs?: number): Promise<Joined> {
    if (limitMs === undefined) return this.member.join();
    const { groupId } = this.s;
    const enough = new AbortController();
    const late = sleep(this.client.clock, limitMs, enough.signal).then((isFull) => {
      if (!isFull) return new Promise<never>(() => {});
      throw notJoined(groupId, limitMs);
    });
    try {
      return await Promise.race([this.member.join(), late]);
    } finally {
      enough.abort();
    }
  }

  /** Resolves at a rebalance or eviction. Heartbeats continue until `stopBeating`. */
  untilGenerationEnds(): Promise<GenerationEnd> {
    const onGenerationEnd = new Promise<GenerationEnd>((resolve) => {
      this.turn = resolve;
    });
    this.beating = new AbortController();
    const signal = AbortSignal.any([this.beating.signal, this.s.signal]);
    this.beat(signal).catch(this.s.failed);
    this.watchPartitions(signal).catch(this.s.failed);
    return onGenerationEnd;
  }

  /** Ends the current generation. */
  end(turn: GenerationEnd): void {
    const end = this.turn;
    this.turn = undefined;
    this.s.onGenerationEnd(turn);
    end?.(turn);
  }

  stopBeating(): void {
    this.beating.abort();
  }

  private async beat(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, this.s.options.heartbeatMs, signal)) {
      const turn = await this.client.withFailover(() => this.member.heartbeat(), signal);
      if (turn && !signal.aborted) this.end(turn);
      if (turn === "lost") return;
    }
  }

  /** Starts a rebalance when a pattern matches other topics or, in the group leader, when partitions were added. */
  private async watchPartitions(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, this.s.options.metadataMaxAgeMs, signal)) {
      await this.s.subscription.refresh();
      if (!signal.aborted && this.member.joinedWith !== this.s.subscription.topics) this.end("rebalance");
      if (!this.member.isLeader) continue;
      const now = await this.countPartitions();
      if (!signal.aborted && [...now].some(([topic, count]) => this.counts.get(topic) !== count)) this.end("rebalance");
    }
  }

  /** Keeps the previous count of a topic that a freshly started broker does not know yet. */
  private async countPartitions(): Promise<ReadonlyMap<string, number>> {
    const { subscription, signal } = this.s;
    const infos = await this.client.topics(this.shared);
    const counts = new Map<string, number>();
    for (const topic of this.shared) {
      const seen = infos.get(topic)?.leaders.length ?? 0;
      let count = seen > 0 ? seen : (this.counts.get(topic) ?? 0);
      // A missing topic is an error only if this member subscribes to it.
      if (count === 0 && subscription.topics.includes(topic))
        count = (await findTopicAgain(this.client, topic, "input", signal)).leaders.length;
      if (count > 0) counts.set(topic, count);
    }
    return counts;
  }
}

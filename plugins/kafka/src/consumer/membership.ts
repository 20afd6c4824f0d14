import { sleep } from "@mqb/core/plugin";
import type { KafkaClient } from "../client/client.ts";
import { findTopicAgain } from "../client/topic.ts";
import type { ConsumerOptions } from "../options/consumer.ts";
import { GroupMember, type Joined, type Turn } from "./group.ts";
import { notJoined } from "./settings.ts";
import type { Subscription } from "./subscription.ts";

export interface MembershipSettings {
  readonly subscription: Pick<Subscription, "topics" | "refresh">;
  readonly groupId: string;
  readonly options: ConsumerOptions;
  readonly session: Map<string, unknown>;
  /** Ends everything that waits. */
  readonly signal: AbortSignal;
  readonly failed: (error: unknown) => void;
  /** A generation ends: the group shares out anew, or it has gone on without us. Said once, before `untilTurn` resolves. */
  readonly turned: (turn: Turn) => void;
}

const MEMBER = "kafka member";

/** One generation of a consumer group after the other: joins, keeps the member alive, notices when it is over. */
export class Membership {
  readonly member: GroupMember;
  private readonly client: KafkaClient;
  private readonly s: MembershipSettings;
  private turn: ((turn: Turn) => void) | undefined;
  /** Ends the heartbeats of the generation. */
  private beating = new AbortController();
  /** Partitions of each topic, as far as the leader of the group has shared out. */
  private counts: ReadonlyMap<string, number> = new Map();
  /** The topics that it shares out: those of all members. */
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

  /** Joins the group, or joins it again. Rejects when that takes longer than `limitMs`. */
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

  /** Heartbeats go on until the group shares out anew, or has lost this member, and after that until `stopBeating`. */
  untilTurn(): Promise<Turn> {
    const turned = new Promise<Turn>((resolve) => {
      this.turn = resolve;
    });
    this.beating = new AbortController();
    const signal = AbortSignal.any([this.beating.signal, this.s.signal]);
    this.beat(signal).catch(this.s.failed);
    this.lookForPartitions(signal).catch(this.s.failed);
    return turned;
  }

  /** Ends the generation, whoever has noticed it. */
  end(turn: Turn): void {
    const end = this.turn;
    this.turn = undefined;
    this.s.turned(turn);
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
  private async lookForPartitions(signal: AbortSignal): Promise<void> {
    while (await sleep(this.client.clock, this.s.options.metadataMaxAgeMs, signal)) {
      await this.s.subscription.refresh();
      if (!signal.aborted && this.member.joinedWith !== this.s.subscription.topics) this.end("rebalance");
      if (!this.member.isLeader) continue;
      const now = await this.countPartitions();
      if (!signal.aborted && [...now].some(([topic, count]) => this.counts.get(topic) !== count)) this.end("rebalance");
    }
  }

  /** A broker that has just started may not know a topic: what was counted before stands. */
  private async countPartitions(): Promise<ReadonlyMap<string, number>> {
    const { subscription, signal } = this.s;
    const infos = await this.client.topics(this.shared);
    const counts = new Map<string, number>();
    for (const topic of this.shared) {
      const seen = infos.get(topic)?.leaders.length ?? 0;
      let count = seen > 0 ? seen : (this.counts.get(topic) ?? 0);
      // Of a topic that only others want and nobody knows there is nothing to share out yet.
      if (count === 0 && subscription.topics.includes(topic))
        count = (await findTopicAgain(this.client, topic, "input", signal)).leaders.length;
      if (count > 0) counts.set(topic, count);
    }
    return counts;
  }
}

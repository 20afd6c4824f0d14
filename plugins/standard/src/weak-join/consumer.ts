import {
  AbortScope,
  ACK,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_BATCH,
  EMPTY_DELIVERY,
  type EndpointStatus,
  type InputCapabilities,
  isEndOfInput,
  type MiddlewareContext,
  NACK,
} from "@mqb/sdk";
import { ReadAhead } from "@mqb/sdk/unstable";
import { statusWith } from "../composite.ts";
import { errors } from "../errors.ts";
import { CommitTracker } from "./commit-tracker.ts";
import type { WeakJoinSettings } from "./config.ts";
import { type Group, type Groups, type Joined, Joiner, type JoinState, splitReplaced } from "./groups.ts";

export type JoinContext = Pick<
  MiddlewareContext<InputCapabilities>,
  "accounting" | "clock" | "drain" | "below" | "log" | "acks" | "deadLetters"
>;

const TOLERATED = { log: false, onError: "drop" } as const;

/**
 * Emits one message per group. Unless the source is bounded, each call reads at most once, so that a source with only
 * incomplete groups does not appear idle. A group timeout does not abort a read.
 *
 * A message is in an open group (`groups`), in a joined message that is not delivered yet (`ready`), or in flight. With
 * `ack: on_join`, its source batch is committed only when every message of that batch is settled (`commits`).
 */
export class JoinConsumer implements Consumer {
  private readonly inner: Consumer;
  private readonly settings: WeakJoinSettings;
  private readonly groups: Groups;
  private readonly context: JoinContext;
  private readonly readAhead: ReadAhead;
  private readonly commits: CommitTracker;
  private readonly joiner = new Joiner();
  private readonly ready: Joined[];
  private readonly survivesReconnect: boolean;
  /** The input has ended, so incomplete groups cannot be completed. */
  private ended = false;
  /** Aborts when the source waits to get the messages of the open groups back, as in a rebalance. */
  private released: AbortSignal | undefined;
  private warnedOfMissingKey = false;
  private closed = false;

  constructor(
    inner: Consumer,
    settings: WeakJoinSettings,
    { groups, ready, survivesReconnect }: JoinState,
    context: JoinContext,
  ) {
    this.inner = inner;
    this.settings = settings;
    this.groups = groups;
    this.ready = ready;
    this.survivesReconnect = survivesReconnect;
    this.context = context;
    this.readAhead = new ReadAhead(inner, context.clock, context.below);
    this.commits = new CommitTracker(context.below.orderedCommit, context.clock);
    // These messages were received before the reconnect.
    context.accounting.receive(groups.messages + ready.length);
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      if (this.released?.aborted && this.groups.size > 0) return this.returnOpenGroups();

      const inputEnded = this.ended;
      this.ended = false;
      const discarded = this.expire(inputEnded ? Number.POSITIVE_INFINITY : this.context.clock.monotonic());
      if (this.ready.length > 0) return this.deliver(max);
      if (discarded || signal.aborted || this.closed) return this.emptyDelivery();
      const delivery = await this.read(max, signal).catch((error: unknown) => {
        if (!isEndOfInput(error) || this.groups.size === 0) throw error;
        // Emit the incomplete groups first. The source reports its end again at the next read.
        this.ended = true;
        return undefined;
      });
      const result = delivery && (await this.addToGroups(delivery, max));
      if (result) return result;
    }
  }

  async close(): Promise<void> {
    this.closed = true;
    this.commits.freed.notify();
    this.readAhead.close();
    const { groups, ready } = this;
    // The route saves the messages that it has not acknowledged.
    const areSaved = this.settings.ack === "on_join" && this.context.deadLetters !== undefined;
    if (groups.messages + ready.length > 0 && this.survivesReconnect && !areSaved) {
      const subject = `${groups.messages} message(s) of open groups and ${ready.length} joined one(s)`;
      const reason = this.settings.ack === "on_receive" ? "are acknowledged" : "are not redelivered by their source";
      const text = `${subject} ${reason}, and lost unless the source is opened again`;
      this.context.log.warn(`weak_join: ${text}`);
    }
    await this.inner.close();
  }

  status(): EndpointStatus {
    const { size: open_groups, messages: open_messages } = this.groups;
    return statusWith(this.inner, { open_groups, open_messages, joined_messages: this.ready.length });
  }

  /** Returns undefined if the oldest group times out first. */
  private async read(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    const { groups, readAhead, context } = this;
    const deadline = groups.nextDeadline;
    if (deadline === undefined) return readAhead.receive(max, signal);
    const remainingMs = deadline - context.clock.monotonic();
    const wait = new AbortScope(signal, this.released);
    try {
      if (this.isFull()) {
        await this.commits.freed.wait(wait.signal, remainingMs);
        return undefined;
      }
      const delivery = await readAhead.receiveWithin(remainingMs, max, wait.signal);
      return delivery ?? (signal.aborted ? await this.lastRead(max, signal) : undefined);
    } finally {
      wait.release();
    }
  }

  /** The source delivers nothing until these messages are settled, so their groups could only time out incomplete. */
  private returnOpenGroups(): Delivery {
    const { groups } = this;
    this.context.accounting.settle("nacked", groups.messages);
    for (let group = groups.takeExpired(Infinity); group; group = groups.takeExpired(Infinity))
      this.settle(group, NACK);
    return this.emptyDelivery();
  }

  private isFull(): boolean {
    return Math.max(this.groups.bytes, this.commits.bytes) >= this.settings.max_open_bytes;
  }

  /** Aborts the read, but accepts any messages that it still returns. */
  private async lastRead(max: number, signal: AbortSignal): Promise<Delivery> {
    try {
      return await this.readAhead.receive(max, signal);
    } catch (error) {
      if (error !== signal.reason && (error as { name?: unknown } | null)?.name !== "AbortError") throw error;
      return EMPTY_DELIVERY;
    }
  }

  /** Returns undefined if no group is ready yet. */
  private async addToGroups(delivery: Delivery, max: number): Promise<Delivery | undefined> {
    const { groups, context } = this;
    const { batch } = delivery;
    if (this.settings.ack === "on_receive") await delivery.commit();
    const pendingBatch = this.settings.ack === "on_join" ? this.commits.add(delivery) : undefined;
    if (!this.survivesReconnect) this.released = context.acks.ownership?.signals?.().released;
    const now = context.clock.monotonic();
    for (let i = 0; i < batch.length; i++) {
      const group = groups.add(batch.at(i).detach(), now, pendingBatch, i);
      if (group) this.finish(group, true);
    }
    if (groups.withoutKey > 0 && !this.warnedOfMissingKey) this.warnMissingKey();
    if (this.ready.length > 0) return this.deliver(max);
    if (batch.length === 0) return this.emptyDelivery();
    return pendingBatch && context.drain && context.below.bounded ? undefined : this.emptyDelivery();
  }

  /** Closes timed-out groups. Returns true if one was discarded. */
  private expire(now: number): boolean {
    let discarded = 0;
    for (let group = this.groups.takeExpired(now); group; group = this.groups.takeExpired(now)) {
      if (this.settings.on_timeout === "discard") discarded += 1;
      this.finish(group, false);
    }
    if (discarded > 0)
      this.context.log.warn(`weak_join: ${discarded} group(s) were incomplete at their timeout and are discarded`);
    return discarded > 0;
  }

  private finish(group: Group, isComplete: boolean): void {
    const hasBranches = this.settings.branch_by != null;
    const { replaced, current } = hasBranches ? splitReplaced(group) : { replaced: [], current: group };
    for (const incomplete of replaced) this.joinOrDiscard(incomplete, false);
    this.joinOrDiscard(current, isComplete);
  }

  private joinOrDiscard(group: Group, isComplete: boolean): void {
    const { branch_by, on_timeout } = this.settings;
    const { accounting } = this.context;
    const { members } = group;
    if (!isComplete && on_timeout === "discard") {
      this.settle(group, ACK);
      accounting.reject(members.length, members[0]!.message.id, errors.JOIN_INCOMPLETE({}), TOLERATED);
      return;
    }

    const message = branch_by == null ? this.joiner.byCount(group) : this.joiner.byBranch(group, isComplete);
    this.ready.push({ message, group });
    // The joined message replaces its members.
    accounting.settle("merged", members.length - 1);
  }

  private deliver(max: number): Delivery {
    const joined = this.ready.splice(0, max);
    return {
      batch: batchOf(joined.map(({ message }) => message)),
      commit: (dispositions) => {
        joined.forEach(({ group }, i) => {
          this.settle(group, dispositions?.[i] ?? ACK);
        });
        return this.commits.commitSettled();
      },
    };
  }

  private emptyDelivery(): Delivery {
    const commit = (): Promise<void> => this.commits.commitSettled();
    return { batch: EMPTY_BATCH, commit };
  }

  /** Applies the joined message's disposition to every member. */
  private settle({ members }: Group, disposition: Disposition): void {
    for (const { pendingBatch, index } of members)
      if (pendingBatch) this.commits.settle(pendingBatch, index, disposition);
  }

  private warnMissingKey(): void {
    this.warnedOfMissingKey = true;
    const text = `weak_join: messages without the metadata "${this.settings.group_by}" are joined with each other`;
    this.context.log.warn(text);
  }
}

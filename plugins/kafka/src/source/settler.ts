import { type Delivery, type Disposition, finishedPrefix, firstNack, type MessageBatch, type Span } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { AssignedPartitions } from "./assigned.ts";
import type { Commits } from "./commits.ts";
import type { Partition, Segment } from "./partition.ts";
import { Replier, type Reply, type ReplyContext } from "./replies.ts";

export interface SettlerHost {
  readonly client: KafkaClient;
  readonly context: ReplyContext;
  readonly assigned: AssignedPartitions;
  readonly commits: Commits;
  /** A subscriber's settled offsets by partition key; undefined for a group member. */
  readonly subscriberPositions: Map<string, number> | undefined;
  /** Whether settled offsets go to `commits`. */
  readonly commitsOffsets: boolean;
  /** The failure that prevents further commits, if any. */
  readonly failure: () => { readonly error: unknown } | undefined;
  readonly failed: (error: unknown) => void;
  /** Called when a partition has no more deliveries in flight. */
  readonly onPartitionIdle: () => void;
}

type Dispositions = readonly (Disposition | undefined)[];

/** Applies dispositions: sends replies, and then advances each partition up to its first nacked or unfinished record. */
export class Settler {
  /** Commits that arrived after their partition was revoked. */
  lateCommits = 0;
  private readonly host: SettlerHost;
  private replier: Replier | undefined;
  /** Once a reply is lost no offset advances, because a later call would take that reply for sent. */
  private replyFailure: { readonly error: unknown } | undefined;

  constructor(host: SettlerHost) {
    this.host = host;
  }

  /** Returns the delivery of a batch, which has the records of `spans` in that order. */
  deliver(batch: MessageBatch, spans: readonly Span<Segment>[]): Delivery {
    // Each call repeats the dispositions of the earlier ones.
    const replied = new Set<number>();
    return {
      batch,
      commit: (dispositions) =>
        this.settle(this.takeReplies(batch, dispositions, replied), () => this.advanceAll(spans, dispositions)),
      commitPart: (dispositions) => {
        const finished = [...dispositions];
        return this.settle(this.takeReplies(batch, finished, replied), () => this.advanceParts(spans, finished));
      },
      unsafeDetach: () => this.detach(spans),
    };
  }

  private async settle(replies: readonly Reply[], advance: () => void): Promise<void> {
    const { host } = this;
    if (replies.length > 0) {
      this.replier ??= new Replier(host.client, host.context);
      await this.replier.send(replies).catch((error: unknown) => {
        host.failed(error);
        this.replyFailure ??= host.failure() ?? { error };
      });
    }
    if (this.replyFailure) throw this.replyFailure.error;

    advance();
    const failure = host.failure();
    if (failure) throw failure.error;
  }

  /** Forgets the records of a delivery, and returns the function that acks them. */
  private detach(spans: readonly Span<Segment>[]): (() => Promise<void>) | undefined {
    // An acked part that waits for an earlier delivery still needs the offsets.
    if (spans.some(({ ackedTo }) => ackedTo > 0)) return undefined;
    for (const { item } of spans) item.runs.length = item.offsets.length = 0;
    return () => this.settle([], () => this.advanceAll(spans, undefined));
  }

  private advanceParts(spans: readonly Span<Segment>[], dispositions: Dispositions): void {
    let from = 0;
    for (const span of spans) {
      const { partition, offsets } = span.item;
      const before = partition.settled;
      partition.settlePart(span, finishedPrefix(dispositions.slice(from, from + offsets.length)));
      if (partition.settled !== before) this.store(partition);
      from += offsets.length;
    }
  }

  private advanceAll(spans: readonly Span<Segment>[], dispositions: readonly Disposition[] | undefined): void {
    let from = 0;
    for (const span of spans) {
      const to = from + span.item.offsets.length;
      this.advance(span, firstNack(dispositions?.slice(from, to)));
      from = to;
    }
  }

  private advance(span: Span<Segment>, nacked: number | undefined): void {
    const { assigned, context } = this.host;
    const { partition } = span.item;
    partition.settle(span, nacked);
    if (partition.isLost) {
      // The new owner rereads these messages, so nothing is lost and nothing may be committed.
      this.lateCommits += 1;
      const { log } = context;
      log.debug(`a commit for partition ${partition.number} of "${partition.topic}" arrived after it was revoked`);
      if (partition.inFlightCount === 0) assigned.removeRevoked(partition);
    } else if (span.state !== "stale") {
      this.store(partition);
    }
    if (partition.inFlightCount === 0) this.host.onPartitionIdle();
  }

  /** Stores the settled offset of a partition. */
  store(partition: Partition): void {
    const { commits, commitsOffsets, subscriberPositions } = this.host;
    subscriberPositions?.set(partition.key, partition.settled);
    if (commitsOffsets && partition.settled > partition.committed) commits.add(partition);
  }

  /** Returns the replies whose indices are not in `replied`, and adds those indices. */
  private takeReplies(batch: MessageBatch, dispositions: Dispositions | undefined, replied: Set<number>): Reply[] {
    if (!dispositions || this.host.subscriberPositions) return [];
    const replies: Reply[] = [];
    for (const [index, disposition] of dispositions.entries()) {
      if (disposition?.type !== "reply" || replied.has(index)) continue;
      replied.add(index);
      replies.push({ request: batch.metadata(index), message: disposition.message });
    }
    return replies;
  }
}

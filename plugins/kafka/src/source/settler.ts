import type { Disposition, MessageBatch, OpenContext } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { AssignedPartitions } from "./assigned.ts";
import type { Commits } from "./commits.ts";
import type { Segment } from "./partition.ts";
import { Replier, type Reply } from "./replies.ts";
import type { SubscriberPositions } from "./subscriber-positions.ts";

export interface SettlerHost {
  readonly client: KafkaClient;
  readonly context: Pick<OpenContext, "log" | "route">;
  readonly assigned: AssignedPartitions;
  readonly commits: Commits;
  /** A subscriber's positions; undefined for a group member. */
  readonly subscriberPositions: SubscriberPositions | undefined;
  /** The failure that prevents further commits, if any. */
  readonly failure: () => { readonly error: unknown } | undefined;
  readonly failed: (error: unknown) => void;
  /** Called when a partition has no more deliveries in flight. */
  readonly onPartitionIdle: () => void;
}

const DONE: Promise<void> = Promise.resolve();

/** Applies dispositions: advances offsets up to the first nack, and sends replies. */
export class Settler {
  /** Commits that arrived after their partition was revoked. */
  lateCommits = 0;
  private readonly host: SettlerHost;
  private replier: Replier | undefined;

  constructor(host: SettlerHost) {
    this.host = host;
  }

  /** Called once by each delivery, in the order of receipt. */
  settle(
    batch: MessageBatch,
    segments: readonly Segment[],
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const { host } = this;
    const replies = dispositions ? this.repliesIn(batch, dispositions) : [];
    if (replies.length > 0) {
      this.replier ??= new Replier(host.client, host.context.log, host.context.route);
      return this.replier.send(replies).then(
        () => this.advanceAll(segments, dispositions),
        (error: unknown) => {
          host.failed(error);
          throw host.failure()?.error ?? error;
        },
      );
    }
    this.advanceAll(segments, dispositions);
    const failure = host.failure();
    return failure ? Promise.reject(failure.error) : DONE;
  }

  private advanceAll(segments: readonly Segment[], dispositions: readonly Disposition[] | undefined): void {
    let from = 0;
    for (const segment of segments) {
      const to = from + segment.offsets.length;
      this.advance(segment, dispositions?.slice(from, to));
      from = to;
    }
  }

  private advance(segment: Segment, dispositions: readonly Disposition[] | undefined): void {
    const { assigned, commits, subscriberPositions, context } = this.host;
    const { partition, epoch, offsets, next } = segment;
    partition.open.splice(partition.open.indexOf(segment), 1);
    const nacked = dispositions ? dispositions.findIndex(({ type }) => type === "nack") : -1;
    if (partition.isLost) {
      // The new owner rereads these messages, so nothing is lost and nothing may be committed.
      this.lateCommits += 1;
      const { log, route } = context;
      log.debug(`a commit for partition ${partition.number} of "${partition.topic}" arrived after it was revoked`, {
        route,
      });
      if (partition.inFlightCount === 0) assigned.removeRevoked(partition);
    } else if (epoch === partition.epoch) {
      // Everything after a nack is redelivered, even if it was acked.
      partition.settled = nacked < 0 ? next : offsets[nacked]!;
      // Advance past trailing transaction markers, which produce no delivery.
      if (nacked < 0 && partition.inFlightCount === 0 && !partition.hasRecords) partition.settled = partition.position;
      if (nacked >= 0) partition.rewind(partition.settled);
      if (subscriberPositions) subscriberPositions.store(partition);
      else if (partition.settled > partition.committed) commits.add(partition);
    }
    if (partition.inFlightCount === 0) this.host.onPartitionIdle();
  }

  private repliesIn(batch: MessageBatch, dispositions: readonly Disposition[]): Reply[] {
    if (this.host.subscriberPositions) return [];
    const replies: Reply[] = [];
    for (const [i, disposition] of dispositions.entries()) {
      if (disposition.type === "reply") replies.push({ request: batch.metadata(i), message: disposition.message });
    }
    return replies;
  }
}

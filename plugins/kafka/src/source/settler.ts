import { batchOf, type Disposition, firstNack, type MessageBatch, type OpenContext, type Span } from "@mqb/sdk";
import type { KafkaClient } from "../client/client.ts";
import type { AssignedPartitions } from "./assigned.ts";
import type { Commits } from "./commits.ts";
import type { Segment } from "./partition.ts";
import { Replier, type Reply } from "./replies.ts";

export interface SettlerHost {
  readonly client: KafkaClient;
  readonly context: Pick<OpenContext, "log">;
  readonly assigned: AssignedPartitions;
  readonly commits: Commits;
  /** A subscriber's settled offsets by partition key; undefined for a group member. */
  readonly subscriberPositions: Map<string, number> | undefined;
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
    spans: readonly Span<Segment>[],
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const { host } = this;
    const replies = dispositions ? this.repliesIn(batch, dispositions) : [];
    if (replies.length > 0) {
      this.replier ??= new Replier(host.client, host.context.log);
      return this.replier.send(replies).then(
        () => this.advanceAll(spans, dispositions),
        (error: unknown) => {
          host.failed(error);
          throw host.failure()?.error ?? error;
        },
      );
    }
    this.advanceAll(spans, dispositions);
    const failure = host.failure();
    return failure ? Promise.reject(failure.error) : DONE;
  }

  /** Forgets the records of a delivery, and returns the function that acks them. */
  detach(spans: readonly Span<Segment>[]): () => Promise<void> {
    for (const { item } of spans) item.runs.length = item.offsets.length = 0;
    return () => this.settle(batchOf([]), spans, undefined);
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
    const { assigned, commits, subscriberPositions, context } = this.host;
    const { partition } = span.item;
    partition.settle(span, nacked);
    if (partition.isLost) {
      // The new owner rereads these messages, so nothing is lost and nothing may be committed.
      this.lateCommits += 1;
      const { log } = context;
      log.debug(`a commit for partition ${partition.number} of "${partition.topic}" arrived after it was revoked`);
      if (partition.inFlightCount === 0) assigned.removeRevoked(partition);
    } else if (span.state !== "stale") {
      if (subscriberPositions) subscriberPositions.set(partition.key, partition.settled);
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

import type { Clock } from "@mqb/sdk";
import { bestEffort } from "@mqb/sdk/unstable";
import type { CommittedOffset, GenerationEnd, GroupMember } from "./group.ts";
import { offsetTag } from "./incarnation.ts";
import type { Partition } from "./partition.ts";

export interface CommitHost {
  readonly member: Pick<GroupMember, "commit">;
  readonly clock: Clock;
  failed(error: unknown): void;
  /** The group is rebalancing or has evicted this member. */
  onGenerationEnd(reason: GenerationEnd): void;
}

/** Commits settled offsets in the background. Offsets of revoked partitions are never sent. */
export interface Commits {
  /** The failure of a commit that is being retried. It makes the route unhealthy. */
  readonly retriedError?: unknown;
  add(partition: Partition): void;
  /** Defers commits until the rebalance is complete. */
  hold(): void;
  /** Resumes commits for the partitions that are still assigned. */
  resume(): void;
  /** Resolves when all pending offsets are committed, or after `timeoutMs`. */
  flush(timeoutMs: number): Promise<void>;
}

/** Commits as a group member, one request at a time. Offsets settled in the meantime go into the next request. */
export class MemberCommits implements Commits {
  private readonly host: CommitHost;
  private readonly dirty = new Set<Partition>();
  private running: Promise<void> | undefined;
  private held = false;

  constructor(host: CommitHost) {
    this.host = host;
  }

  add(partition: Partition): void {
    this.dirty.add(partition);
    if (!this.held) this.start();
  }

  resume(): void {
    this.held = false;
    if (this.dirty.size > 0) this.start();
  }

  hold(): void {
    this.held = true;
  }

  async flush(timeoutMs: number): Promise<void> {
    if (this.dirty.size > 0 && !this.running) this.start();
    if (this.running) await bestEffort(this.host.clock, timeoutMs, () => this.running);
  }

  private start(): void {
    this.running ??= this.run().finally(() => {
      this.running = undefined;
    });
  }

  private async run(): Promise<void> {
    const { member } = this.host;
    // Lets all partitions of one delivery share a request.
    await Promise.resolve();
    while (this.dirty.size > 0) {
      const sent: Partition[] = [...this.dirty].filter((partition) => !partition.isLost);
      this.dirty.clear();
      if (sent.length === 0) return;
      const offsets: CommittedOffset[] = sent.map(({ topic, number, settled, incarnation }) => ({
        topic,
        partition: number,
        offset: settled,
        tag: offsetTag(incarnation),
      }));
      try {
        const reason = await member.commit(offsets);
        if (reason === undefined) {
          for (const [i, partition] of sent.entries()) {
            const { offset } = offsets[i]!;
            // If the partition was rewound below this offset, the lower one must still be committed.
            if (offset <= partition.settled) partition.committed = Math.max(partition.committed, offset);
          }
          continue;
        }
        if (reason === "rebalance") {
          for (const partition of sent) this.dirty.add(partition);
          this.held = true;
        }
        return this.host.onGenerationEnd(reason);
      } catch (error) {
        return this.host.failed(error);
      }
    }
  }
}

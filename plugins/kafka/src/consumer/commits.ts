import { type Clock, sleep } from "@mqb/core/plugin";
import type { CommittedOffset, GroupMember, GenerationEnd } from "./group.ts";
import type { Partition } from "./partition.ts";

export interface CommitHost {
  readonly member: Pick<GroupMember, "commit">;
  readonly clock: Clock;
  failed(error: unknown): void;
  /** The group is rebalancing or has evicted this member. */
  onGenerationEnd(turn: GenerationEnd): void;
}

/** Commits settled offsets in the background. Offsets of revoked partitions are never sent. */
export interface Commits {
  add(partition: Partition): void;
  /** Defers commits until the rebalance is complete. */
  hold(): void;
  /** Resumes commits for the partitions that are still assigned. */
  resume(): void;
  /** Resolves when all pending offsets are committed, or after `limitMs`. */
  flush(limitMs: number): Promise<void>;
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

  async flush(limitMs: number): Promise<void> {
    if (this.dirty.size > 0 && !this.running) this.start();
    if (this.running) await within(this.host.clock, limitMs, this.running);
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
      const sent: Partition[] = [...this.dirty].filter((one) => !one.isLost);
      this.dirty.clear();
      if (sent.length === 0) return;
      const offsets: CommittedOffset[] = sent.map(({ topic, number, settled }) => ({
        topic,
        partition: number,
        offset: settled,
      }));
      try {
        const turn = await member.commit(offsets);
        if (turn === undefined) {
          for (const [i, one] of sent.entries()) {
            const { offset } = offsets[i]!;
            // If the partition was rewound below this offset, the lower one must still be committed.
            if (offset <= one.settled) one.committed = Math.max(one.committed, offset);
          }
          continue;
        }
        if (turn === "rebalance") {
          for (const one of sent) this.dirty.add(one);
          this.held = true;
        }
        return this.host.onGenerationEnd(turn);
      } catch (error) {
        return this.host.failed(error);
      }
    }
  }
}

/** Waits at most `limitMs` for a promise that never rejects. */
export async function within(clock: Clock, limitMs: number, work: Promise<void>): Promise<void> {
  const done = new AbortController();
  await Promise.race([work, sleep(clock, limitMs, done.signal)]);
  done.abort();
}

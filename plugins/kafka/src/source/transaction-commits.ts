import { type Clock, kindOf, sleep } from "@mqb/sdk";
import { bestEffort } from "@mqb/sdk/unstable";
import type { TransactionLink } from "../transaction-source.ts";
import type { Commits } from "./commits.ts";
import type { Partition } from "./partition.ts";

export interface TransactionCommitHost {
  readonly link: TransactionLink;
  readonly clock: Clock;
  failed(error: unknown): void;
}

/** How long settled offsets wait for a transaction to join. */
const WAIT_MS = 200;

/**
 * Commits offsets only through the output's transactions. Offsets of filtered messages join the next transaction, or
 * get their own if none follows.
 */
export class TransactionCommits implements Commits {
  private readonly host: TransactionCommitHost;
  private readonly dirty = new Set<Partition>();
  private waiting: AbortController | undefined;
  private running: Promise<void> | undefined;
  private held = false;
  private lastError: unknown;

  constructor(host: TransactionCommitHost) {
    this.host = host;
  }

  get retriedError(): unknown {
    return this.lastError;
  }

  /** Partitions with settled offsets that are not in a transaction yet. */
  pending(): readonly Partition[] {
    for (const partition of this.dirty)
      if (partition.isLost || partition.settled <= partition.committed) this.dirty.delete(partition);
    if (this.dirty.size === 0) this.lastError = undefined;
    return [...this.dirty];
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
    this.waiting?.abort();
  }

  async flush(timeoutMs: number): Promise<void> {
    const done = new AbortController();
    await bestEffort(this.host.clock, timeoutMs, () => this.flushAll(done.signal));
    done.abort();
  }

  /** Offsets settled during one pass are left for the next. */
  private async flushAll(signal: AbortSignal): Promise<void> {
    for (let previous = ""; !this.held && !signal.aborted; ) {
      const state = this.pending()
        .map(({ key, committed }) => `${key} ${committed}`)
        .join();
      if (state === "") return;
      this.start();
      // Do not retry immediately after a pass without progress.
      if (state !== previous) this.waiting?.abort();
      previous = state;
      await this.running;
    }
  }

  private start(): void {
    this.running ??= this.run().finally(() => {
      this.running = undefined;
      // Offsets may have been settled while the pass was ending.
      if (!this.held && this.pending().length > 0) this.start();
    });
  }

  private async run(): Promise<void> {
    this.waiting = new AbortController();
    await sleep(this.host.clock, WAIT_MS, this.waiting.signal);
    this.waiting = undefined;
    if (this.held || this.pending().length === 0) return;
    try {
      await this.host.link.sink?.commitPositions();
      this.lastError = undefined;
    } catch (error) {
      this.lastError = error;
      const kind = kindOf(error, "retryable");
      if (kind !== "connection" && kind !== "config") return;
      this.held = true;
      this.host.failed(error);
    }
  }
}

import { backoffDelay } from "../../contract/backoff.ts";
import type { Disposition } from "../../contract/disposition.ts";

const NACK_BACKOFF = { initialMs: 10, maxMs: 1000 };

/** What a commit tells the source. */
export interface CommitResult {
  /** One per message, or `undefined` if all are acked. */
  readonly dispositions: readonly Disposition[] | undefined;
  /** Messages that the source will redeliver. Excludes those whose error a listener returns to the caller. */
  readonly nacked: number;
  /** The first error that messages are nacked for. */
  readonly error?: unknown;
}

/**
 * Tracks whether commits advance the source. The number of delivered messages is no evidence of that: a cumulative
 * position stays at the first nack, so everything after it can be delivered repeatedly without any progress.
 *
 * It is *advancing* while `attemptsWithoutProgress` is 0, and *stalled* otherwise, which makes the reader back off.
 *
 * Invariant: on a cumulative source, a batch that was requested before the latest nack never counts as progress.
 */
export class ProgressTracker {
  /** Consecutive nacked batches that did not advance the source. */
  attemptsWithoutProgress = 0;
  /** The cause of the latest nack, until a batch is fully acked. */
  lastError: unknown;
  private readonly cumulative: boolean;
  /** Batches with a lower sequence number had already been requested at the latest nack. */
  private firstAfterNack = 0;
  private nackedSinceEnd = false;
  private rereadsAtEnd = 0;

  constructor(cumulative: boolean) {
    this.cumulative = cumulative;
  }

  /** The delay before the next read; 0 unless messages are being nacked. */
  get backoffMs(): number {
    const attempts = this.attemptsWithoutProgress;
    return attempts === 0 ? 0 : backoffDelay(NACK_BACKOFF, attempts - 1);
  }

  /** Whether a cumulative position stays before the end of this batch, because of a nack in it or in an earlier one. */
  isRewound(sequence: number): boolean {
    return this.cumulative && sequence < this.firstAfterNack;
  }

  /** Records the result of a batch (`undefined`: all acked) and returns whether it advances the source. */
  record(sequence: number, nextSequence: number, result: CommitResult | undefined): boolean {
    const { nacked = 0, dispositions = [], error } = result ?? {};
    const advances = this.cumulative
      ? sequence >= this.firstAfterNack && (nacked === 0 || dispositions[0]?.type !== "nack")
      : nacked === 0 || nacked < dispositions.length;

    if (advances) {
      this.attemptsWithoutProgress = 0;
      this.lastError = undefined;
    }
    if (nacked > 0) {
      this.attemptsWithoutProgress += 1;
      this.lastError = error;
      this.firstAfterNack = nextSequence;
      this.nackedSinceEnd = true;
    }
    return advances;
  }

  /**
   * Called at the end of input once every batch has settled. Returns `false` if the source must be read again.
   * @param rereads The current value of `SourceActivity.rereads`.
   */
  confirmEnd(rereads: number): boolean {
    const rereadRequested = rereads !== this.rereadsAtEnd;
    const confirmed = !this.nackedSinceEnd && !rereadRequested;

    // Back off before reading again, because a middleware may nack the same messages every time.
    if (rereadRequested) this.attemptsWithoutProgress ||= 1;

    this.nackedSinceEnd = false;
    this.rereadsAtEnd = rereads;
    return confirmed;
  }
}

import { type Clock, errors as commonErrors, kindOf } from "@mqb/sdk";
import type { BulkGroup } from "./rows.ts";

/** Fewer rows do not justify a second transaction. */
const MIN_ROWS = 256;
/** How long the second half keeps its locks for the first one. */
const MAX_WAIT_MS = 1000;
/** A connection that fails sooner was probably refused. After a longer outage, only the route may repeat a write. */
const MAX_REFUSAL_MS = 5000;
/** The number of groups that are written whole after the halves have failed for the first time. It then doubles. */
const FIRST_PAUSED_GROUPS = 64;

/**
 * Writes the halves of a group of upserts at the same time, on two connections. The second half commits only after the
 * first, so rows become visible in their order, and none does after a failure.
 *
 * Only the database knows which keys are equal, such as `1` and `1.0`. If both halves have a key, its row lock orders
 * them: either the second half waits for the first, or it blocks the first and so never gets to commit. It is then
 * rolled back, and written again after the first.
 */
export class Halves {
  private readonly clock: Clock;
  private readonly target: string;
  private pausedGroups = 0;
  private nextPausedGroups = FIRST_PAUSED_GROUPS;

  constructor(clock: Clock, target: string) {
    this.clock = clock;
    this.target = target;
  }

  /** Returns the groups to write in order. Writing the first usually writes the second too. */
  of(positions: readonly number[], groupOf: (positions: readonly number[]) => BulkGroup): BulkGroup[] {
    if (positions.length < MIN_ROWS) return [groupOf(positions)];
    if (this.pausedGroups > 0) {
      this.pausedGroups--;
      return [groupOf(positions)];
    }

    const middle = positions.length >>> 1;
    const [first, second] = [groupOf(positions.slice(0, middle)), groupOf(positions.slice(middle))];
    /** The result of the second half, if it needs no write of its own: it has committed, or met an outage. */
    let ofSecond: PromiseSettledResult<unknown> | undefined;

    const writeBoth = async (signal: AbortSignal): Promise<void> => {
      const startedAt = this.clock.monotonic();
      const leading = first.writer.execute(signal);
      const following = second.writer.execute(signal, () => this.waitFor(leading));
      const results = await Promise.allSettled([leading, following]);
      ofSecond = this.isFinal(results[1], startedAt) ? results[1] : undefined;
      this.pauseAfterFailure(results);
      await leading;
    };
    const writeRest = async (signal: AbortSignal): Promise<void> => {
      if (!ofSecond) await second.writer.execute(signal);
      else if (ofSecond.status === "rejected") throw ofSecond.reason;
    };
    return [
      { ...first, writer: { execute: writeBoth } },
      { ...second, writer: { execute: writeRest } },
    ];
  }

  private isFinal(result: PromiseSettledResult<unknown>, startedAt: number): boolean {
    if (result.status === "fulfilled") return true;
    return kindOf(result.reason, "retryable") === "connection" && this.clock.monotonic() - startedAt > MAX_REFUSAL_MS;
  }

  /** Resolves if the first half commits in time. The server cannot detect a deadlock that includes this wait. */
  private waitFor(leading: Promise<unknown>): Promise<void> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => reject(commonErrors.ABORTED({ target: this.target }));
      const cancel = this.clock.timer(MAX_WAIT_MS, giveUp);
      leading.then(() => resolve(), giveUp).finally(cancel);
    });
  }

  /** An invalid row is no reason to pause, because it would have failed the whole group too. */
  private pauseAfterFailure(results: readonly PromiseSettledResult<unknown>[]): void {
    const failure = results.find((result) => result.status === "rejected");
    if (!failure || kindOf(failure.reason, "retryable") === "permanent") return;

    this.pausedGroups = this.nextPausedGroups;
    this.nextPausedGroups *= 2;
  }
}

import { access } from "node:fs/promises";
import { orAborted, within } from "../../contract/abort.ts";
import { Semaphore } from "../../util/async.ts";
import type { Clock } from "../../util/clock.ts";

/** This many routes start at once, without waiting. */
export const MAX_IMMEDIATE_STARTS = 16;
/** A file system that hangs must not keep the routes from starting. */
const MAX_TURN_MS = 250;

/**
 * Staggers the starts of many routes. All their file operations share Node's thread pool, so if they opened together, each
 * would hold its buffers and use up its timeout while it waits for the others.
 *
 * The next route starts when the pool has worked off what was queued before its turn, and not when another route has
 * connected. A route that waits for a server therefore delays no other.
 */
export class StartQueue {
  private readonly clock: Clock;
  private readonly line = new Semaphore(1);
  private starting = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get hasWaiters(): boolean {
    return this.line.hasWaiters;
  }

  /** Calls `start` in its turn, or as soon as `signal` aborts. Without a wait, it is called synchronously. */
  async run<T>(start: () => Promise<T>, signal: AbortSignal): Promise<T> {
    this.starting += 1;
    try {
      if (this.starting > MAX_IMMEDIATE_STARTS) {
        const turn = this.line.run(() => within(this.clock, MAX_TURN_MS, passThreadPool()));
        await orAborted(turn, signal).catch(() => {});
      }
      return await start();
    } finally {
      this.starting -= 1;
    }
  }
}

/** The pool runs its tasks in order, so this resolves after the earlier ones have begun. */
function passThreadPool(): Promise<void> {
  return access(process.execPath).catch(() => {});
}

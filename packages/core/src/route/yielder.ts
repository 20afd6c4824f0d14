import { setImmediate as nextTurn } from "node:timers/promises";

const SLICE_MS = 8;
/** While iterations are fast, the clock is read only once per this many calls. */
const FAST_CALLS = 16;
const FAST_MS = 1;

/**
 * Yields to the event loop periodically. Endpoints that are always ready would otherwise starve timers and other
 * routes.
 */
export class Yielder {
  private calls = 0;
  private checkInterval = 1;
  private sliceStart = performance.now();
  private lastCheck = this.sliceStart;

  /** Returns a promise to await if the time slice has expired. */
  yieldIfDue(): Promise<void> | undefined {
    if (++this.calls < this.checkInterval) return undefined;
    const now = performance.now();
    this.calls = 0;
    this.checkInterval = now - this.lastCheck < FAST_MS ? FAST_CALLS : 1;
    this.lastCheck = now;
    return now - this.sliceStart < SLICE_MS ? undefined : this.yieldNow();
  }

  private async yieldNow(): Promise<void> {
    await nextTurn();
    this.sliceStart = performance.now();
    this.lastCheck = this.sliceStart;
  }
}

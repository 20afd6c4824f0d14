import { setImmediate as nextTurn } from "node:timers/promises";

const SLICE_MS = 8;
/** The clock is looked at after every call while calls are slow, after this many while they are fast. */
const FAST_CALLS = 16;
const FAST_MS = 1;

/**
 * Gives the event loop a turn now and then. A loop over sources and sinks that are always ready awaits only settled
 * promises; without this, timers, signals and the other routes would never run.
 */
export class Yielder {
  private calls = 0;
  private checkInterval = 1;
  private sliceStart = performance.now();
  private lastCheck = this.sliceStart;

  /** A promise to await when the slice is used up, else `undefined`. Called once per batch. */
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

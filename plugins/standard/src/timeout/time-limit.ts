import type { Clock } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

/** Grace period for a call to settle after its signal aborts. */
const GRACE_MS = 100;

/**
 * A timeout for one call at a time, reusable until it aborts. Its signal aborts on timeout or with the outer signal.
 */
export class TimeLimit {
  isOver = false;
  readonly outer: AbortSignal;
  private readonly clock: Clock;
  private readonly ms: number;
  private readonly stop = new AbortController();
  private readonly passOn: () => void;
  private giveUp: () => void = () => {};
  private cancel: () => void = () => {};

  constructor(clock: Clock, ms: number, outer: AbortSignal) {
    this.clock = clock;
    this.ms = ms;
    this.outer = outer;
    this.passOn = () => this.stop.abort(outer.reason);
    outer.addEventListener("abort", this.passOn, { once: true });
    if (outer.aborted) this.passOn();
  }

  get signal(): AbortSignal {
    return this.stop.signal;
  }

  begin(): void {
    const { clock, ms } = this;
    this.cancel = clock.timer(ms, () => {
      this.isOver = true;
      this.stop.abort(errors.SEND_TIMEOUT({ ms }));
      this.cancel = clock.timer(GRACE_MS, () => this.giveUp());
    });
  }

  /** Returns the promise's value, or undefined if the timeout and the grace period expire first. */
  within<T>(promise: Promise<T>): Promise<{ readonly value: T } | undefined> {
    // `Promise.race` with a shared promise would leak a reaction per call.
    return new Promise((resolve, reject) => {
      this.giveUp = () => resolve(undefined);
      promise.then((value) => resolve({ value }), reject);
    });
  }

  /** Disarms the timer. True when the limit can be used again. */
  end(): boolean {
    this.cancel();
    return !this.stop.signal.aborted;
  }

  /** Releases the limit permanently. */
  close(): void {
    this.outer.removeEventListener("abort", this.passOn);
  }
}

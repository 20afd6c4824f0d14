import type { Clock } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Grace period for a call to settle after its signal aborts. */
const GRACE_MS = 100;

/**
 * A timeout for one call at a time, reusable until it aborts. Its signal aborts on timeout or with the outer signal.
 */
export class TimeLimit {
  expired = false;
  readonly outer: AbortSignal;
  private readonly clock: Clock;
  private readonly ms: number;
  private readonly controller = new AbortController();
  private readonly forwardAbort: () => void;
  private onGraceExpired: () => void = () => {};
  private cancel: () => void = () => {};

  constructor(clock: Clock, ms: number, outer: AbortSignal) {
    this.clock = clock;
    this.ms = ms;
    this.outer = outer;
    this.forwardAbort = () => this.controller.abort(outer.reason);
    outer.addEventListener("abort", this.forwardAbort, { once: true });
    if (outer.aborted) this.forwardAbort();
  }

  get signal(): AbortSignal {
    return this.controller.signal;
  }

  begin(): void {
    const { clock, ms } = this;
    this.cancel = clock.timer(ms, () => {
      this.expired = true;
      this.controller.abort(errors.SEND_TIMEOUT({ ms }));
      this.cancel = clock.timer(GRACE_MS, () => this.onGraceExpired());
    });
  }

  /** Returns the promise's value, or undefined if the timeout and the grace period expire first. */
  race<T>(promise: Promise<T>): Promise<{ readonly value: T } | undefined> {
    // `Promise.race` with a shared promise would leak a reaction per call.
    return new Promise((resolve, reject) => {
      this.onGraceExpired = () => resolve(undefined);
      promise.then((value) => resolve({ value }), reject);
    });
  }

  /** Disarms the timer. True when the limit can be used again. */
  end(): boolean {
    this.cancel();
    return !this.controller.signal.aborted;
  }

  /** Releases the limit permanently. */
  close(): void {
    this.outer.removeEventListener("abort", this.forwardAbort);
  }
}

import type { Clock } from "@mqb/sdk";

/** Interruptible delays. A signal interrupts one delay; `close` interrupts all current and future ones. */
export class Sleeper {
  private readonly clock: Clock;
  private readonly waiting = new Set<() => void>();
  private closed = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Resolves `true` after `ms`, or `false` at once when the signal aborts or `close` is called. */
  sleep(ms: number, signal: AbortSignal): Promise<boolean> {
    if (this.closed || signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const settle = (elapsed: boolean): void => {
        cancel();
        signal.removeEventListener("abort", stop);
        this.waiting.delete(stop);
        resolve(elapsed);
      };
      const stop = (): void => settle(false);
      const cancel = this.clock.timer(ms, () => settle(true));
      signal.addEventListener("abort", stop, { once: true });
      this.waiting.add(stop);
    });
  }

  /** Idempotent. */
  close(): void {
    this.closed = true;
    for (const stop of this.waiting) stop();
  }
}

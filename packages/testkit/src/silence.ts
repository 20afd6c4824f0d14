import { type Clock, systemClock } from "@mqb/core/plugin";
import { eventually } from "./wait.ts";

/** How long an endpoint or store with default settings may take to detect a silent connection. */
const DETECTION_LIMIT_MS = 70_000;
const SKIP_MS = 500;
const SKIP_EVERY_MS = 10;
/** The default timeout of a detection that relies on the timers of a client library, which cannot be skipped. */
export const SILENCE_TIMEOUT_MS = 90_000;

/** Configures the silent connection scenarios, or states why they cannot apply. */
export type Silence<Shorten> = { readonly shorten: Shorten } | { readonly none: string };

/** The reason why the scenarios are skipped, if there is one. */
export function silenceExemption(silence: Silence<unknown> | undefined): string | undefined {
  if (!silence || !("none" in silence)) return undefined;
  if (silence.none.trim() === "") throw new TypeError("`silence.none` must state a reason");
  return silence.none;
}

interface Timer {
  readonly at: number;
  readonly fire: () => void;
  handle: NodeJS.Timeout;
}

/** The system clock, except that its timers and monotonic time can skip ahead while a test waits for a deadline. */
export class SkippingClock implements Clock {
  readonly now = systemClock.now;
  private skippedMs = 0;
  private readonly timers = new Set<Timer>();

  monotonic(): number {
    return systemClock.monotonic() + this.skippedMs;
  }

  timer(ms: number, fn: () => void): () => void {
    const cancel = (): void => {
      clearTimeout(timer.handle);
      this.timers.delete(timer);
    };
    const fire = (): void => {
      cancel();
      fn();
    };
    const timer: Timer = { at: this.monotonic() + ms, fire, handle: setTimeout(fire, ms) };
    this.timers.add(timer);
    return cancel;
  }

  /** Like `eventually`, but meanwhile skips up to 70 seconds, in steps that leave time for network round trips. */
  async skipUntil(check: () => boolean, description: string, timeoutMs: number): Promise<void> {
    const limit = this.skippedMs + DETECTION_LIMIT_MS;
    const skipping = setInterval(() => {
      if (this.skippedMs < limit && !check()) this.skip();
    }, SKIP_EVERY_MS);
    try {
      await eventually(check, description, timeoutMs);
    } finally {
      clearInterval(skipping);
    }
  }

  private skip(): void {
    this.skippedMs += SKIP_MS;
    for (const timer of [...this.timers].sort((a, b) => a.at - b.at)) {
      clearTimeout(timer.handle);
      timer.handle = setTimeout(timer.fire, Math.max(0, timer.at - this.monotonic()));
    }
  }
}

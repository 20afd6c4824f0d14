import type { Clock } from "@mqb/sdk";
import { MAX_TIMER_MS } from "@mqb/sdk";
import type { Sleeper } from "../sleeper.ts";

/** Maximum catch-up after a late timer. */
const MAX_CATCH_UP_MS = 50;

/** Tracks when the next messages are admitted. The cost of a batch is proportional to its length. */
export class RateLimiter {
  private readonly msPerMessage: number;
  private readonly clock: Clock;
  private next: number;

  constructor(perSecond: number, clock: Clock) {
    this.msPerMessage = 1000 / perSecond;
    this.clock = clock;
    this.next = clock.monotonic();
  }

  /** Milliseconds until the next admission; 0 or less if it is due. */
  get delayMs(): number {
    return this.next - this.clock.monotonic();
  }

  /** Reserves time for `count` messages and returns their delay. */
  reserve(count: number): number {
    const now = this.clock.monotonic();
    const dueAt = Math.max(now - MAX_CATCH_UP_MS, this.next);
    this.next = dueAt + count * this.msPerMessage;
    return dueAt - now;
  }

  /** Maximum batch size to request: a quarter of a second's worth of messages. */
  get maxBatchSize(): number {
    return Math.max(1, Math.ceil(250 / this.msPerMessage));
  }
}

/** Waits `ms`, skipping delays below one millisecond. Returns false if interrupted. */
export async function sleepFor(sleeper: Sleeper, ms: number, signal: AbortSignal): Promise<boolean> {
  for (let remainingMs = ms; remainingMs >= 1; remainingMs -= MAX_TIMER_MS) {
    if (!(await sleeper.sleep(Math.min(remainingMs, MAX_TIMER_MS), signal))) return false;
  }
  return true;
}

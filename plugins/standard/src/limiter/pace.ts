import type { Clock } from "@mqb/core/plugin";
import { MAX_TIMER_MS } from "@mqb/sdk";
import type { Pauses } from "../pause.ts";

/** Maximum catch-up after a late timer. */
const SLACK_MS = 50;

/** Tracks when the next messages are admitted. The cost of a batch is proportional to its length. */
export class Pace {
  private readonly msEach: number;
  private readonly clock: Clock;
  private next: number;

  constructor(perSecond: number, clock: Clock) {
    this.msEach = 1000 / perSecond;
    this.clock = clock;
    this.next = clock.monotonic();
  }

  /** Milliseconds until the next admission; 0 or less if it is due. */
  get wait(): number {
    return this.next - this.clock.monotonic();
  }

  /** Reserves time for `count` messages and returns their delay. */
  take(count: number): number {
    const now = this.clock.monotonic();
    const at = Math.max(now - SLACK_MS, this.next);
    this.next = at + count * this.msEach;
    return at - now;
  }

  /** Maximum batch size to request: a quarter of a second's worth of messages. */
  get group(): number {
    return Math.max(1, Math.ceil(250 / this.msEach));
  }
}

/** Waits `ms`, skipping delays below one millisecond. Returns false if interrupted. */
export async function rest(pauses: Pauses, ms: number, signal: AbortSignal): Promise<boolean> {
  for (let left = ms; left >= 1; left -= MAX_TIMER_MS) {
    if (!(await pauses.wait(Math.min(left, MAX_TIMER_MS), signal))) return false;
  }
  return true;
}

import { AssertionError } from "node:assert";
import type { Clock } from "@mqb/core/plugin";
import { DEFAULT_DEADLINE_MS, turns } from "../wait.ts";

interface Timer {
  readonly at: number;
  readonly fn: () => void;
}

const START = Date.UTC(2026, 0, 1);
/** A route yields to the event loop after a slice of real time, so on a busy machine its work takes several turns. */
const SETTLING_TURNS = 4;
const HOUR_MS = 3_600_000;

/** A clock that advances only when a test tells it to. `monotonic` starts at 0. */
export class FakeClock implements Clock {
  /** The total number of timers set, for asserting that there is no timer per message. */
  armed = 0;
  private readonly start: number;
  private time: number;
  /** Sorted by due time, then by creation. */
  private readonly timers: Timer[] = [];
  private readonly waiters: { readonly count: number; readonly resolve: () => void }[] = [];

  /** `start` in Unix milliseconds; the default is 2026-01-01T00:00:00Z. */
  constructor(start: number = START) {
    this.start = start;
    this.time = start;
  }

  now(): number {
    return Math.floor(this.time);
  }

  monotonic(): number {
    return this.time - this.start;
  }

  timer(ms: number, fn: () => void): () => void {
    const timer: Timer = { at: this.time + Math.max(0, ms), fn };
    const later = this.timers.findIndex((other) => other.at > timer.at);
    this.timers.splice(later < 0 ? this.timers.length : later, 0, timer);
    this.armed++;
    this.wake();
    return () => {
      const index = this.timers.indexOf(timer);
      if (index >= 0) this.timers.splice(index, 1);
    };
  }

  /** The number of pending timers. */
  get pending(): number {
    return this.timers.length;
  }

  /** Milliseconds until the next timer is due, or undefined if there is none. */
  get nextIn(): number | undefined {
    const next = this.timers[0];
    return next && next.at - this.time;
  }

  /** Resolves when at least `count` timers are pending. */
  waiting(count = 1): Promise<void> {
    if (this.timers.length >= count) return Promise.resolve();
    return new Promise((resolve) => this.waiters.push({ count, resolve }));
  }

  /**
   * Advances by `ms` and runs the due timers in order. In-process work triggered by a timer completes before the next
   * timer runs.
   */
  async advance(ms: number): Promise<void> {
    const until = this.time + ms;
    await turns(SETTLING_TURNS);
    for (let next = this.timers[0]; next && next.at <= until; next = this.timers[0]) {
      this.timers.shift();
      this.time = Math.max(this.time, next.at);
      next.fn();
      await turns(SETTLING_TURNS);
    }
    this.time = until;
  }

  /**
   * Advances from timer to timer until the promise settles. Rejects if it is still pending and no timer is due within
   * `limitMs`. External work gets `waitTimeoutMs` of real time.
   */
  async runUntil<T>(
    promise: PromiseLike<T>,
    limitMs: number = HOUR_MS,
    waitTimeoutMs: number = DEFAULT_DEADLINE_MS,
  ): Promise<T> {
    let settled = false;
    const mark = (): void => {
      settled = true;
    };
    promise.then(mark, mark);
    const until = this.time + limitMs;
    let deadline = performance.now() + waitTimeoutMs;
    for (;;) {
      await turns();
      if (settled) return promise;
      const next = this.timers[0];
      if (next && next.at <= until) {
        await this.advance(next.at - this.time);
        deadline = performance.now() + waitTimeoutMs;
      } else if (performance.now() > deadline) {
        const reason = next ? "the next timer is beyond the limit" : "no timer is armed";
        throw new AssertionError({ message: `still waiting after ${this.monotonic()} ms of fake time, and ${reason}` });
      }
    }
  }

  private wake(): void {
    for (let i = this.waiters.length - 1; i >= 0; i--) {
      const waiter = this.waiters[i]!;
      if (this.timers.length < waiter.count) continue;
      this.waiters.splice(i, 1);
      waiter.resolve();
    }
  }
}

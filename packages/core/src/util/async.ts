import { clearImmediate, setImmediate } from "node:timers";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Clock } from "./clock.ts";

/** Admits a fixed number of holders, in the order of their requests. `free` is positive only while no caller waits. */
export class Semaphore {
  private free: number;
  /** A set iterates in insertion order, and removes its first entry without moving the others. */
  private readonly waiting = new Set<() => void>();

  constructor(limit: number) {
    this.free = limit;
  }

  get hasWaiters(): boolean {
    return this.waiting.size > 0;
  }

  /** Returns a promise to await, or `undefined` if the caller is admitted immediately. */
  acquire(): Promise<void> | undefined {
    if (this.free === 0) return new Promise((resolve) => this.waiting.add(resolve));
    this.free -= 1;
    return undefined;
  }

  release(): void {
    const [next] = this.waiting;
    if (!next) {
      this.free += 1;
      return;
    }
    this.waiting.delete(next);
    next();
  }

  /** A task that need not wait starts synchronously. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    const queued = this.acquire();
    if (queued) await queued;
    try {
      return await task();
    } finally {
      this.release();
    }
  }
}

/**
 * Admits a task when all earlier ones have left. Numbers start at 0 and have no gaps. Each task calls `leave`, and calls `enter`
 * first if it needs to wait.
 */
export class Sequencer {
  private next = 0;
  /** The numbers below `next` that have not left, in order, each with the function that admits it if it is waiting. */
  private readonly open = new Map<number, (() => void) | undefined>();

  /** Returns a promise to await, or `undefined` if the task can run immediately. */
  enter(number: number): Promise<void> | undefined {
    while (this.next <= number) this.open.set(this.next++, undefined);
    if (this.open.keys().next().value === number) return undefined;
    return new Promise((resolve) => this.open.set(number, resolve));
  }

  /** Admits the earliest remaining task, if it is waiting. */
  leave(number: number): void {
    while (this.next <= number) this.open.set(this.next++, undefined);
    this.open.delete(number);
    this.open.values().next().value?.();
  }
}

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

/** A process that is never idle must still time out. */
const MAX_STRETCH = 10;
/** The share of the timeout below which the remainder is not awaited. */
const TOLERANCE = 0.1;

/**
 * Like `clock.timer`, but counts only the time in which the event loop waits. With little CPU, loading a plugin can take
 * longer than a timeout that is meant for a server.
 */
export function idleTimer(clock: Clock, ms: number, callback: () => void): () => void {
  if (!clock.busy) return clock.timer(ms, callback);
  const [startedAt, busyBefore] = [clock.monotonic(), clock.busy()];
  const check = (): void => {
    const elapsedMs = clock.monotonic() - startedAt;
    const remainingMs = Math.min(ms + clock.busy!() - busyBefore, ms * MAX_STRETCH) - elapsedMs;
    if (remainingMs > ms * TOLERANCE) cancel = clock.timer(remainingMs, check);
    else callback();
  };
  let cancel = clock.timer(ms, check);
  return () => cancel();
}

/** Lets one loop sleep until something changes. A `wake` without a sleeper is lost, so check the condition before each `wait`. */
export class Wakeup {
  private resolve: (() => void) | undefined;
  private scheduled: NodeJS.Immediate | undefined;

  wait(): Promise<void> {
    return new Promise((resolve) => {
      this.resolve = resolve;
    });
  }

  wake(): void {
    this.resolve?.();
    this.resolve = undefined;
  }

  /** Wakes the loop once for all the changes of this turn of the event loop. */
  wakeSoon(): void {
    this.scheduled ??= setImmediate(() => {
      this.scheduled = undefined;
      this.wake();
    });
  }

  /** Cancels a pending `wakeSoon`. Call it when the loop has ended. */
  close(): void {
    clearImmediate(this.scheduled);
  }
}

/** Timers that can be canceled together. */
export class TimerGroup {
  private readonly clock: Clock;
  private readonly timers = new Set<() => void>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Like `Clock.timer`. Call the returned function even after the timer has fired, unless the group is short-lived. */
  start(ms: number, callback: () => void): () => void {
    const cancel = this.clock.timer(ms, callback);
    this.timers.add(cancel);
    return () => {
      cancel();
      this.timers.delete(cancel);
    };
  }

  cancelAll(): void {
    for (const cancel of this.timers) cancel();
    this.timers.clear();
  }
}

import { type Clock, onAbort } from "@mqb/core/plugin";

/** Wakes tasks that wait for a condition. A notification is not stored, so check the condition before each wait. */
export class Notifier {
  private readonly waiters = new Set<() => void>();
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Resolves on the next `notify`, when `signal` aborts, or after `timeoutMs`. Never rejects. */
  wait(signal?: AbortSignal, timeoutMs?: number): Promise<void> {
    if (signal?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        cancelTimer?.();
        this.waiters.delete(wake);
        removeListener();
        resolve();
      };
      const cancelTimer = timeoutMs === undefined ? undefined : this.clock.timer(timeoutMs, wake);
      this.waiters.add(wake);
      const removeListener = onAbort(signal, wake);
    });
  }

  /**
   * Waits until `condition` holds, checking it now and after each `notify`. Never rejects.
   * @returns `false` if `signal` aborted or `timeoutMs` passed while it did not hold.
   */
  async until(condition: () => boolean, signal?: AbortSignal, timeoutMs?: number): Promise<boolean> {
    const deadline = timeoutMs === undefined ? undefined : this.clock.monotonic() + timeoutMs;
    while (!condition()) {
      const remainingMs = deadline === undefined ? undefined : deadline - this.clock.monotonic();
      if (signal?.aborted || (remainingMs !== undefined && remainingMs <= 0)) return false;
      await this.wait(signal, remainingMs);
    }
    return true;
  }

  notify(): void {
    for (const wake of this.waiters) wake();
  }
}

/** Runs tasks one at a time, in call order. A task that fails does not affect the later ones. */
export class Mutex {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.last.then(work);
    this.last = result.catch(() => {});
    return result;
  }

  /** Resolves when the tasks started so far have settled. */
  idle(): Promise<unknown> {
    return this.last;
  }
}

/** Like `Promise.all`, but waits for all promises before it rejects with the first error. */
export async function settleAll<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return await Promise.all(promises);
}

/** Waits for resources that open concurrently. If one fails, closes the others and rejects with its error. */
export function openAll<T>(openings: readonly Promise<T>[], close: (opened: T) => Promise<void>): Promise<T[]> {
  return settleAll(openings).catch(async (error: unknown) => {
    await Promise.allSettled(openings.map((opening) => opening.then(close)));
    throw error;
  });
}

/** Settles like `promise`, or rejects with `onTimeout()` after `ms` milliseconds. The operation is not canceled. */
export function withTimeout<T>(clock: Clock, ms: number, promise: Promise<T>, onTimeout: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.timer(ms, () => reject(onTimeout()));
    void promise.then(resolve, reject).finally(cancel);
  });
}

/** Runs a cleanup step for at most `ms` milliseconds. Resolves with whether it succeeded in time, and never rejects. */
export function bestEffort(clock: Clock, ms: number, step: () => unknown): Promise<boolean> {
  const running = (async () => await step())();
  return withTimeout(clock, ms, running, () => new Error("timeout")).then(
    () => true,
    () => false,
  );
}

/** Returns a function that calls `fn` the first time and returns the same promise afterwards, as `close` requires. */
export function once<T>(fn: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () => (result ??= fn());
}

/** Like `instanceof Promise`, but also true for a promise of another realm, as those of Node.js are under Jest. */
export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof (value as { then?: unknown } | null | undefined)?.then === "function";
}

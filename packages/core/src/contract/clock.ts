/** The source of time and timers. Use it for every delay, so that tests can substitute a fake. */
export interface Clock {
  /** Unix milliseconds. */
  now(): number;
  /** Monotonic time in fractional milliseconds. */
  monotonic(): number;
  /** Calls `fn` once after `ms` milliseconds unless cancelled. Returns the cancel function. */
  timer(ms: number, fn: () => void): () => void;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  timer: (ms, fn) => {
    const handle = setTimeout(fn, ms);
    return () => clearTimeout(handle);
  },
};

/** Resolves with `true` after `ms` milliseconds, or with `false` as soon as `signal` aborts. Never rejects. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<boolean> {
  if (signal?.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const settle = (full: boolean): void => {
      cancel();
      signal?.removeEventListener("abort", aborted);
      resolve(full);
    };
    const aborted = (): void => settle(false);
    const cancel = clock.timer(ms, () => settle(true));
    signal?.addEventListener("abort", aborted, { once: true });
  });
}

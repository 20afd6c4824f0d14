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

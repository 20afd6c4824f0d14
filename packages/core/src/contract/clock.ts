/** The source of time and timers. Use it for every delay, so that tests can substitute a fake. */
export interface Clock {
  /** Unix milliseconds. */
  now(): number;
  /** Monotonic time in fractional milliseconds. */
  monotonic(): number;
  /** The milliseconds that the event loop has spent running instead of waiting. */
  busy?(): number;
  /** Calls `fn` once after `ms` milliseconds unless cancelled. Returns the cancel function. */
  timer(ms: number, fn: () => void): () => void;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  // Fake timers, Bun and Deno lack the function, or return nothing from it.
  busy: () => performance.eventLoopUtilization?.()?.active ?? 0,
  timer: (ms, fn) => {
    const handle = setTimeout(fn, ms);
    return () => clearTimeout(handle);
  },
};

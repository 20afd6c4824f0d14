/** The source of time and timers. Use it for every delay, so that tests can substitute a fake. */
export interface Clock {
  /** The current time in Unix milliseconds. It can jump, so measure durations with `monotonic`. */
  now(): number;
  /** Monotonic time in fractional milliseconds. */
  monotonic(): number;
  /** The total milliseconds that the event loop has spent running instead of waiting. A fake clock may omit it. */
  busy?(): number;
  /** Calls `fn` once after `ms` milliseconds unless cancelled. Returns the cancel function. */
  timer(ms: number, fn: () => void): () => void;
}

/** The real clock, which a bridge uses by default. */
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

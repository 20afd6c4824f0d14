const MAX_DELAY_MS = 10_000;
const MIN_BASE_MS = 50;

/** Exponential backoff from `intervalMs` up to 10 s (or `intervalMs`, if larger), reduced by up to 20% jitter. */
export function createBackoff(intervalMs: number): { next(): number; reset(): void } {
  let attempts = 0;
  return {
    next() {
      const first = attempts === 0 ? intervalMs : Math.max(intervalMs, MIN_BASE_MS);
      const exponential = first * 2 ** Math.min(attempts++, 16);
      return Math.min(exponential, Math.max(MAX_DELAY_MS, intervalMs)) * (1 - Math.random() * 0.2);
    },
    reset: () => void (attempts = 0),
  };
}

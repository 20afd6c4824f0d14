/** An exponential backoff schedule. */
export interface BackoffOptions {
  /** The first delay, in milliseconds. */
  readonly initialMs: number;
  /** The longest delay, in milliseconds. */
  readonly maxMs: number;
  /** The factor between consecutive delays. Default: 2. */
  readonly multiplier?: number | undefined;
  /** Each delay is reduced by a random fraction of up to this value, from 0 to 1. Default: 0. */
  readonly jitter?: number | undefined;
  /** The schedule grows from at least this delay, so that it also grows if `initialMs` is 0. Default: 0. */
  readonly minBaseMs?: number | undefined;
}

/**
 * Returns a delay in milliseconds.
 * @param retries The number of earlier delays; 0 for the first.
 */
export function backoffDelay(options: BackoffOptions, retries: number): number {
  const { initialMs, maxMs, multiplier = 2, jitter = 0, minBaseMs = 0 } = options;
  const baseMs = retries === 0 ? initialMs : Math.max(initialMs, minBaseMs);
  // The power overflows to infinity after enough retries, and 0 times infinity is NaN.
  const fullMs = baseMs === 0 ? 0 : Math.min(maxMs, baseMs * multiplier ** retries);
  return jitter > 0 ? fullMs * (1 - jitter * Math.random()) : fullMs;
}

/**
 * Counts consecutive retries and returns their delays.
 * @example
 * const backoff = new Backoff({ initialMs: 100, maxMs: 10_000 });
 * while (!(await attempt())) await sleep(clock, backoff.next(), signal);
 */
export class Backoff {
  private readonly options: BackoffOptions;
  private retries = 0;

  constructor(options: BackoffOptions) {
    this.options = options;
  }

  /** Returns the next delay in milliseconds. */
  next(): number {
    return backoffDelay(this.options, this.retries++);
  }

  /** Starts the schedule again from `initialMs`. Call it after a success. */
  reset(): void {
    this.retries = 0;
  }
}

import { Backoff } from "../contract/backoff.ts";

const MAX_DELAY_MS = 10_000;

/** The backoff for reconnects: from `intervalMs` up to 10 s (or `intervalMs`, if larger). */
export function createBackoff(intervalMs: number): Backoff {
  return new Backoff({ initialMs: intervalMs, maxMs: Math.max(MAX_DELAY_MS, intervalMs), minBaseMs: 50, jitter: 0.2 });
}

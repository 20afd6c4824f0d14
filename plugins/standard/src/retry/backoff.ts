import { isMqbError } from "@mqb/core/plugin";
import { MAX_TIMER_MS } from "@mqb/sdk";
import type { RetrySettings } from "./config.ts";

/** The delay before `attempt`, where 2 is the first retry. It is at least the delay that the server requested. */
export function backoffBefore(attempt: number, settings: RetrySettings, requestedMs: number): number {
  const { initial_interval_ms: first, max_interval_ms: max, multiplier, jitter } = settings;
  const full = Math.min(max, first * multiplier ** (attempt - 2));
  const delay = jitter > 0 ? full * (1 - jitter * Math.random()) : full;
  return Math.min(MAX_TIMER_MS, Math.max(delay, requestedMs));
}

/** The longest `retryAfterMs` of an error and its causes, or 0. */
export function requestedDelay(error: unknown): number {
  let max = 0;
  const seen = new Set<unknown>();
  for (let link = error; typeof link === "object" && link !== null && !seen.has(link); ) {
    seen.add(link);
    if (isMqbError(link) && link.retryAfterMs !== undefined) max = Math.max(max, link.retryAfterMs);
    link = (link as { cause?: unknown }).cause;
  }
  return max;
}

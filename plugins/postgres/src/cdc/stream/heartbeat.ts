const INTERVAL_MS = 10_000;
/** The number of status updates per timeout. */
const TICKS = 3;
const MIN_IDLE_TIMEOUT_MS = 1000;
/** Used if `wal_sender_timeout` is disabled. */
const TIMEOUT_MS = 60_000;

export interface Heartbeat {
  /** The maximum interval between status updates. */
  readonly tickMs: number;
  /** The connection fails after this long without a response. */
  readonly idleTimeoutMs: number;
}

/**
 * `timeoutMs` is the server's `wal_sender_timeout`, or 0. The server may not respond while it decodes, so the default
 * idle timeout is at least that long.
 */
export function heartbeatOf(interval: number | null | undefined, timeoutMs: number): Heartbeat {
  const wanted = interval ?? INTERVAL_MS;
  const tickMs = timeoutMs > 0 ? Math.min(wanted, Math.ceil(timeoutMs / TICKS)) : wanted;
  const idleTimeoutMs = Math.max(TICKS * tickMs, MIN_IDLE_TIMEOUT_MS, interval == null ? timeoutMs || TIMEOUT_MS : 0);
  return { tickMs, idleTimeoutMs };
}

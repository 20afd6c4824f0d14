import { backoffDelay } from "../contract/backoff.ts";
import type { Clock } from "../contract/clock.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf } from "../errors/mqb-error.ts";

/** The reopen timeout if `startup_timeout_ms` is 0. */
const REOPEN_MS = 5000;
const MAX_OPEN_MS = 600_000;
/** A process that is never idle must still time out. */
const MAX_STRETCH = 10;
/** The share of the timeout below which the remainder is not awaited. */
const TOLERANCE = 0.1;

/**
 * Like `clock.timer`, but counts only the time in which the event loop waits. With little CPU, loading a plugin can take
 * longer than a timeout that is meant for a server.
 */
export function idleTimer(clock: Clock, ms: number, callback: () => void): () => void {
  if (!clock.busy) return clock.timer(ms, callback);
  const [startedAt, busyBefore] = [clock.monotonic(), clock.busy()];
  const check = (): void => {
    const elapsedMs = clock.monotonic() - startedAt;
    const remainingMs = Math.min(ms + clock.busy!() - busyBefore, ms * MAX_STRETCH) - elapsedMs;
    if (remainingMs > ms * TOLERANCE) cancel = clock.timer(remainingMs, check);
    else callback();
  };
  let cancel = clock.timer(ms, check);
  return () => cancel();
}

/** The timeout for opening a route after its startup. It doubles each time that it expires, so that a slow endpoint opens eventually. */
export class OpenTimeout {
  private readonly initialMs: number;
  private expiries = 0;

  constructor(startupTimeoutMs: number) {
    this.initialMs = startupTimeoutMs || REOPEN_MS;
  }

  get ms(): number {
    const { initialMs } = this;
    return backoffDelay({ initialMs, maxMs: Math.max(initialMs, MAX_OPEN_MS) }, this.expiries);
  }

  /** Called with the error that ended a connection. */
  failed(error: unknown): void {
    this.expiries = codeOf(error) === coreErrors.START_TIMEOUT.code ? this.expiries + 1 : 0;
  }
}

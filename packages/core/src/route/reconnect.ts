import { Backoff, backoffDelay } from "../contract/backoff.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, describeError, isMqbError, rootCause } from "../errors/mqb-error.ts";
import type { RetryWarning } from "./failure/attempts.ts";

const MAX_DELAY_MS = 10_000;

/** The backoff for reconnects: from `intervalMs` up to 10 s (or `intervalMs`, if larger). */
export function createBackoff(intervalMs: number): Backoff {
  return new Backoff({ initialMs: intervalMs, maxMs: Math.max(MAX_DELAY_MS, intervalMs), minBaseMs: 50, jitter: 0.2 });
}

/** The codes with which Node reports that a server is down or unreachable. */
const NETWORK_CODES: ReadonlySet<unknown> = new Set([
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ETIMEDOUT",
]);

/**
 * Describes the error that a route reconnects after. If the route has been connected and the network fails, the warning is
 * short and has no hint: the address has worked, so there is nothing to correct.
 */
export function describeReconnect(error: unknown, wasConnected: boolean): RetryWarning {
  const text = describeError(error);
  // One outage has several inner causes, such as a reset and then refused connections.
  const cause = isMqbError(error) ? error.message : undefined;

  const inner = rootCause(error);
  const code = (inner as NodeJS.ErrnoException | undefined)?.code;
  if (!wasConnected || !NETWORK_CODES.has(code)) return { text, error, cause };

  return { text: text.replace(`: ${describeError(inner)}`, ` (${code})`), error, cause, isComplete: true };
}

/** The reopen timeout if `startup_timeout_ms` is 0. */
const REOPEN_MS = 5000;
const MAX_OPEN_MS = 600_000;

/**
 * The timeout for opening a route after its startup. It doubles each time that it expires, so that a slow endpoint
 * opens eventually.
 */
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

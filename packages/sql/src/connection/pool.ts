/** The timeouts that the connection pools of database servers have in common. */
import { errors, type MqbError, onAbort, systemClock } from "@mqb/sdk";
import { within } from "@mqb/sdk/unstable";

/** Grace period for work in flight after its signal aborts. */
const ABORT_GRACE_MS = 300;
/** Grace period for queries in flight when a pool closes. */
const CLOSE_GRACE_MS = 1000;

/**
 * The idle timeout of a transaction that may lock a lease. It is shorter than the lease, so a process that is suspended
 * before its COMMIT does not delay its successor.
 */
export const IDLE_LEASE_SECONDS = 12;

/** Calls `onTimeout` 300 ms after `signal` aborts. Returns a function that cancels the call. */
export function afterGrace(signal: AbortSignal | undefined, onTimeout: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const removeListener = onAbort(signal, () => {
    timer = setTimeout(onTimeout, ABORT_GRACE_MS);
  });
  return () => {
    removeListener();
    clearTimeout(timer);
  };
}

/** Waits until a pool has ended. Calls `destroy` if that takes more than a second, which must make `ended` settle. */
export async function endPool(ended: Promise<unknown>, destroy: () => void): Promise<void> {
  if (await within(systemClock, CLOSE_GRACE_MS, ended)) return;
  destroy();
  await ended;
}

/** The `connection` error for a server that is unreachable or has ended the connection. */
export function unavailable(failure: { readonly target: string; readonly reason: string }, cause: unknown): MqbError {
  // With several addresses, Node.js reports an `AggregateError` without a message.
  const first = ((cause as Partial<AggregateError> | undefined)?.errors?.[0] ?? cause) as
    | NodeJS.ErrnoException
    | undefined;
  if (first?.syscall !== "connect" && first?.syscall !== "getaddrinfo") return errors.UNAVAILABLE(failure, { cause });
  const hint = "check the address and that the server is running";
  return errors.UNAVAILABLE({ ...failure, reason: failure.reason || first.message }, { cause, hint });
}

/** The `retryable` error for a pool whose connections are all in use. */
export function poolTimeout(target: string, cause?: unknown): MqbError {
  return errors.THROTTLED({ target, reason: "timed out waiting for a pooled connection" }, { cause });
}

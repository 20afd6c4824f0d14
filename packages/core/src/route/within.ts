import type { Clock } from "../contract/clock.ts";

/** Resolves with `true` if `promise` resolves within `ms` milliseconds, or with `false` on timeout. */
export function within(clock: Clock, ms: number, promise: Promise<void>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = clock.timer(ms, () => resolve(false));
    void promise.then(() => resolve(true), reject).finally(cancel);
  });
}

/**
 * Settles like `promise`, or rejects with the signal's reason as soon as it aborts. The underlying operation is not
 * canceled.
 * @example
 * await orAborted(client.publish(records), signal);
 */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const aborted = (): void => reject(signal.reason as Error);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", aborted));
    if (signal.aborted) aborted();
    else signal.addEventListener("abort", aborted, { once: true });
  });
}

import { setMaxListeners } from "node:events";
import type { Clock } from "../util/clock.ts";

/**
 * Calls `listener` once when `signal` aborts, or immediately if it already has. Use it to cancel a foreign operation; to
 * wait, use `sleep`, `orAborted` or the SDK's `Notifier`.
 * @returns A function that removes the listener. Call it when the operation ends, because the signal may live much longer.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  else signal?.addEventListener("abort", listener, { once: true });
  return () => signal?.removeEventListener("abort", listener);
}

/**
 * Settles like `promise`, or rejects with the signal's reason as soon as it aborts. The operation is not canceled.
 * @example
 * await orAborted(client.publish(records), signal);
 */
export function orAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const removeListener = onAbort(signal, () => reject(signal.reason as Error));
    void promise.then(resolve, reject).finally(removeListener);
  });
}

/** Resolves with `true` after `ms` milliseconds, or with `false` as soon as one of the signals aborts. Never rejects. */
export function sleep(clock: Clock, ms: number, ...signals: readonly (AbortSignal | undefined)[]): Promise<boolean> {
  if (signals.some((signal) => signal?.aborted)) return Promise.resolve(false);
  return new Promise((resolve) => {
    const settle = (full: boolean): void => {
      cancelTimer();
      for (const removeListener of listeners) removeListener();
      resolve(full);
    };
    const cancelTimer = clock.timer(ms, () => settle(true));
    const listeners = signals.map((signal) => onAbort(signal, () => settle(false)));
  });
}

/** Resolves with `true` if `promise` resolves within `ms` milliseconds, or with `false` on timeout. */
export function within(clock: Clock, ms: number, promise: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = clock.timer(ms, () => resolve(false));
    promise.then(
      () => {
        cancel();
        resolve(true);
      },
      (error: unknown) => {
        cancel();
        reject(error as Error);
      },
    );
  });
}

/**
 * An `AbortController` that also aborts with its parent signals, with their reason, and optionally after a timeout. Unlike
 * `AbortSignal.any`, it can be detached, so a long-lived parent does not retain it. Its signal takes any number of listeners.
 * @example
 * const scope = new AbortScope(signal).abortAfter(clock, 5000, () => errors.TIMEOUT({ target }));
 * try {
 *   return await client.request(scope.signal);
 * } finally {
 *   scope.release();
 * }
 */
export class AbortScope extends AbortController {
  private readonly cleanups: (() => void)[];

  constructor(...parents: readonly (AbortSignal | undefined)[]) {
    super();
    setMaxListeners(0, this.signal);
    this.cleanups = parents.map((parent) => onAbort(parent, () => this.abort(parent?.reason)));
  }

  /** Aborts after `ms` milliseconds, unless the scope is released first. */
  abortAfter(clock: Clock, ms: number, reason?: () => unknown): this {
    this.cleanups.push(clock.timer(ms, () => this.abort(reason?.())));
    return this;
  }

  /** Detaches from the parents and cancels the timeout, without aborting. Idempotent. */
  release(): void {
    for (const cleanup of this.cleanups.splice(0)) cleanup();
  }
}

import { AssertionError } from "node:assert";

/** The default timeout. It is generous so that a loaded machine does not fail tests. */
export const DEFAULT_DEADLINE_MS = 10_000;

/**
 * Waits for a promise for at most `ms` of real time.
 * @throws AssertionError that names `what` on timeout.
 */
export function within<T>(promise: PromiseLike<T>, what: string, ms: number = DEFAULT_DEADLINE_MS): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = new AssertionError({ message: `${what}: did not happen within ${ms} ms`, stackStartFn: within });
    const timer = setTimeout(() => reject(late), ms);
    promise.then(
      (value) => {
        clearTimeout(timer);
        resolve(value);
      },
      (error: unknown) => {
        clearTimeout(timer);
        reject(error as Error);
      },
    );
  });
}

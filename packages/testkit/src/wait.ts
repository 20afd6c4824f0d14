import { AssertionError } from "node:assert";

/** The default timeout. It is generous so that a loaded machine does not fail tests. */
export const DEFAULT_DEADLINE_MS = 60_000;

/**
 * Waits for a promise for at most `ms` of real time.
 * @throws AssertionError that names `description` on timeout.
 */
export function within<T>(promise: PromiseLike<T>, description: string, ms: number = DEFAULT_DEADLINE_MS): Promise<T> {
  return new Promise((resolve, reject) => {
    // Record the caller's stack in a plain error. An AssertionError formats its stack at once, which is slow with source maps.
    const cause = new Error("the wait started here");
    const timer = setTimeout(() => {
      const message = `${description}: did not happen within ${ms} ms`;
      reject(Object.assign(new AssertionError({ message }), { cause }));
    }, ms);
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

const EAGER_POLLS = 64;
const MAX_POLL_INTERVAL_MS = 20;

/**
 * Polls until `check` returns something other than `undefined`, `null` or `false`, and returns that value. Rejects if
 * `check` throws. Prefer `within` if there is a promise to wait for.
 */
export async function eventually<T>(
  check: () => T | Promise<T>,
  description: string,
  ms: number = DEFAULT_DEADLINE_MS,
): Promise<Exclude<T, undefined | null | false>> {
  const end = performance.now() + ms;
  for (let attempt = 0; ; attempt++) {
    const found = await check();
    if (found !== undefined && found !== null && found !== false) {
      return found as Exclude<T, undefined | null | false>;
    }
    if (performance.now() > end) {
      throw new AssertionError({ message: `${description}: did not happen within ${ms} ms`, stackStartFn: eventually });
    }
    await (attempt < EAGER_POLLS
      ? yieldToEventLoop()
      : delay(Math.min(MAX_POLL_INTERVAL_MS, attempt - EAGER_POLLS + 1)));
  }
}

/** Yields to the event loop so that pending in-process work can run. */
export async function turns(count = 1): Promise<void> {
  for (let i = 0; i < count; i++) await yieldToEventLoop();
}

/** Whether a promise is still pending after `count` event loop iterations. Conclusive only for in-process work. */
export async function isPending(promise: PromiseLike<unknown>, count = 32): Promise<boolean> {
  let settled = false;
  const mark = (): void => {
    settled = true;
  };
  promise.then(mark, mark);
  for (let i = 0; i < count && !settled; i++) await yieldToEventLoop();
  return !settled;
}

function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

import { AssertionError } from "node:assert";
import { DEFAULT_DEADLINE_MS } from "./within.ts";

const EAGER_TURNS = 64;
const LONGEST_PAUSE_MS = 20;

/**
 * Polls until `check` returns something other than `undefined`, `null` or `false`, and returns that value. Rejects if
 * `check` throws. Prefer `within` if there is a promise to wait for.
 */
export async function eventually<T>(
  check: () => T | Promise<T>,
  what: string,
  ms: number = DEFAULT_DEADLINE_MS,
): Promise<Exclude<T, undefined | null | false>> {
  const end = performance.now() + ms;
  for (let turn = 0; ; turn++) {
    const found = await check();
    if (found !== undefined && found !== null && found !== false) {
      return found as Exclude<T, undefined | null | false>;
    }
    if (performance.now() > end) {
      throw new AssertionError({ message: `${what}: did not happen within ${ms} ms`, stackStartFn: eventually });
    }
    await (turn < EAGER_TURNS ? nextTurn() : pause(Math.min(LONGEST_PAUSE_MS, turn - EAGER_TURNS + 1)));
  }
}

/** Yields to the event loop so that pending in-process work can run. */
export async function turns(count = 1): Promise<void> {
  for (let i = 0; i < count; i++) await nextTurn();
}

/** Whether a promise is still pending after `count` event loop iterations. Conclusive only for in-process work. */
export async function isPending(promise: PromiseLike<unknown>, count = 32): Promise<boolean> {
  let settled = false;
  const mark = (): void => {
    settled = true;
  };
  promise.then(mark, mark);
  for (let i = 0; i < count && !settled; i++) await nextTurn();
  return !settled;
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

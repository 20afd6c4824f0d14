import { setImmediate as turn } from "node:timers/promises";

const DEADLINE_MS = 60_000;

/** Lets all pending in-process work run. */
export async function settled(): Promise<void> {
  for (let i = 0; i < 10; i++) await turn();
}

/** Resolves when the condition holds, or fails on timeout. */
export async function until(condition: () => boolean, what = String(condition)): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`still not: ${what}`);
    await turn();
  }
}

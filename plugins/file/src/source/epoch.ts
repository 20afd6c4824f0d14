import type { OpenContext } from "@mqb/sdk";

/** The start time of a run in milliseconds, strictly increasing within a bridge. */
export function epochOf(context: Pick<OpenContext, "local" | "clock">): number {
  const last = context.local("file:epoch", () => ({ value: 0 }));
  last.value = Math.max(last.value + 1, context.clock.now());
  return last.value;
}

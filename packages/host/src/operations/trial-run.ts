import type { Route, RouteResult } from "@mqb/core";
import { onAbort } from "@mqb/core/plugin";

/** Runs the route of a dry run or a test to its end. An abort stops it without a grace period, because it writes nothing. */
export async function runTrial(route: Route, signal: AbortSignal): Promise<RouteResult> {
  const removeListener = onAbort(signal, () => void route.stop({ graceMs: 0 }));
  // A failure to start is part of the route's result.
  await route.start().catch(() => {});
  return await route.done.finally(removeListener);
}

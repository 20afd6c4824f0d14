import type { Route, RoutePlan, RouteResult } from "@mqb/core";
import { onAbort } from "@mqb/core/plugin";
import { asDrain } from "../configuration/load.ts";

/** Returns the configuration of a dry run or a test: a drain whose messages get all attempts of `retry` at once, in memory. */
export function asTrial(config: unknown, { retry }: RoutePlan): object {
  const drain = asDrain(config);
  return retry ? { ...drain, retry: { after: retry.after.map(() => "1ms"), store: "none", key: retry.key } } : drain;
}

/** Runs the route of a dry run or a test to its end. An abort stops it without a grace period, because it writes nothing. */
export async function runTrial(route: Route, signal: AbortSignal): Promise<RouteResult> {
  const removeListener = onAbort(signal, () => void route.stop({ graceMs: 0 }));
  // A failure to start is part of the route's result.
  await route.start().catch(() => {});
  return await route.done.finally(removeListener);
}

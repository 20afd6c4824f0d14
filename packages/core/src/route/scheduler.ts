import type { RoutePlan } from "../config/check-route.ts";
import type { SchedulePlan } from "../config/check-schedule.ts";
import type { OpenContext } from "../contract/context.ts";
import type { Route } from "./route.ts";

/** What a bridge provides to a route that has a `schedule`. */
export interface ScheduleContext extends Pick<OpenContext, "log" | "clock" | "redact" | "openStore"> {
  readonly plan: RoutePlan;
  readonly schedule: SchedulePlan;
  /** See `RouteRunOptions.runOnce`. */
  readonly runOnce: boolean;
  /** Creates one drain of the route without starting it. It fails if an endpoint is unreachable at its start. */
  createRun(): Route;
}

// Declared here because the contract cannot import `Route`, which is built on it.
declare module "../plugin.ts" {
  interface Scheduler {
    /** Creates the route that `Bridge.route` returns, without starting it. */
    createRoute(context: ScheduleContext): Route;
  }
}

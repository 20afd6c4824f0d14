import type { HandlerOptions } from "../contract/handler.ts";
import type { Registry } from "../plugin/registry.ts";
import type { HandlerPlan, KeyReader } from "./check-handler.ts";
import type { RoutePlan } from "./check-route.ts";
import type { Problems } from "./problems.ts";
import type { ResolvedInput } from "./resolve.ts";

/** A validated `retry`. */
export interface RetryPlan {
  /** The delays as they were written. */
  readonly after: readonly string[];
  readonly delaysMs: readonly number[];
  /** The route has no `max_attempts` of its own. */
  readonly hasDefaultAttempts: boolean;
  /** As configured. */
  readonly key: HandlerOptions["key"];
  /** Reads the key whose order the route keeps for `retry`. Absent if `retry` leaves the order as it is. */
  readonly keyOf: KeyReader | undefined;
  /** The URL of the store for long waits. Absent if all messages wait in memory. */
  readonly store: string | undefined;
}

/** A route whose output is not resolved yet. */
export interface RetryRoute {
  readonly name: string;
  readonly raw: Readonly<Record<string, unknown>>;
  readonly input: ResolvedInput;
  readonly handler: HandlerPlan | undefined;
  readonly registry: Registry;
}

/** Validates the `retry` of a route. Both methods report to the `Problems` of that field. */
export interface RetryPlanner {
  /** @returns The input too, because a store adds a middleware to it. `undefined` after an error. */
  plan(route: RetryRoute, problems: Problems): { readonly retry: RetryPlan; readonly input: ResolvedInput } | undefined;
  /** Reports what `retry` cannot be combined with. */
  check(plan: RoutePlan, retry: RetryPlan, problems: Problems): void;
}

/** Returns the validated `retry` of a route, if it has one, and the input from which the route then reads. */
export function planRetry(route: RetryRoute, problems: Problems): { retry?: RetryPlan; input: ResolvedInput } {
  if (route.raw["retry"] == null) return { input: route.input };

  const planner = retryPlanner(route.registry);
  if (!planner) problems.error("MQB_CONFIG_VALUE", '"retry" needs the plugin @mqb/standard');
  return planner?.plan(route, problems) ?? { input: route.input };
}

export function retryPlanner(registry: Registry): RetryPlanner | undefined {
  return registry.service("retry") as RetryPlanner | undefined;
}

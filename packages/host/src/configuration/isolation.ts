import type { RoutePlan } from "@mqb/core";
import { hostErrors } from "../errors.ts";
import { endpointsOf } from "./plan.ts";

/**
 * Calls a synchronous function with an empty `process.env`. Plugins resolve variables when they validate their options,
 * in any syntax, and their errors would reveal the values.
 */
export function withoutEnvironment<T>(work: () => T): T {
  const { env } = process;
  process.env = {};
  try {
    return work();
  } finally {
    process.env = env;
  }
}

/** @throws A `config` error if opening the route would import a module. */
export function rejectCode(plan: RoutePlan): void {
  const found = endpointsOf(plan)
    .flatMap(({ middlewares }) => middlewares)
    .find(({ definition }) => definition.loadsCode);
  if (!found) return;
  const message = `the ${found.name} middleware loads code, so it is allowed only in the server's configuration file`;
  throw hostErrors.INVALID_INPUT({ message });
}

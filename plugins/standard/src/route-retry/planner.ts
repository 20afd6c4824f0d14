import { readDuration } from "@mqb/sdk/tables";
import { configuredKey, MAX_MEMORY_DELAY_MS, type RetryPlan, type RetryPlanner } from "@mqb/sdk/unstable";
import { readRetry } from "./config.ts";
import { checkCombinations } from "./refusals.ts";
import { withStore } from "./stored.ts";

/** Validates the `retry` of a route, which core carries out. */
export const retryPlanner: RetryPlanner = {
  plan(route, problems) {
    const config = readRetry(route.raw["retry"], problems);
    if (!config) return undefined;

    const key = config.key ?? undefined;
    const retry: RetryPlan = {
      after: config.after,
      delaysMs: config.after.map((delay) => Math.ceil(readDuration(delay)!)),
      hasDefaultAttempts: route.raw["max_attempts"] == null,
      key,
      keyOf: key === undefined ? undefined : configuredKey(key, route.registry, problems.at("key")),
      store: undefined,
    };

    const needsStore = config.store != null || retry.delaysMs.some((ms) => ms > MAX_MEMORY_DELAY_MS);
    if (!needsStore || config.store === "none") return { retry, input: route.input };
    return withStore(route, retry, config.store ?? undefined, problems);
  },
  check: checkCombinations,
};

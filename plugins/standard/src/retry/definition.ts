import { defineMiddleware, METRICS, MetricsRegistry } from "@mqb/sdk";
import { retrySchema } from "./config.ts";
import { ATTEMPT, retryPublisher } from "./publisher.ts";

export const retry = defineMiddleware({
  description: "Retries transient failures with exponential backoff",
  schema: retrySchema,
  readOnly: true,
  effects: () => ({ writes: { [`metadata:${ATTEMPT}`]: ["generated"] } }),
  preservesPayload: true,
  output(inner, settings, { clock, local, route }) {
    const registry = local(METRICS, () => new MetricsRegistry());
    return retryPublisher(inner, settings, clock, (count) => registry.retry(route, count));
  },
});

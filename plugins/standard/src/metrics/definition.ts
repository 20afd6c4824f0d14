import { defineMiddleware, METRICS, MetricsRegistry, type OpenContext, type SideMetrics } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { measuredConsumer } from "./consumer.ts";
import { measuredPublisher } from "./publisher.ts";

const metricsSchema = z.strictObject({});

export type MetricsConfig = z.input<typeof metricsSchema>;

export const metrics = defineMiddleware({
  description: "Counts messages and measures how long they take, for each side of a route",
  schema: metricsSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, _, context) => measuredConsumer(inner, sideOf(context), context.clock),
  output: (inner, _, context) => measuredPublisher(inner, sideOf(context), context.clock),
});

function sideOf({ local, route, side }: OpenContext): SideMetrics {
  return local(METRICS, () => new MetricsRegistry()).of(route, side);
}

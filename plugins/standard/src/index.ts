// Nothing but exports: a bundle that takes one of them leaves the plugin out.
export type * from "./config-types.ts";
export { errors } from "./errors.ts";
export type { Durations } from "./metrics/durations.ts";
export { METRICS, MetricsRegistry, type SideMetrics } from "./metrics/registry.ts";
export { default } from "./plugin.ts";

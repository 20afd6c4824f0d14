// Nothing but exports: a bundle that takes one of them leaves the plugin out.
export type * from "./config-types.ts";
export { errors } from "./errors.ts";
export { handlerByKind, type KindHandlerOptions } from "./handler/by-kind.ts";
export type { Durations } from "./metrics/durations.ts";
export { METRICS, MetricsRegistry, type SideMetrics } from "./metrics/registry.ts";
export { default } from "./plugin.ts";
export { locate as locateStateFile } from "./stores/file/location.ts";
export { FileLock } from "./stores/file/lock.ts";
export { inLayout, isDatabase, type StoreLayout, tableOfRoute } from "./stores/layout.ts";
export { isGone, type ProcessMark, thisProcess } from "./stores/process-mark.ts";

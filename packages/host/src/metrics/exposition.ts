import { FamilyMetric, familiesOf, type Measurements } from "@mqb/prometheus/unstable";
import { collectDefaultMetrics, Registry } from "prom-client";

/** The sampling interval of the event loop delay, which the reported values include. */
const EVENT_LOOP_RESOLUTION_MS = 20;
/** Gauges of prom-client that are named like counters, which Prometheus tools reject. */
const MISNAMED = ["nodejs_active_handles_total", "nodejs_active_requests_total", "nodejs_active_resources_total"];

let processMetrics: Registry | undefined;

/** Adds the standard `process_*` and `nodejs_*` metrics. Their collectors start at the first call. */
export function withProcessMetrics(registry: Registry): Registry {
  if (!processMetrics) {
    processMetrics = new Registry();
    collectDefaultMetrics({ register: processMetrics, eventLoopMonitoringPrecision: EVENT_LOOP_RESOLUTION_MS });
    for (const name of MISNAMED) processMetrics.removeSingleMetric(name);
  }
  return Registry.merge([registry, processMetrics]);
}

/** Builds a registry for one scrape. Metrics without samples are omitted. */
export function exposition(measurements: Measurements): Registry {
  const registry = new Registry();
  for (const family of familiesOf(measurements)) {
    if (family.samples.length > 0) registry.registerMetric(new FamilyMetric(family, () => family.samples));
  }
  return registry;
}

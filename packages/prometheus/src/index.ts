import { type Bridge, systemClock, within } from "@mqb/core";
import { METRICS, MetricsRegistry } from "@mqb/sdk/unstable";
import type { Registry, RegistryContentType } from "prom-client";
import { type Family, familiesOf } from "./families.ts";
import { FamilyMetric } from "./family-metric.ts";

/** A scrape waits this long for the backlog of a source. The next scrape reports a result that arrives later. */
const LAG_WAIT_MS = 500;

/**
 * Adds the metrics of a bridge to a prom-client registry, under the same names as `mqb run`. They are read at each scrape, so
 * they include routes that are created later. Process metrics are left to `collectDefaultMetrics`.
 * @returns A function that removes the metrics from the registry.
 * @throws If the registry already has one of the names, for example from another bridge. Nothing is added then.
 * @example
 * registerMetrics(bridge, register);
 * app.get("/metrics", () => register.metrics());
 */
export function registerMetrics(
  bridge: Bridge,
  registry: Pick<Registry<RegistryContentType>, "registerMetric" | "getSingleMetric" | "removeSingleMetric">,
): () => void {
  const families = snapshot(bridge);
  const taken = families.find(({ name }) => registry.getSingleMetric(name));
  if (taken) throw new Error(`the registry already has the metric ${taken.name}; use another registry for this bridge`);

  // A registry reads its metrics concurrently. They share one snapshot, so that the counters of a scrape add up.
  let scraping: Promise<Family[]> | undefined;
  const scrape = async (): Promise<Family[]> => {
    await within(systemClock, LAG_WAIT_MS, Promise.all(bridge.routes.map((route) => route.measureLag())));
    scraping = undefined;
    return snapshot(bridge);
  };

  for (const [index, family] of families.entries()) {
    const metric = new FamilyMetric(family, async () => {
      scraping ??= scrape();
      return (await scraping)[index]?.samples ?? [];
    });
    registry.registerMetric(metric);
  }

  return () => {
    for (const { name } of families.splice(0)) registry.removeSingleMetric(name);
  };
}

function snapshot(bridge: Bridge): Family[] {
  const counters = bridge.local(METRICS, () => new MetricsRegistry());
  return familiesOf({
    routes: bridge.status(),
    sides: counters.list(),
    retries: (route) => counters.retries(route),
    now: systemClock.monotonic(),
  });
}

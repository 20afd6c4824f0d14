import { type CheckedRoute, checkRoute, type References, type Registry } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";

/** The host's defaults for route options. */
export interface RouteDefaults {
  readonly concurrency: number;
  /** Used when the sink has no default batch size. */
  readonly batch_size: number;
}

export interface RouteCheck {
  /** The route with defaults applied, as passed to `Bridge.route`. */
  readonly config: unknown;
  readonly checked: CheckedRoute;
}

/** Validates a route after applying the host's defaults. An option set to `null` is treated as omitted. */
export function checkWithDefaults(
  registry: Registry,
  name: string,
  raw: unknown,
  { batch_size: defaultBatchSize, ...defaults }: RouteDefaults,
  references?: References,
): RouteCheck {
  const config = withDefaults(raw, defaults);
  const checked = checkRoute(registry, name, config, references);
  if (!isMap(config) || (config["batch_size"] ?? undefined) !== undefined) return { config, checked };
  // The sink's preferred batch size is known only after validation and does not affect it.
  const size = checked.plan?.output.hints.defaultBatchSize ?? defaultBatchSize;
  const sized = { ...config, batch_size: size };
  if (!checked.plan) return { config: sized, checked };
  const plan = { ...checked.plan, options: { ...checked.plan.options, batchSize: size } };
  return { config: sized, checked: { ...checked, plan } };
}

function withDefaults(config: unknown, defaults: Readonly<Record<string, unknown>>): unknown {
  if (!isMap(config)) return config;
  const raw = Object.entries(config).filter(([key, value]) => value !== null || !Object.hasOwn(defaults, key));
  return { ...defaults, ...Object.fromEntries(raw) };
}

import type { Guarantee } from "../contract/capabilities.ts";
import type { RouteConfig } from "../contract/config-types.ts";
import type { OnError } from "../contract/disposition.ts";
import { suggest } from "./nearest.ts";
import type { Problems } from "./problems.ts";
import { typeName } from "../util/value-type.ts";

/** The options of a route with every default filled in. Times in milliseconds. */
export interface RouteOptions extends Readonly<Record<keyof typeof NUMBERS, number>> {
  /** Also set by a `schedule`, whose runs are drains. */
  readonly exitOnEmpty: boolean;
  readonly drainEnd: (typeof DRAIN_ENDS)[number];
  readonly allowFaultInjection: boolean;
  readonly description: string;
  readonly requiredDelivery?: Guarantee;
  /** As configured. `RoutePlan.onError` includes the default. */
  readonly onError?: OnError;
}

export const DEFAULT_MAX_ATTEMPTS = 10;
export const MAX_TIMER = 2 ** 31 - 1;
const GUARANTEES: readonly Guarantee[] = ["at_most_once", "at_least_once", "effectively_once"];
const DRAIN_ENDS = ["empty", "backlog"] as const;
const POLICIES: readonly OnError[] = ["drop", "fail"];

/** Integer options with their defaults and bounds. */
const NUMBERS = {
  concurrency: ["concurrency", 1, 1, 1_000_000],
  // A sink's `defaultBatchSize` hint overrides this default.
  batchSize: ["batch_size", 512, 1, 100_000_000],
  commitConcurrencyLimit: ["commit_concurrency_limit", 4096, 1, 1_000_000],
  startupTimeoutMs: ["startup_timeout_ms", 5000, 0, MAX_TIMER],
  reconnectIntervalMs: ["reconnect_interval_ms", 5000, 0, MAX_TIMER],
  emptyBatchDelayMs: ["empty_batch_delay_ms", 10, 0, MAX_TIMER],
  maxAttempts: ["max_attempts", DEFAULT_MAX_ATTEMPTS, 1, 1_000_000],
  maxInFlightBytes: ["max_in_flight_bytes", 64 * 1024 * 1024, 1, Number.MAX_SAFE_INTEGER],
} as const satisfies Record<string, NumberRow>;

type NumberRow = readonly [field: keyof RouteConfig, fallback: number, min: number, max: number];

const FLAGS = ["exit_on_empty", "allow_fault_injection"] as const;

/** The fields of a route, for suggestions and schemas. */
export const ROUTE_FIELDS: readonly (keyof RouteConfig)[] = [
  ...(["input", "handler", "output", "description"] as const),
  ...Object.values(NUMBERS).map(([field]) => field),
  ...FLAGS,
  "drain_end",
  "schedule",
  "required_delivery",
  "on_error",
  "dead_letter",
  "retry",
];

export function isRouteField(name: string): boolean {
  return (ROUTE_FIELDS as readonly string[]).includes(name);
}

/** Parses the route options and reports invalid values. `null` selects the default. */
export function readRouteOptions(raw: Readonly<Record<string, unknown>>, problems: Problems): RouteOptions {
  for (const key of Object.keys(raw)) {
    if (isRouteField(key)) continue;
    const hint = suggest(key, ["from", "steps", "to", ...ROUTE_FIELDS]);
    problems.at(key).error("MQB_CONFIG_UNKNOWN_FIELD", `a route has no field "${key}"`, hint);
  }
  const optionValue = (field: keyof RouteConfig): unknown => raw[field] ?? undefined;
  const reportInvalid = (field: keyof RouteConfig, requirement: string): void =>
    problems.at(field).error("MQB_CONFIG_VALUE", `"${field}" ${requirement}`);
  const number = ([field, fallback, min, max]: NumberRow): number => {
    const value = optionValue(field) ?? fallback;
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
    const actual = typeof value === "number" || typeof value === "bigint" ? value : typeName(value);
    reportInvalid(field, `must be an integer from ${min} to ${max}, not ${actual}`);
    return fallback;
  };
  const flag = (field: (typeof FLAGS)[number]): boolean => {
    const value = optionValue(field) ?? false;
    if (typeof value !== "boolean") reportInvalid(field, `is true or false, not ${typeName(value)}`);
    return value === true;
  };
  const description = optionValue("description") ?? "";
  if (typeof description !== "string") reportInvalid("description", `must be a string, not ${typeName(description)}`);
  const choice = <T>(field: keyof RouteConfig, values: readonly T[]): T | undefined => {
    const chosen = values.find((value) => value === optionValue(field));
    if (!chosen && optionValue(field) !== undefined) reportInvalid(field, `is one of ${values.join(", ")}`);
    return chosen;
  };
  const required = choice("required_delivery", GUARANTEES);
  const onError = choice("on_error", POLICIES);
  const isScheduled = optionValue("schedule") !== undefined;
  const numbers = Object.entries(NUMBERS).map(([name, row]) => [name, number(row)]);
  return {
    ...(Object.fromEntries(numbers) as Record<keyof typeof NUMBERS, number>),
    exitOnEmpty: flag("exit_on_empty") || isScheduled,
    drainEnd: choice("drain_end", DRAIN_ENDS) ?? (isScheduled ? "backlog" : "empty"),
    allowFaultInjection: flag("allow_fault_injection"),
    description: String(description),
    ...(required ? { requiredDelivery: required } : {}),
    ...(onError ? { onError } : {}),
  };
}

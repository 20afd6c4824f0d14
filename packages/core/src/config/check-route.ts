import type { OnError } from "../contract/config-types.ts";
import type { References } from "../contract/definition.ts";
import { coreErrors } from "../errors/errors.ts";
import type { Registry } from "../plugin/registry.ts";
import { type InferredGuarantee, inferGuarantee, isWeaker } from "../route/guarantee.ts";
import { type Problem, Problems } from "./problem.ts";
import { type ResolvedEndpoint, type ResolveScope, resolveEndpoint } from "./resolve.ts";
import { type RouteOptions, readRouteOptions } from "./route-options.ts";
import { isMap, typeName } from "./value-type.ts";

/** A validated route with all defaults applied. */
export interface RoutePlan {
  readonly name: string;
  readonly options: RouteOptions;
  readonly input: ResolvedEndpoint;
  readonly output: ResolvedEndpoint;
  readonly guarantee: InferredGuarantee;
  /** The failure policy: `options.onError`, or the default for this output. */
  readonly onError: OnError;
}

export interface CheckedRoute {
  /** Absent when there is an error. */
  readonly plan?: RoutePlan;
  /** In the order: options, input, output. */
  readonly problems: readonly Problem[];
}

const NO_REFERENCES: References = { get: () => undefined, names: () => [] };

/** Validates a raw route configuration without opening any endpoint. */
export function checkRoute(registry: Registry, name: string, raw: unknown, references = NO_REFERENCES): CheckedRoute {
  const problems = new Problems();
  const plan = isMap(raw) ? planOf(name, raw, { registry, references }, problems) : undefined;
  if (!isMap(raw))
    problems.error("MQB_CONFIG_TYPE", `a route is a map with "input" and "output", not ${typeName(raw)}`);
  return { ...(plan && problems.errors.length === 0 ? { plan } : {}), problems: problems.list };
}

function planOf(
  name: string,
  raw: Readonly<Record<string, unknown>>,
  known: Pick<ResolveScope, "registry" | "references">,
  problems: Problems,
): RoutePlan | undefined {
  const options = readRouteOptions(raw, problems);
  const { exitOnEmpty: draining, allowFaultInjection, requiredDelivery } = options;
  const scope = { ...known, route: name, draining, allowFaultInjection };
  const rawInput = raw["input"] ?? undefined;
  if (rawInput === undefined) problems.at("input").error("MQB_CONFIG_MISSING", `route "${name}" has no "input"`);
  const input = rawInput === undefined ? undefined : resolveEndpoint(rawInput, "input", scope, problems.at("input"));
  const middlewares = input?.middlewares.map((one) => one.name) ?? [];
  const upstream = input && {
    upstream: { type: input.type, input: input.input!, middlewares, concurrency: options.concurrency },
    routeInput: input.input!,
  };
  const output = resolveEndpoint(raw["output"], "output", { ...scope, ...upstream }, problems.at("output"));
  if (!input || !output) return undefined;
  checkPositions(input, output, problems.at("output"));
  const guarantee = inferGuarantee(input, output);
  if (requiredDelivery && isWeaker(guarantee.level, requiredDelivery)) {
    const setting = input.hints.durableSetting;
    const { code, message, hint } = coreErrors.GUARANTEE({ required: requiredDelivery, setting, ...guarantee });
    problems.add({ level: "error", code, path: ["required_delivery"], message, hint: hint! });
  }
  const batchSize = (raw["batch_size"] ?? output.hints.defaultBatchSize ?? options.batchSize) as number;
  const onError = options.onError ?? (output.output!.appliesChanges ? "fail" : "drop");
  return { name, options: { ...options, batchSize }, input, output, guarantee, onError };
}

/** Reports a sink that requires positions from a source that has none. */
function checkPositions(input: ResolvedEndpoint, output: ResolvedEndpoint, problems: Problems): void {
  const setting = output.output!.requiresPositions;
  if (setting === undefined || input.input!.positions !== "none") return;
  const message = `${setting} of "${output.type}" needs an input with a replayable position, which "${input.type}" does not have`;
  problems.error("MQB_CONFIG_NO_POSITION", message, "remove that setting, or use an input with positions");
}

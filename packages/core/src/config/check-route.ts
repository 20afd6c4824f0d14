import type { OutputCapabilities } from "../contract/capabilities.ts";
import type { References } from "../contract/definition.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import type { OnError } from "../contract/disposition.ts";
import { handlerEffects } from "../contract/effects.ts";
import type { RetryPlan } from "../contract/retry.ts";
import { coreErrors } from "../errors/errors.ts";
import { SOURCE_PREFIX } from "../message/origin.ts";
import type { Registry } from "../plugin/registry.ts";
import { checkChanges } from "./check-changes.ts";
import { checkDeadLetter } from "./check-dead-letter.ts";
import { checkHandler, type HandlerPlan, withDefaultKey } from "./check-handler.ts";
import { checkLoad } from "./check-load.ts";
import { checkSchedule, checkScheduledInput, type SchedulePlan } from "./check-schedule.ts";
import { deliveryPolicy } from "./delivery-policy.ts";
import { leavesGaps } from "./gaps.ts";
import { inferGuarantee, type InferredGuarantee, isWeaker, type ReachedSink } from "./guarantee.ts";
import { followMessages, HANDLER_REMEDY, type Stage } from "./message-flow.ts";
import { checkKeyReferences, checkMetadataReferences, referencesSourceMetadata } from "./metadata-references.ts";
import { inferOrder, type RouteOrder } from "./order.ts";
import { Problems } from "./problems.ts";
import type { Problem } from "../errors/diagnostic.ts";
import {
  type ResolvedEndpoint,
  type ResolvedInput,
  type ResolvedMiddleware,
  type ResolvedOutput,
  resolveEndpoint,
  type ResolveScope,
} from "./resolve.ts";
import { readRouteOptions, type RouteOptions } from "./route-options.ts";
import { checkStoredPositions, type StoredPositions, withDescendants } from "./stored-positions.ts";
import { isMap, typeName } from "../util/value-type.ts";
import { endpointWarnings } from "./warnings.ts";

/** A validated route with all defaults applied. */
export interface RoutePlan {
  readonly name: string;
  readonly options: RouteOptions;
  readonly input: ResolvedInput;
  readonly handler: HandlerPlan | undefined;
  readonly output: ResolvedOutput;
  readonly deadLetter: ResolvedEndpoint | undefined;
  readonly guarantee: InferredGuarantee;
  readonly order: RouteOrder;
  /** The route answers requests: its input supports replies, and one of its sinks is `replyOnly`. */
  readonly responds: boolean;
  /** The input must add its `mqb.src.*` metadata. See `OpenContext.positions`. */
  readonly positions: boolean;
  /** Set if a sink stores source positions. */
  readonly storedPositions: StoredPositions | undefined;
  /** Set if a sink writes the drain as one unit. */
  readonly load: OutputCapabilities["load"];
  /** The failure policy: `options.onError`, or the default for this output. */
  readonly onError: OnError;
  readonly schedule: SchedulePlan | undefined;
  readonly retry: RetryPlan | undefined;
  readonly delivery: DeliveryPolicy;
}

export interface CheckedRoute {
  /** Absent when there is an error. */
  readonly plan?: RoutePlan;
  /** In the order: options, input, output. */
  readonly problems: readonly Problem[];
}

/** A route whose output is not resolved yet. */
export interface RetryRoute extends Pick<RoutePlan, "name" | "input" | "handler"> {
  readonly raw: Readonly<Record<string, unknown>>;
  readonly registry: Registry;
}

type PlannedRetry = { readonly retry?: RetryPlan; readonly input: ResolvedInput };

/** Validates the `retry` of a route. Both methods report to the `Problems` of that field. */
export interface RetryPlanner {
  /** @returns The input too, because a store adds a middleware to it. `undefined` after an error. */
  plan(route: RetryRoute, problems: Problems): PlannedRetry | undefined;
  /** Reports what `retry` cannot be combined with. */
  check(plan: RoutePlan, problems: Problems): void;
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

function handlerStage({ deterministic }: HandlerPlan): Stage {
  return { subject: "the handler", effects: handlerEffects(deterministic), remedy: HANDLER_REMEDY };
}

function planOf(
  name: string,
  raw: Readonly<Record<string, unknown>>,
  known: Pick<ResolveScope, "registry" | "references">,
  problems: Problems,
): RoutePlan | undefined {
  const options = readRouteOptions(raw, problems);
  const schedule = checkSchedule(raw, known.registry, problems);
  const written = checkHandler(raw["handler"], known.registry, problems.at("handler"));
  const { exitOnEmpty: draining, allowFaultInjection, requiredDelivery } = options;
  const drain = draining ? { endsAtBacklog: options.drainEnd === "backlog" } : undefined;
  const scope = { ...known, route: name, drain, allowFaultInjection, requiredDelivery };
  const source = resolveInput(raw["input"], scope, problems.at("input"));
  const others = { name, raw, handler: written, registry: known.registry };
  const { input, retry, planner } = source ? planRetry({ ...others, input: source }, problems.at("retry")) : {};
  const middlewares = input?.middlewares.map((one) => one.name) ?? [];
  const upstream = input && {
    upstream: { type: input.type, input: input.input, middlewares, concurrency: options.concurrency },
    routeInput: input.input,
  };
  const output = resolveOutput(raw["output"], { ...scope, ...upstream }, problems.at("output"));
  const deadLetter =
    raw["dead_letter"] == null
      ? undefined
      : resolveEndpoint(
          raw["dead_letter"],
          "output",
          { ...scope, requiredDelivery: undefined },
          problems.at("dead_letter"),
        );
  if (!input || !output) return undefined;
  if (deadLetter) checkDeadLetter(input, deadLetter, problems);
  const endpoints = deadLetter ? [input, output, deadLetter] : [input, output];
  for (const warning of endpoints.flatMap((one) => endpointWarnings(one, options.concurrency))) problems.add(warning);
  if (schedule) checkScheduledInput(input.scheme, input.input, problems);
  checkPositions(input, output, problems.at("output"));
  checkChanges(input, output, problems);
  const sinks: ReachedSink[] = [];
  const steps: ResolvedMiddleware[] = [];
  const checkReferences = checkMetadataReferences(input.scheme, problems);
  const received = followMessages({ input, output }, written && handlerStage(written), (component, flow, isSink) => {
    checkReferences(component, flow, isSink);
    if (isSink && "type" in component) sinks.push({ endpoint: component, flow });
    if (!("type" in component) && component.effects?.storesPositions && flow.hasPositions) steps.push(component);
  });
  checkKeyReferences(written?.key, input.scheme, received, problems.at("handler", "key"));
  checkKeyReferences(retry?.key, input.scheme, received, problems.at("retry", "key"));
  const storedPositions = checkStoredPositions({ input, output, requiredDelivery }, sinks, steps, problems);
  const guarantee = inferGuarantee(input, output, sinks);
  if (requiredDelivery && isWeaker(guarantee.level, requiredDelivery)) {
    const { code, message, hint } = coreErrors.GUARANTEE({ required: requiredDelivery, ...guarantee });
    problems.add({ level: "error", code, path: ["required_delivery"], message, hint: hint! });
  }
  const batchSize = (raw["batch_size"] ?? output.hints.defaultBatchSize ?? options.batchSize) as number;
  const load = checkLoad({ input, output }, sinks, draining, problems);
  const needsEveryMessage = output.output.appliesChanges || load || input.input.keepsOrder;
  const onError = options.onError ?? (needsEveryMessage ? "fail" : "drop");
  const keyTemplates = [written?.key, retry?.key].filter((key) => typeof key === "string").join();
  const usesSourceMetadata = endpoints.some(referencesSourceMetadata) || keyTemplates.includes(SOURCE_PREFIX);
  const positions = output.output.requiresPositions !== undefined || usesSourceMetadata;
  const hasResponse = output.output.replies && sinks.some(({ endpoint }) => endpoint.output!.replyOnly);
  const responds = input.input.replies && hasResponse;
  // Each request has its own caller, so one must not wait for another only because they share a key.
  const handler = written && !responds ? withDefaultKey(written, input.input.orderKeys) : written;
  const route = {
    name,
    options: { ...options, batchSize, ...(retry?.hasDefaultAttempts && { maxAttempts: retry.delaysMs.length + 1 }) },
    input,
    handler,
    output,
    deadLetter,
    guarantee,
    order: inferOrder(input, output, handler?.keyOf !== undefined, retry),
    responds,
    positions,
    storedPositions,
    load,
    onError,
    schedule,
    retry,
  };
  const plan = { ...route, delivery: deliveryPolicy(route) };
  planner?.check(plan, problems.at("retry"));
  return plan;
}

function planRetry(route: RetryRoute, problems: Problems): PlannedRetry & { readonly planner?: RetryPlanner } {
  if (route.raw["retry"] == null) return route;
  const planner = route.registry.service("retry") as RetryPlanner | undefined;
  if (!planner) problems.error("MQB_CONFIG_VALUE", '"retry" needs the plugin @mqb/standard');
  return { input: route.input, ...(planner && { planner, ...planner.plan(route, problems) }) };
}

function resolveInput(raw: unknown, scope: ResolveScope, problems: Problems): ResolvedInput | undefined {
  if (raw == null) {
    const hint = raw === null ? "null can only be an output" : undefined;
    return problems.error("MQB_CONFIG_MISSING", `route "${scope.route}" has no "input"`, hint);
  }

  const input = resolveEndpoint(raw, "input", scope, problems) as ResolvedInput | undefined;
  if (!input || !withDescendants(input).some(leavesGaps)) return input;
  return { ...input, input: { ...input.input, hasGaps: true } };
}

function resolveOutput(raw: unknown, scope: ResolveScope, problems: Problems): ResolvedOutput | undefined {
  return resolveEndpoint(raw, "output", scope, problems) as ResolvedOutput | undefined;
}

/** Reports a sink that requires positions from a source that has none. */
function checkPositions(input: ResolvedInput, output: ResolvedOutput, problems: Problems): void {
  const setting = output.output.requiresPositions;
  if (setting === undefined || input.input.positions !== "none") return;
  const message = `${setting} of "${output.scheme}" needs a source with a replayable position, which "${input.scheme}" does not have`;
  problems.error("MQB_CONFIG_NO_POSITION", message, "remove that setting, or use a source with positions");
}

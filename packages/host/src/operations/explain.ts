import { type ConfiguredRoute, shownPath, stepRouteOf, toDocument } from "@mqb/config";
import {
  describeGuarantee,
  formatPath,
  type Registry,
  type ResolvedEndpoint,
  type ResolvedMiddleware,
  type RoutePlan,
} from "@mqb/core";
import { Document } from "yaml";
import * as z from "zod";
import { errorsOf, type LoadedConfiguration, load, selectRoutes } from "../configuration/load.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, type OperationContext, verbatim } from "../operation.ts";
import { DEFAULT_SHUTDOWN_MS } from "../supervisor/shutdown.ts";
import { explainFailures, explainLosses } from "./explain-failures.ts";
import { explainRetry } from "./explain-retry.ts";
import { explainScaling } from "./explain-scaling.ts";
import { explainSchedule } from "./explain-schedule.ts";
import { documentInput, problemSchema, routesInput, toProblems } from "./problems.ts";

const stepSchema = z.object({
  path: z.string().describe("The location in the route as it is written, such as steps[0].filter"),
  side: z.string().describe("The key of the long form that contains it: input, handler, output or dead_letter"),
  name: z.string().describe("The URI scheme of an endpoint, the name of a step, or the file of a handler"),
  kind: z.enum(["source", "middleware", "handler", "sink", "nested"]),
  text: z.string().describe("What a step or the handler does, or what kind of endpoint it is"),
  label: z.string().optional().describe("The address of an endpoint, such as `kafka://broker/orders`"),
  details: z.array(z.string()).optional().describe("What a step does with its options in this route"),
});
type Step = Omit<z.output<typeof stepSchema>, "side">;

const sentences = z.array(z.string());
const explanationSchema = z.object({
  description: z.string(),
  steps: z.array(stepSchema).describe("In execution order"),
  notices: sentences.describe("What a short route logs at startup"),
  guarantee: z.object({ level: z.string(), reason: z.string(), required: z.string().nullable() }),
  order: sentences,
  failures: sentences,
  retry: sentences.optional().describe("For a route with retry: its attempts, its store and its key"),
  duplicated: sentences,
  lost: sentences,
  schedule: sentences.optional(),
  drain: sentences,
  stop: sentences,
  reconnect: sentences,
  scaling: z.object({ kind: z.enum(["shared", "standby", "independent"]), text: z.string() }),
});

export const explain = defineOperation({
  name: "explain",
  description: "Describe how each route processes a message, and its delivery guarantee",
  mutates: false,
  input: z.strictObject({
    document: documentInput,
    routes: routesInput,
    expand: z.boolean().default(false).describe("Also return the long form"),
  }),
  output: z.object({
    expanded: verbatim(z.string()).optional().describe("The valid routes as YAML, with variables in place of secrets"),
    routes: z.array(
      z.object({
        name: z.string(),
        ok: z.boolean(),
        problems: z.array(problemSchema),
        explanation: explanationSchema.optional().describe("Absent if the route cannot start"),
      }),
    ),
  }),
  async run({ document, routes, expand }, context) {
    const loaded = await load(context, { document });
    const selected = selectRoutes(loaded, routes);
    const environment = document === undefined ? context.environment : {};

    return {
      expanded: expand ? longForm(loaded, selected, environment) : undefined,
      routes: selected.map((route) => ({
        name: route.name,
        ok: route.plan !== undefined,
        problems: toProblems(errorsOf(route), loaded.folder, context),
        ...(route.plan && { explanation: explainPlan(route.plan, route, loaded.registry, context) }),
      })),
    };
  },
});

export const routeExplain = defineOperation({
  name: "route_explain",
  description: "Like `explain`, for a route as it is running, even if the configuration file has changed since",
  mutates: false,
  input: z.strictObject({ name: z.string().describe("The route's name") }),
  output: explanationSchema,
  async run({ name }, context) {
    const { route, configured, registry } = context.supervisor.get(name);
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    return explainPlan(route.plan, configured, registry, context);
  },
});

function longForm(
  loaded: LoadedConfiguration,
  selected: readonly ConfiguredRoute[],
  environment: NodeJS.ProcessEnv,
): string {
  const valid = selected.filter(({ plan }) => plan).map(({ name }) => name);
  const routes = loaded.configuration.routes.filter(({ name }) => valid.includes(name));
  const { document, variables } = toDocument({ ...loaded.configuration, routes }, loaded, environment, true);

  const yaml = new Document(document, { aliasDuplicateObjects: false });
  const comments = [" The long form. The last entry of `middlewares` runs first."];
  if (variables.length > 0) comments.push(` Secrets are read from ${variables.join(", ")}.`);
  yaml.commentBefore = comments.join("\n");
  return yaml.toString({ lineWidth: 0 });
}

function explainPlan(
  plan: RoutePlan,
  { expansion }: ConfiguredRoute,
  registry: Registry,
  { clock, bridgeOptions }: OperationContext,
): z.input<typeof explanationSchema> {
  const { options, guarantee } = plan;

  return {
    description: options.description,
    steps: stepsOf(plan).map(({ path, ...step }) => ({
      path: shownPath(path, expansion),
      side: path.replace(/\..*/s, ""),
      ...step,
    })),
    notices: [...(expansion?.notices ?? [])],
    guarantee: {
      level: guarantee.level,
      reason: describeGuarantee(guarantee),
      required: options.requiredDelivery ?? null,
    },
    scaling: explainScaling(plan),
    order: ordering(plan),
    failures: explainFailures(plan),
    retry: explainRetry(plan, registry),
    duplicated: duplicates(plan),
    lost: explainLosses(plan),
    schedule: explainSchedule(plan, clock.now()),
    drain: [drain(plan), ...drainWithRetry(plan)],
    stop: stop(plan, bridgeOptions.graceMs ?? DEFAULT_SHUTDOWN_MS),
    reconnect: reconnect(plan),
  };
}

/** The last entry of a middleware list runs first. */
function stepsOf(plan: RoutePlan): Step[] {
  const { input, handler, output, deadLetter } = plan;
  const detailsOf = (step: ResolvedMiddleware) =>
    step.definition.commands?.explain?.(step.config, stepRouteOf(plan, step));
  return [
    ...endpointSteps(input, "source"),
    ...input.middlewares.toReversed().flatMap((step) => middlewareSteps(step, detailsOf(step))),
    ...(handler ? [handlerStep(handler)] : []),
    ...output.middlewares.toReversed().flatMap((step) => middlewareSteps(step)),
    ...endpointSteps(output, "sink"),
    ...(deadLetter ? endpointSteps(deadLetter, "nested") : []),
  ];
}

function endpointSteps(endpoint: ResolvedEndpoint, kind: Step["kind"]): Step[] {
  const ofMiddlewares = new Set(endpoint.middlewares.flatMap(({ children }) => children));
  const nested = endpoint.children.filter((child) => !ofMiddlewares.has(child));
  return [endpointStep(endpoint, kind), ...nested.map((child) => endpointStep(child, "nested"))];
}

function handlerStep({ module, isBatch }: NonNullable<RoutePlan["handler"]>): Step {
  const isDefault = module === undefined || module.export === "default";
  const subject = isDefault ? "The function" : `The function "${module.export}"`;
  const text = `${subject} is called for each ${isBatch ? "batch" : "message"}, and its results go to the target`;
  return { path: "handler", name: module?.file ?? "a function", kind: "handler", text };
}

function middlewareSteps(
  { name, path, definition, children }: ResolvedMiddleware,
  details?: readonly string[],
): Step[] {
  const step: Step = { path: formatPath(path), name, kind: "middleware", text: definition.description };
  if (details) step.details = [...details];
  return [step, ...children.map((child) => endpointStep(child, "nested"))];
}

function endpointStep({ scheme, label, configPath, definition }: ResolvedEndpoint, kind: Step["kind"]): Step {
  return { path: formatPath(configPath), name: scheme, kind, text: definition.description, label };
}

function orderAfterFailure({ order, deadLetter, output }: RoutePlan): string[] {
  if (order.scope === "none") return [`Unordered: ${order.reason}. Later messages can overtake a failing one.`];

  const waiting = order.scope === "key" ? "later messages with the same key" : "all later messages";
  const result = [`Ordered: ${order.reason}. While a message is retried, ${waiting} wait.`];
  if (order.condition) result.push(`This holds only if ${order.condition}.`);
  if (deadLetter || output.middlewares.some(({ definition }) => definition.deadLetters))
    result.push("Later messages overtake a dead letter, so replaying it can replace a newer value.");
  return result;
}

function ordering(plan: RoutePlan): string[] {
  const { concurrency, batchSize } = plan.options;
  const batches = concurrency === 1 ? "One batch is" : `Up to ${concurrency} batches are`;
  const result = [...orderAfterFailure(plan), `${batches} processed at a time, with a batch_size of ${batchSize}.`];

  if (plan.handler)
    result.push(`The handler has ${concurrency === 1 ? "one call" : `up to ${concurrency} calls`} at a time.`);

  if (concurrency > 1) {
    const { writesInTurn } = plan.delivery;
    result.push(writesInTurn ? "Batches are written in order." : "A batch can reach the target before an older one.");
  }
  return result;
}

function duplicates(plan: RoutePlan): string[] {
  const { output, guarantee, delivery, deadLetter } = plan;
  if (guarantee.level === "effectively_once") {
    const result = ["Nothing in the target."];
    if (deadLetter || output.middlewares.some(({ definition }) => definition.deadLetters))
      result.push("Dead letters, if a message is delivered again and fails again.");
    return [...result, ...repeatsOfStore(plan)];
  }

  const result: string[] = [];
  if (delivery.afterNack !== "lost")
    result.push("Messages that were written but not yet acknowledged when the process or a connection fails.");
  if (!output.output.idempotent) result.push("Messages that are written again because the target's response was lost.");
  result.push(...repeatsOfStore(plan));
  return result.length > 0 ? result : ["Nothing: the source delivers each message only once."];
}

function repeatsOfStore({ retry, handler, guarantee }: RoutePlan): string[] {
  if (retry?.store === undefined) return [];

  const repeats = handler
    ? ["Calls of the handler: a stored message passes it again, even if only its write failed."]
    : [];
  if (guarantee.level !== "effectively_once")
    repeats.push("Stored messages that were written but not yet removed from the store when the process fails.");
  return repeats;
}

function drainWithRetry({ retry }: RoutePlan): string[] {
  if (!retry) return [];
  return retry.store === undefined
    ? ["A drain first waits for the attempts of its failing messages."]
    : ["A drain tries the stored messages that are due, leaves the others for a later run, and exits with 0."];
}

function drain({ options, input }: RoutePlan): string {
  const condition = input.input.bounded
    ? "it has read the source to its end"
    : "the source has been idle for MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS (one second by default)";

  return options.exitOnEmpty
    ? `The route ends when ${condition}.`
    : `The route runs until you stop it. With --drain, it ends when ${condition}.`;
}

function stop({ delivery, retry }: RoutePlan, timeoutMs: number): string[] {
  let outcome = "are not acknowledged, and will be delivered again";
  if (delivery.afterNack === "returned") outcome = "fail, and their senders must retry";
  else if (delivery.losesAtStop) outcome = "become dead letters";

  return [
    `At SIGTERM or Ctrl-C, the route stops reading, and messages in flight get ${timeoutMs / 1000} s to finish.`,
    `Unfinished messages ${outcome}.`,
    ...(retry?.store === undefined ? [] : ["Stored messages stay in the store, and keep their due times."]),
  ];
}

function reconnect({ delivery }: RoutePlan): string[] {
  let outcome = "are delivered again";
  if (delivery.afterNack === "returned") outcome = "fail, and their senders must retry";
  else if (delivery.afterNack === "lost") outcome = "become dead letters";

  return [
    "After a connection fails, the route reopens its source and target, with a growing delay.",
    `Unfinished messages ${outcome}.`,
  ];
}

import { type ConfiguredRoute, shownPath, toDocument } from "@mqb/config";
import {
  describeGuarantee,
  formatPath,
  type ResolvedEndpoint,
  type ResolvedMiddleware,
  type RoutePlan,
} from "@mqb/core";
import { jsonSchemaOf } from "@mqb/core/plugin";
import { Document } from "yaml";
import * as z from "zod";
import { errorsOf, type LoadedConfiguration, load, selectRoutes } from "../configuration/load.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, verbatim } from "../operation.ts";
import { explainSchedule } from "./explain-schedule.ts";
import { documentInput, problemSchema, routesInput, toProblems } from "./problems.ts";

const stepSchema = z.object({
  path: z.string().describe("The location in the route as it is written, such as steps[0].filter"),
  side: z.string().describe("The key of the long form that contains it: input, handler, output or dead_letter"),
  name: z.string(),
  kind: z.enum(["source", "middleware", "handler", "sink", "nested"]),
  text: z.string(),
  target: z.string().optional().describe("The table, topic or queue of an endpoint, such as `table: orders`"),
});
type Step = Omit<z.output<typeof stepSchema>, "side">;

const sentences = z.array(z.string());
const explanationSchema = z.object({
  description: z.string(),
  steps: z.array(stepSchema).describe("In execution order"),
  notices: sentences.describe("What a short route logs at startup"),
  guarantee: z.object({ level: z.string(), reason: z.string(), required: z.string().nullable() }),
  order: sentences,
  duplicated: sentences,
  lost: sentences,
  schedule: sentences.optional(),
  drain: sentences,
  stop: sentences,
  reconnect: sentences,
  scaling: z.object({ kind: z.enum(["shared", "standby", "independent"]), text: z.string() }),
});

const SCALING = {
  shared: "Active/active: processes that run this route divide the messages among them.",
  standby: "Active/standby: one process reads, and another takes over when it stops.",
  independent: "Run one process only: this source does not coordinate several readers.",
};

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
        ...(route.plan && { explanation: explainPlan(route.plan, route, context.clock.now()) }),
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
  async run({ name }, { supervisor, clock }) {
    const { route, configured } = supervisor.get(name);
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    return explainPlan(route.plan, configured, clock.now());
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

function explainPlan(plan: RoutePlan, { expansion }: ConfiguredRoute, now: number): z.input<typeof explanationSchema> {
  const { options, input, guarantee } = plan;
  const durable = input.input!.redelivery === "durable";
  const firstAttempt = durable || options.exitOnEmpty ? "" : " (at once, if the connection was stable)";
  const { scaling = "independent" } = input.hints;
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
    scaling: { kind: scaling, text: SCALING[scaling] },
    order: ordering(plan),
    duplicated: duplicates(plan),
    lost: losses(plan),
    drain: [drain(plan)],
    ...explainSchedule(plan, now),
    stop: [
      `A signal stops reading. Batches in flight get 5 s to finish, then the output is flushed and both endpoints close. Unfinished messages are ${durable ? "redelivered" : "lost"}.`,
    ],
    reconnect: [
      `After a connection failure both endpoints are reopened${firstAttempt}, with a backoff that doubles from ${options.reconnectIntervalMs} ms to 10 s. Unacknowledged messages are ${durable ? "" : "not "}redelivered.`,
    ],
  };
}

/** The last entry of a middleware list runs first. */
function stepsOf({ input, handler, output, deadLetter }: RoutePlan): Step[] {
  return [
    ...endpointSteps(input, "source"),
    ...input.middlewares.toReversed().flatMap(middlewareSteps),
    ...(handler ? [handlerStep(handler)] : []),
    ...output.middlewares.toReversed().flatMap(middlewareSteps),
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

function middlewareSteps({ name, path, definition, children }: ResolvedMiddleware): Step[] {
  const step: Step = { path: formatPath(path), name, kind: "middleware", text: definition.description };
  return [step, ...children.map((child) => endpointStep(child, "nested"))];
}

function endpointStep(endpoint: ResolvedEndpoint, kind: Step["kind"]): Step {
  const { type, config, configPath, definition } = endpoint;
  const settings = identifyingSettings(endpoint);
  const text = settings === "" ? definition.description : `${definition.description} (${settings})`;
  const values = (config ?? {}) as Readonly<Record<string, unknown>>;
  const field = [definition.nameField ?? "table", "tables"].find((name) => values[name] != null) ?? "";
  const names = [values[field]]
    .flat()
    .filter((name) => typeof name === "string")
    .join(", ");
  return {
    path: formatPath(configPath),
    name: type,
    kind,
    text,
    ...(names !== "" && { target: `${field}: ${names}` }),
  };
}

/** The required fields and the name field, or else the first string field that is set. Secrets are omitted. */
function identifyingSettings({ definition, config }: ResolvedEndpoint): string {
  const schema = jsonSchemaOf(definition.schema);
  const properties = schema?.properties ?? {};
  const values = (config ?? {}) as Readonly<Record<string, unknown>>;
  const format = (name: string): string[] => {
    const value = values[name];
    if (properties[name]?.["secret"] === true) return [];
    return (typeof value === "string" && value !== "") || typeof value === "number" ? [`${name}: ${value}`] : [];
  };
  const required = (schema?.["required"] as readonly string[] | undefined) ?? [];
  const identifying = [...new Set(required.concat(definition.nameField ?? []))].flatMap(format);
  const strings = Object.keys(properties).filter((name) => properties[name]?.type === "string");
  return (identifying.length > 0 ? identifying : strings.flatMap(format).slice(0, 1)).join(", ");
}

function orderAfterFailure({ order, deadLetter, output }: RoutePlan): string[] {
  if (order.scope === "none")
    return [`The route keeps no order: ${order.reason}. Later messages may pass a failed one.`];

  const waiting = order.scope === "key" ? "later messages of its key" : "all later messages";
  const result = [`The route keeps the order: ${order.reason}. While a message fails, ${waiting} wait.`];
  if (order.condition) result.push(`The order holds only if ${order.condition}.`);
  if (deadLetter || output.middlewares.some(({ definition }) => definition.deadLetters))
    result.push("A dead letter gives up the order of its key: replaying it can replace a newer value.");
  return result;
}

function ordering(plan: RoutePlan): string[] {
  const { input, output } = plan;
  const { concurrency, batchSize } = plan.options;
  const batches = concurrency === 1 ? "One batch is" : `Up to ${concurrency} batches are`;
  const result = [
    ...orderAfterFailure(plan),
    `${batches} processed at a time, each with at most ${batchSize} messages.`,
  ];
  if (plan.handler)
    result.push(`The handler has ${concurrency === 1 ? "one call" : `up to ${concurrency} calls`} at a time.`);
  if (output.output!.ordered) result.push(`The output "${output.type}" writes batches in the order of receipt.`);
  else if (concurrency > 1 && plan.order.scope !== "all")
    result.push("A batch may reach the output before an older one.");
  if (input.input!.orderedCommit) result.push(`The input "${input.type}" is acknowledged in the order of receipt.`);
  return result;
}

function duplicates({ input, output, guarantee }: RoutePlan): string[] {
  if (input.input!.redelivery !== "durable") return [`None: the input "${input.type}" does not redeliver.`];
  if (guarantee.level === "effectively_once") {
    const result = [`None: ${guarantee.reason}.`];
    if (output.middlewares.some(({ definition }) => definition.deadLetters))
      result.push("A replayed message that fails again is dead-lettered again.");
    return result;
  }
  const result = ["Messages that were written but not yet acknowledged when the process or a connection fails."];
  if (!output.output!.idempotent)
    result.push(`Messages that are resent because the response of the output "${output.type}" was lost.`);
  return result;
}

function losses({ input, handler, output, deadLetter, onError }: RoutePlan): string[] {
  const result: string[] = [];
  if (input.input!.redelivery !== "durable")
    result.push(
      `Messages in flight when the process, a connection or a send fails: the input "${input.type}" does not redeliver.`,
    );
  if (input.input!.omissions !== undefined) result.push(input.input!.omissions);
  if (!output.output!.confirms)
    result.push(`Messages that the output "${output.type}" has not written when it fails: it does not confirm writes.`);
  const deadLetters = output.middlewares.find(({ name }) => name === "dlq")?.children[0];
  const dropsFailures = onError === "drop" || input.input!.redelivery === "none";
  if (deadLetter) result.push(`Failed messages are not lost: \`dead_letter\` sends them to "${deadLetter.type}".`);
  else if (deadLetters && handler && dropsFailures)
    result.push(
      "Messages that fail permanently in the handler: `dlq` takes only those of the output. Set `dead_letter`.",
    );
  else if (deadLetters) result.push(`Permanent failures are not lost: \`dlq\` sends them to "${deadLetters.type}".`);
  else if (dropsFailures)
    result.push("Messages that fail permanently: without `dead_letter` or `dlq` they are logged, counted and dropped.");
  else {
    const effect = input.input!.listener ? "the caller receives the error" : "the route stops at such a message";
    result.push(`Permanent failures are not dropped: with \`on_error: fail\`, ${effect}.`);
  }
  if (input.middlewares.length + output.middlewares.length > 0)
    result.push("Messages that a middleware removes by design. They are acknowledged at the source.");
  return result;
}

function drain({ options, input }: RoutePlan): string {
  const condition = input.input!.bounded
    ? `the input "${input.type}" was read to its end`
    : `the input "${input.type}" has been idle for one second (see MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS)`;
  return options.exitOnEmpty
    ? `This route drains: it ends when ${condition}.`
    : `This route runs until it is stopped. With --drain or exit_on_empty it would end when ${condition}.`;
}

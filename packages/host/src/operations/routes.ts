import { withShownPaths } from "@mqb/config";
import type { ResolvedEndpoint, RouteLag, ScheduleStatus } from "@mqb/core";
import { describeError, type EndpointStatus, orAborted } from "@mqb/core/plugin";
import { storedRowsOf } from "@mqb/sdk/commands";
import * as z from "zod";
import { hostErrors } from "../errors.ts";
import { defineOperation, type Operation, type OperationContext, verbatim } from "../operation.ts";
import { attentionSchema } from "../supervisor/attention.ts";
import type { SupervisedRoute } from "../supervisor/route-set.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import { MAX_WAIT_MS, type Sample } from "../supervisor/tap.ts";
import { waitingOf, waitingSchema } from "../supervisor/waiting.ts";
import { messageInput, messageSchema, messageViewSchema, toData, toMessage, toMessageView } from "./messages.ts";
import { totalsStepOf } from "./storing-steps.ts";

const endpointSchema = z.object({
  type: z.string(),
  scheme: z.string().describe("The URI scheme, such as postgres for the type sqlx"),
  label: z.string().describe("The address without credentials"),
  healthy: z.boolean().optional(),
  target: z.string().optional(),
  pending: z.number().optional().describe("Lag or backlog in messages"),
  capacity: z.number().optional(),
  tables: z
    .array(
      z.object({
        name: z.string(),
        state: z.enum(["waiting", "copying", "streaming"]),
        copied_rows: z.number().optional(),
        estimated_rows: z.number().optional().describe("From the server's statistics"),
        reason: z.string().optional().describe("Why the table is copied again"),
      }),
    )
    .optional()
    .describe("The tables of a mirror"),
  error: z.string().optional(),
});

const lagSchema = z.object({
  messages: z.number().optional().describe("Messages that are waiting or unacknowledged, for all replicas together"),
  bytes: z.number().optional().describe("Unacknowledged bytes of a file or a change log"),
  retained_bytes: z.number().optional().describe("Bytes that the server retains for this route"),
  oldest_age_ms: z.number().optional().describe("The age of the oldest undelivered message; 0 if there is none"),
});

const locationSchema = z.object({
  step: z.enum(["input", "handler", "output"]).optional(),
  middleware: z.string().optional().describe("The path of the step that has failed, if it is not the endpoint itself"),
});

const scheduleSchema = z.object({
  cron: z.string(),
  timezone: z.string(),
  next_at_ms: z.number().optional().describe("The next time, unless the route has ended"),
  last: z
    .object({
      outcome: z.enum(["completed", "stopped", "failed"]),
      started_at_ms: z.number(),
      ended_at_ms: z.number(),
      received: z.number(),
      delivered: z.number(),
      error: z.string().optional(),
    })
    .optional()
    .describe("The latest run of any replica that shares the store"),
  runs: z.object({ completed: z.number(), failed: z.number(), skipped: z.number() }).describe("Of this process"),
});

export const routeSchema = z.object({
  name: z.string(),
  state: z.enum([
    "idle",
    "connecting",
    "standby",
    "scheduled",
    "running",
    "reconnecting",
    "stopping",
    "completed",
    "stopped",
    "failed",
  ]),
  paused: z.boolean(),
  role: z.enum(["leader", "standby", "paused"]).describe("A standby waits for another process to release the source"),
  lag: lagSchema.optional().describe("How far the route is behind its source, also while its target is down"),
  stored: z
    .object({
      unsent_rows: z.number().describe("Rows that the target has not received yet, for all replicas together"),
      read_until_ms: z.number().optional().describe("Every message that reached the source before this time is stored"),
    })
    .optional()
    .describe("For a connected route with a step that stores rows, such as window"),
  waiting: waitingSchema.optional(),
  healthy: z.boolean(),
  attention: attentionSchema.optional(),
  error: z.string().optional(),
  failure: locationSchema
    .extend({ since_ms: z.number(), next_retry_at_ms: z.number().optional() })
    .optional()
    .describe("Set while an error makes the route unhealthy"),
  recent_errors: z
    .array(
      locationSchema.extend({ error: z.string(), first_at_ms: z.number(), last_at_ms: z.number(), count: z.number() }),
    )
    .optional()
    .describe("The last five errors that made the route unhealthy, newest first"),
  guarantee: z.string().optional(),
  started_at_ms: z.number().optional(),
  finished: z.boolean().optional(),
  outcome: z.enum(["completed", "stopped", "failed"]).optional(),
  elapsed_s: z.number().optional(),
  average_messages_per_second: z.number().optional().describe("Delivered messages"),
  reconnects: z.number(),
  messages: verbatim(z.record(z.string(), z.number())).describe("Messages received, and their counts by outcome"),
  dead_letters_pending: z
    .number()
    .optional()
    .describe("Stored dead letters that were neither replayed nor discarded. Absent if that is not known yet."),
  drops: z.array(
    z.object({
      code: z.string(),
      count: z.number(),
      cause: z.string(),
      saved: z.boolean().optional().describe("The messages are dead letters in the route's folder"),
    }),
  ),
  input: endpointSchema.optional(),
  output: endpointSchema.optional(),
  schedule: scheduleSchema.optional(),
});

const changesSchema = z.object({
  added: z.array(z.string()),
  changed: z.array(z.string()),
  removed: z.array(z.string()),
  unchanged: z.array(z.string()),
  failed: z.array(z.object({ name: z.string(), error: z.string() })),
});

export const routeInput = z.strictObject({ name: z.string().describe("The route's name") });

export function toStatus(entry: SupervisedRoute, { clock, supervisor }: OperationContext): z.input<typeof routeSchema> {
  const {
    configured: { name, expansion },
    route,
    failure,
    end,
  } = entry;
  if (!route)
    return {
      name,
      state: "failed",
      finished: true,
      outcome: "failed",
      paused: false,
      role: "leader",
      healthy: false,
      error: failure,
      reconnects: 0,
      messages: {},
      drops: [],
    };
  const status = route.status();
  const shown = (text: string | undefined) => text && withShownPaths(text, expansion);
  const { deadLettered, inFlight, replied, ...counts } = status.accounting;
  // A target that responds, such as an HTTP server, has received the message too.
  const delivered = counts.delivered + replied;
  const endpoint = ({ type, scheme, label }: ResolvedEndpoint, details: EndpointStatus | undefined) => ({
    type,
    scheme,
    label,
    ...details,
    tables: details?.tables?.map((one) => ({ ...one, copied_rows: one.copiedRows, estimated_rows: one.estimatedRows })),
  });
  const stored = storedRowsOf(status.input);
  const elapsed = status.startedAt === undefined ? 0 : ((end?.at ?? clock.now()) - status.startedAt) / 1000;
  return {
    ...status,
    error: shown(status.error),
    finished: end !== undefined,
    outcome: end?.outcome,
    elapsed_s: elapsed,
    average_messages_per_second: elapsed > 0 ? Math.round(delivered / elapsed) : 0,
    paused: route.paused,
    lag: status.lag && toLag(status.lag),
    stored: stored && { unsent_rows: stored.unsent, read_until_ms: stored.readUntil },
    waiting: waitingOf(status),
    started_at_ms: status.startedAt,
    messages: { ...counts, delivered, dead_lettered: deadLettered, in_flight: inFlight },
    dead_letters_pending: supervisor.deadLetters.get(entry),
    drops: [...status.drops],
    failure: status.failure && {
      ...status.failure,
      middleware: shown(status.failure.middleware),
      since_ms: status.failure.since,
      next_retry_at_ms: status.failure.nextRetryAt,
    },
    recent_errors: status.recentErrors?.map((one) => ({
      ...one,
      error: withShownPaths(one.error, expansion),
      middleware: shown(one.middleware),
      first_at_ms: one.firstAt,
      last_at_ms: one.lastAt,
    })),
    input: { ...endpoint(route.plan.input, status.input), pending: status.lag?.messages },
    output: endpoint(route.plan.output, status.output),
    schedule: status.schedule && toSchedule(status.schedule),
  };
}

function toLag({ retainedBytes, oldestAgeMs, ...lag }: RouteLag): z.input<typeof lagSchema> {
  return { ...lag, retained_bytes: retainedBytes, oldest_age_ms: oldestAgeMs };
}

function toSchedule({ nextAt, last, ...schedule }: ScheduleStatus): z.input<typeof scheduleSchema> {
  return {
    ...schedule,
    next_at_ms: nextAt,
    last: last && { ...last, started_at_ms: last.startedAt, ended_at_ms: last.endedAt },
  };
}

function routeAction(
  name: string,
  description: string,
  action: (supervisor: Supervisor, route: string) => unknown,
): Operation<typeof routeInput, typeof routeSchema> {
  return {
    name,
    description,
    mutates: true,
    input: routeInput,
    output: routeSchema,
    async run(input, context) {
      await action(context.supervisor, input.name);
      return toStatus(context.supervisor.get(input.name), context);
    },
  };
}

export const routesList = defineOperation({
  name: "routes_list",
  description: "Return the status of every route of this process",
  mutates: false,
  input: z.strictObject({}),
  output: z.array(routeSchema),
  async run(_, context) {
    await context.supervisor.measureLag();
    return context.supervisor.list().map((entry) => toStatus(entry, context));
  },
});

export const routeStatus = defineOperation({
  name: "route_status",
  description: "Return the status of a route",
  mutates: false,
  input: routeInput,
  output: routeSchema,
  async run({ name }, context) {
    await context.supervisor.measureLag(name);
    return toStatus(context.supervisor.get(name), context);
  },
});

export const routeStart = routeAction("route_start", "Start a route that has ended", (supervisor, name) =>
  supervisor.start(name),
);

export const routeRun = routeAction("route_run", "Start a run of a scheduled route now", (supervisor, name) => {
  const { route } = supervisor.get(name);
  if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
  route.runNow();
});

export const routeStop = routeAction("route_stop", "Stop a route after its batches in flight", (supervisor, name) =>
  supervisor.stop(name),
);

export const routePause = routeAction(
  "route_pause",
  "Stop reading and retrying, and keep the connections",
  (supervisor, name) => supervisor.setPaused(name, true),
);

export const routeResume = routeAction("route_resume", "Continue reading after a pause", (supervisor, name) =>
  supervisor.setPaused(name, false),
);

export const configApply = defineOperation({
  name: "config_apply",
  description: "Start or replace the routes of a submitted configuration, until the next reload or restart",
  mutates: true,
  privileged: true,
  input: z.strictObject({
    document: z.string().describe("A YAML or JSON configuration. It cannot list plugins or expand variables."),
    prune: z.boolean().default(false).describe("Remove the routes that the document does not contain"),
  }),
  output: changesSchema,
  run: ({ document, prune }, { supervisor }) => supervisor.apply(document, prune),
});

export const configReload = defineOperation({
  name: "config_reload",
  description: "Read the configuration again and restart the routes that changed",
  mutates: true,
  input: z.strictObject({}),
  output: changesSchema,
  run: (_, { supervisor }) => supervisor.reload(),
});

export const metrics = defineOperation({
  name: "metrics",
  description: "Return the metrics of this process in the Prometheus text format",
  mutates: false,
  input: z.strictObject({}),
  output: verbatim(z.object({ content_type: z.string(), text: z.string() })),
  async run(_, { supervisor }) {
    const { contentType, text } = await supervisor.metrics();
    return { content_type: contentType, text };
  },
});

const SEND_OUTCOMES = {
  delivered: "delivered",
  replied: "delivered",
  filtered: "filtered",
  deduplicated: "deduplicated",
  deadLettered: "dead_lettered",
  rejected: "dropped",
  dropped: "dropped",
  postponed: "postponed",
  nacked: "failed",
  unknown: "unknown",
} as const;

export const routeSend = defineOperation({
  name: "route_send",
  description: "Send a message through a running route as if its source had delivered it",
  mutates: true,
  input: messageInput.extend({ name: z.string().describe("The route's name") }),
  output: z.object({
    id: z.string(),
    acknowledged: z.boolean().describe("The route delivered, filtered, stored, dead-lettered or dropped the message"),
    outcome: z
      .enum(["delivered", "filtered", "deduplicated", "dead_lettered", "postponed", "dropped", "failed", "unknown"])
      .describe(
        "`postponed`: it waits in the store of `retry`. `unknown`: a step replaced it. A `failed` message is not sent again.",
      ),
    error: z.string().optional().describe("Why it failed or was dropped"),
    reply: messageSchema.optional(),
  }),
  async run({ name, ...data }, { supervisor, redactor, signal }) {
    const { route } = supervisor.get(name);
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    const message = toMessage(data);
    const { id } = message;
    const result = await orAborted(route.inject(message), signal);
    // A message that is added to totals counts as filtered too.
    const isAmbiguous = result.settlement === "filtered" && totalsStepOf(route.plan) !== undefined;
    return {
      id,
      acknowledged: result.type !== "nack",
      outcome: isAmbiguous ? ("unknown" as const) : SEND_OUTCOMES[result.settlement ?? "unknown"],
      ...((result.type === "nack" || result.type === "reject") && { error: describeError(result.error ?? "nacked") }),
      ...(result.type === "reply" && { reply: toData(result.message, redactor) }),
    };
  },
});

export const routeTap = defineOperation({
  name: "route_tap",
  description: "Return a sample of the messages that a route receives, after the steps of its source",
  mutates: false,
  input: z.strictObject({
    name: z.string().describe("The route's name"),
    after: z.int().min(0).optional().describe("The `cursor` of the previous result"),
    filter: z
      .string()
      .max(256)
      .default("")
      .describe("Sample only the messages that contain this text in their payload, or in their metadata as name=value"),
    wait_ms: z.int().min(0).max(MAX_WAIT_MS).default(0).describe("How long to wait if there is no new message"),
  }),
  output: z.object({
    messages: z.array(messageViewSchema.extend({ sequence: z.number(), id: z.string(), received_at_ms: z.number() })),
    cursor: z.number(),
    skipped: z.number().describe("Messages since `after` that are not in the sample, also because of `filter`"),
  }),
  async run({ name, after, filter, wait_ms }, { supervisor, redactor, signal }) {
    // A match in a masked part would let the caller guess a secret.
    const isVisible = ({ bytes, metadata, size }: Sample): boolean => {
      const view = toMessageView(bytes, metadata, redactor, size);
      const entries = Object.entries(redactor.json(view.metadata)).map((entry) => entry.join("="));
      return Buffer.from(view.payload, view.encoding).includes(filter) || entries.some((text) => text.includes(filter));
    };
    const { samples, cursor, skipped } = await supervisor.tap(name, filter, isVisible).read(after, wait_ms, signal);
    const messages = samples.map(({ sequence, id, receivedAt, bytes, metadata, size }) => ({
      sequence,
      id,
      received_at_ms: receivedAt,
      ...toMessageView(bytes, metadata, redactor, size),
    }));
    return { messages, cursor, skipped };
  },
});

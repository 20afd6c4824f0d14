import { type ConfiguredRoute, type Redactor, shownPath, withShownPaths } from "@mqb/config";
import { type AccountingSnapshot, createBridge, type Registered, type Registry } from "@mqb/core";
import {
  type Consumer,
  describeError,
  type EndpointDefinition,
  type MessageBatch,
  type Publisher,
  silentLogger,
} from "@mqb/core/plugin";
import { wrapConsumer } from "@mqb/sdk";
import * as z from "zod";
import { asDrain, type LoadedConfiguration, loadRunnable } from "../configuration/load.ts";
import { defineOperation, type OperationContext, verbatim } from "../operation.ts";
import { messageSchema, toData } from "./messages.ts";
import { runTrial } from "./trial-run.ts";

const IDLE_MS = 1000;

const traceSchema = z.object({
  before: messageSchema,
  after: z.array(z.object({ sink: z.string(), type: z.string(), message: messageSchema })),
  outcome: verbatim(z.string()).describe("delivered, filtered, deduplicated, dead-lettered, dropped, …"),
  reason: z.string().optional(),
});

const reportSchema = z.object({ route: z.string(), messages: z.array(traceSchema), error: z.string().optional() });

export const dryRun = defineOperation({
  name: "dry_run",
  description: "Trace the first messages of each route without writing, acknowledging or storing anything",
  mutates: false,
  input: z.strictObject({ limit: z.int().min(1).max(100_000).default(10).describe("Messages per route") }),
  output: z.array(reportSchema),
  async run({ limit }, context) {
    const loaded = await loadRunnable(context);
    const reports = [];
    for (const route of loaded.routes) {
      if (context.signal.aborted) break;
      reports.push({ route: route.name, ...(await traceRoute(route, limit, loaded, context)) });
    }
    return reports;
  },
});

async function traceRoute(
  { name, config, plan, problems, expansion }: ConfiguredRoute,
  limit: number,
  { registry, endpoints }: LoadedConfiguration,
  { signal, bridgeOptions, redactor }: OperationContext,
): Promise<Omit<z.input<typeof reportSchema>, "route">> {
  if (!plan) return { messages: [], error: problems.map((problem) => problem.message).join("; ") };
  const tracer = new Tracer(
    limit,
    () => route.status().accounting,
    () => void route.stop({ graceMs: IDLE_MS }),
    redactor,
  );
  const onLog = (message: string): void => tracer.logged(withShownPaths(message, expansion));
  const bridge = createBridge({
    ...bridgeOptions,
    registry: dryRunRegistry(registry, tracer),
    endpoints,
    log: { ...silentLogger, error: onLog, warn: onLog },
    drainIdleMs: IDLE_MS,
    readOnly: true,
  });
  // With one message in flight, every event can be attributed to it.
  const serial = { batch_size: 1, concurrency: 1, commit_concurrency_limit: 1 };
  const route: ReturnType<typeof bridge.route> = bridge.route<unknown>(name, { ...asDrain(config), ...serial });
  const { outcome, error } = await runTrial(route, signal);

  const messages = tracer.finish();
  for (const write of messages.flatMap(({ after }) => after)) write.sink = shownPath(write.sink, expansion);
  return outcome === "failed" ? { messages, error: withShownPaths(describeError(error), expansion) } : { messages };
}

interface DryRunObserver {
  /** Called with the messages of the source, before any middleware. */
  read(batch: MessageBatch): void;
  /** Called instead of the sink at `path`. */
  written(batch: MessageBatch, path: string, type: string): void;
}

/**
 * Wraps a registry so that the route's source reports to the observer, and sinks only report to it. Structural endpoints
 * are unchanged. The read-only bridge prevents the side effects of sources, middlewares and stores.
 */
function dryRunRegistry(registry: Registry, observer: DryRunObserver): Registry {
  return {
    ...registry,
    endpoint: (name) => {
      const found = registry.endpoint(name);
      return found && { ...found, definition: intercept(found, observer) };
    },
  };
}

function intercept({ name, definition }: Registered<EndpointDefinition>, observer: DryRunObserver): EndpointDefinition {
  const { input, output, structural } = definition;
  if (structural) return definition;
  return {
    ...definition,
    ...(input && {
      input: {
        ...input,
        open: async (config, context) =>
          observed(await input.open(config, context), context.path === "input" ? observer : undefined),
      },
    }),
    ...(output && {
      output: {
        ...output,
        readOnly: true,
        open: (_, context): Publisher => ({
          send: async (batch) => void observer.written(batch, context.path, name),
          close: async () => {},
        }),
      },
    }),
  };
}

function observed(inner: Consumer, observer: DryRunObserver | undefined): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      observer?.read(delivery.batch);
      return delivery;
    },
  });
}

type Trace = z.output<typeof traceSchema>;

/** In order of precedence. */
const OUTCOMES = [
  "filtered",
  "deduplicated",
  "deadLettered",
  "rejected",
  "dropped",
  "nacked",
  "replied",
  "delivered",
] as const;

/** Records what happens to each message of a route that processes one message at a time. */
class Tracer implements DryRunObserver {
  private readonly traces: Trace[] = [];
  private readonly limit: number;
  private readonly counts: () => AccountingSnapshot;
  private readonly onLimit: () => void;
  private readonly redactor: Redactor;
  private current: { readonly trace: Trace; readonly countsBefore: AccountingSnapshot } | undefined;

  constructor(limit: number, counts: () => AccountingSnapshot, onLimit: () => void, redactor: Redactor) {
    this.limit = limit;
    this.counts = counts;
    this.onLimit = onLimit;
    this.redactor = redactor;
  }

  read(batch: MessageBatch): void {
    this.finish();
    if (batch.length === 0) return;
    if (this.traces.length < this.limit) {
      const trace = { before: toData(batch.at(0), this.redactor), after: [], outcome: "" };
      this.current = { trace, countsBefore: this.counts() };
      this.traces.push(trace);
    }
    if (this.traces.length >= this.limit) this.onLimit();
  }

  written(batch: MessageBatch, sink: string, type: string): void {
    for (const message of batch)
      this.current?.trace.after.push({ sink, type, message: toData(message, this.redactor) });
  }

  /** Uses the first warning or error as the reason for the current message's outcome. */
  logged(message: string): void {
    if (this.current) this.current.trace.reason ??= message;
  }

  /** Completes the current trace and returns all of them. */
  finish(): Trace[] {
    if (this.current) {
      const { trace, countsBefore } = this.current;
      const counts = this.counts();
      const outcome = OUTCOMES.find((key) => counts[key] > countsBefore[key]);
      const fallback = trace.after.length > 0 ? "delivered" : "pending";
      trace.outcome = outcome === "deadLettered" ? "dead-lettered" : (outcome ?? fallback);
      this.current = undefined;
    }
    return this.traces;
  }
}

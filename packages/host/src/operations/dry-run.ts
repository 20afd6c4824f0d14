import { type ConfiguredRoute, type Redactor, shownPath, withShownPaths } from "@mqb/config";
import { type AccountingSnapshot, createBridge, type Registered, type Registry, type RouteStatus } from "@mqb/core";
import {
  type Consumer,
  describeError,
  type EndpointDefinition,
  endOfInput,
  type MessageBatch,
  type Publisher,
  silentLogger,
  sleep,
  systemClock,
} from "@mqb/core/plugin";
import { wrapConsumer } from "@mqb/sdk";
import * as z from "zod";
import { type LoadedConfiguration, loadRunnable } from "../configuration/load.ts";
import { defineOperation, type OperationContext, verbatim } from "../operation.ts";
import { messageSchema, toData } from "./messages.ts";
import { totalsStepOf, wrapStoringSteps } from "./storing-steps.ts";
import { asTrial, runTrial } from "./trial-run.ts";

const IDLE_MS = 1000;
const POLL_MS = 2;

const writesSchema = z.array(z.object({ sink: z.string(), type: z.string(), message: messageSchema }));

const traceSchema = z.object({
  before: messageSchema,
  after: writesSchema,
  outcome: verbatim(z.string()).describe("delivered, counted, filtered, deduplicated, dead-lettered, dropped, …"),
  reason: z.string().optional(),
});

const reportSchema = z.object({
  route: z.string(),
  messages: z.array(traceSchema),
  rows: writesSchema.optional().describe("For a route that computes totals: those of the traced messages"),
  error: z.string().optional(),
});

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
  // A step sends its totals at the end of its input, so that must end instead of the route.
  const hasTotals = totalsStepOf(plan) !== undefined;
  const onLimit = (): void => {
    if (hasTotals) tracer.isFull = true;
    else void route.stop({ graceMs: IDLE_MS });
  };
  const tracer: Tracer = new Tracer(limit, () => route.status(), onLimit, redactor);
  const onLog = (message: string): void => tracer.logged(withShownPaths(message, expansion));
  const bridge = createBridge({
    ...bridgeOptions,
    registry: dryRunRegistry(hasTotals ? withTracedTotals(registry, tracer) : registry, tracer),
    endpoints,
    log: { ...silentLogger, error: onLog, warn: onLog },
    drainIdleMs: IDLE_MS,
    readOnly: true,
  });
  // With one message in flight, every event can be attributed to it.
  const serial = { batch_size: 1, concurrency: 1, commit_concurrency_limit: 1 };
  const route: ReturnType<typeof bridge.route> = bridge.route<unknown>(name, { ...asTrial(config, plan), ...serial });
  const { outcome, error } = await runTrial(route, signal);

  const messages = tracer.finish();
  const { rows } = tracer;
  for (const write of [...messages.flatMap(({ after }) => after), ...rows])
    write.sink = shownPath(write.sink, expansion);
  const report = hasTotals ? { messages, rows } : { messages };
  return outcome === "failed" ? { ...report, error: withShownPaths(describeError(error), expansion) } : report;
}

/** Gives a step that computes totals one message at a time up to the limit, and tells the tracer when its rows begin. */
function withTracedTotals(registry: Registry, tracer: Tracer): Registry {
  return wrapStoringSteps(registry, ["totals"], (open) => async (source, config, context) => {
    const limited = wrapConsumer(source, {
      async receive(_, signal) {
        const delivery = await source.receive(1, signal);
        if (delivery.batch.length > 0) tracer.reachedTotals();
        return delivery;
      },
    });
    const step = await open(limited, config, context);

    return wrapConsumer(step, {
      async receive(max, signal) {
        const delivery = await step.receive(max, signal);
        if (delivery.batch.length > 0) tracer.beginRows();
        return delivery;
      },
    });
  });
}

interface DryRunObserver {
  /** The source must end instead of reading another message. */
  readonly isFull: boolean;
  /** Resolves when the source may read the next message. */
  ready(signal: AbortSignal): Promise<void>;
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
      await observer?.ready(signal);
      if (observer?.isFull) throw endOfInput();
      const delivery = await inner.receive(max, signal);
      observer?.read(delivery.batch);
      return delivery;
    },
  });
}

type Trace = z.output<typeof traceSchema>;

/** In order of precedence. */
const OUTCOMES = [
  "merged",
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
  readonly rows: Trace["after"] = [];
  isFull = false;
  private readonly traces: Trace[] = [];
  private hasReachedTotals = false;
  private isWritingRows = false;
  private readonly limit: number;
  private readonly status: () => RouteStatus;
  private readonly onLimit: () => void;
  private readonly redactor: Redactor;
  private current: { readonly trace: Trace; readonly countsBefore: AccountingSnapshot } | undefined;

  constructor(limit: number, status: () => RouteStatus, onLimit: () => void, redactor: Redactor) {
    this.limit = limit;
    this.status = status;
    this.onLimit = onLimit;
    this.redactor = redactor;
  }

  /** The next message would pass one that waits for `retry`, and get its outcome. */
  async ready(signal: AbortSignal): Promise<void> {
    // A step may hold the message after its retries, until it has further ones.
    let deadline = 0;
    do {
      const { waiting, accounting } = this.status();
      if (waiting?.messages) deadline = systemClock.monotonic() + IDLE_MS;
      if (accounting.inFlight === 0 || systemClock.monotonic() >= deadline) return;
    } while (await sleep(systemClock, POLL_MS, signal));
  }

  read(batch: MessageBatch): void {
    this.finish();
    if (batch.length === 0) return;
    if (this.traces.length < this.limit) {
      const trace = { before: toData(batch.at(0), this.redactor), after: [], outcome: "" };
      this.current = { trace, countsBefore: this.status().accounting };
      this.traces.push(trace);
    }
    if (this.traces.length >= this.limit) this.onLimit();
  }

  written(batch: MessageBatch, sink: string, type: string): void {
    const writes = this.isWritingRows ? this.rows : this.current?.trace.after;
    for (const message of batch) writes?.push({ sink, type, message: toData(message, this.redactor) });
  }

  /** The current message has passed the steps before the one that computes totals. */
  reachedTotals(): void {
    this.hasReachedTotals = true;
  }

  /** The input has ended, so the following writes belong to no single message. */
  beginRows(): void {
    this.finish();
    this.isWritingRows = true;
  }

  /** Uses the first warning or error as the reason for the current message's outcome. */
  logged(message: string): void {
    if (this.current) this.current.trace.reason ??= message;
  }

  /** Completes the current trace and returns all of them. */
  finish(): Trace[] {
    if (this.current) {
      const { trace, countsBefore } = this.current;
      const counts = this.status().accounting;
      const outcome = OUTCOMES.find((key) => (counts[key] ?? 0) > (countsBefore[key] ?? 0));
      const fallback = trace.after.length > 0 ? "delivered" : "pending";
      trace.outcome = outcome === "deadLettered" ? "dead-lettered" : (outcome ?? fallback);
      if (outcome === "merged" && this.hasReachedTotals) trace.outcome = "counted";
      this.hasReachedTotals = false;
      this.current = undefined;
    }
    return this.traces;
  }
}

import type { ConfiguredRoute } from "@mqb/config";
import { createBridge } from "@mqb/core";
import { describeError, silentLogger } from "@mqb/core/plugin";
import * as z from "zod";
import { type LoadedConfiguration, loadRunnable } from "../../configuration/load.ts";
import { defineOperation, type OperationContext } from "../../operation.ts";
import { dryRunRegistry } from "./registry.ts";
import { Tracer, traceSchema } from "./tracer.ts";

const IDLE_MS = 1000;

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
  { name, config, plan, problems }: ConfiguredRoute,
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
  const onLog = (message: string): void => tracer.logged(message);
  const bridge = createBridge({
    ...bridgeOptions,
    registry: dryRunRegistry(registry, tracer),
    endpoints,
    log: { ...silentLogger, error: onLog, warn: onLog },
    drainIdleMs: IDLE_MS,
    readOnly: true,
  });
  // With one message in flight, every event can be attributed to it.
  const serial = { batch_size: 1, concurrency: 1, commit_concurrency_limit: 1, exit_on_empty: true };
  const route: ReturnType<typeof bridge.route> = bridge.route<unknown>(name, { ...(config as object), ...serial });
  const stop = (): void => void route.stop({ graceMs: 0 });
  signal.addEventListener("abort", stop);
  // A failure to start is part of the route's result.
  await route.start().catch(() => {});
  const { outcome, error } = await route.done;
  signal.removeEventListener("abort", stop);
  return { messages: tracer.finish(), ...(outcome === "failed" && { error: describeError(error) }) };
}

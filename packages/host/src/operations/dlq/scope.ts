import type { Expansion, Redactor } from "@mqb/config";
import { type Bridge, createBridge, type Registry, type Route, type RoutePlan } from "@mqb/core";
import { silentLogger } from "@mqb/core/plugin";
import { errorsOf, invalidConfiguration, loadRunnable, selectRoutes } from "../../configuration/load.ts";
import { hostErrors } from "../../errors.ts";
import type { OperationContext } from "../../operation.ts";
import { type DeadLetterQueue, queuesOf } from "./queue.ts";

/** Where an operation on dead letters finds a route: in the configuration of a host, or in the bridge of an application. */
export interface LetterScope {
  readonly redactor: Redactor;
  readonly signal: AbortSignal;
  withQueues<T>(route: string, use: (queues: readonly DeadLetterQueue[], target: Target) => Promise<T>): Promise<T>;
}

export function hostScope(context: OperationContext): LetterScope {
  const { redactor, signal } = context;
  return { redactor, signal, withQueues: (name, use) => withQueues(name, context, use) };
}

interface Target {
  readonly plan: RoutePlan;
  readonly expansion: Expansion | undefined;
  readonly registry: Registry;
  readonly bridge: Bridge;
  /** The route's latest run in this process. */
  readonly route?: Route | undefined;
}

async function withQueues<T>(
  name: string,
  context: OperationContext,
  use: (queues: readonly DeadLetterQueue[], target: Target) => Promise<T>,
): Promise<T> {
  const { supervisor, bridgeOptions, cwd: baseDir, signal } = context;
  const target = await resolveRoute(name, context);
  const reader = createBridge({ ...bridgeOptions, registry: target.registry, readOnly: true, log: silentLogger });
  const writer = bridgeOptions.readOnly ? undefined : target.bridge;
  const queues = await queuesOf(target.plan, { reader, writer, baseDir, signal }, context);
  const updateCount = target.route && supervisor.deadLetters.observe(target.route, queues);
  try {
    return await use(queues, target);
  } finally {
    updateCount?.();
  }
}

/** Uses the supervised route if this process runs the configuration. */
async function resolveRoute(name: string, context: OperationContext): Promise<Target> {
  const { supervisor, bridgeOptions } = context;
  if (supervisor.bridge) {
    const { route, registry, configured } = supervisor.get(name);
    if (!route) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    return { plan: route.plan, expansion: configured.expansion, registry, bridge: supervisor.bridge, route };
  }
  const loaded = await loadRunnable(context);
  const selected = selectRoutes(loaded, [name])[0]!;
  if (!selected.plan) throw invalidConfiguration(loaded.name, errorsOf(selected));
  const { registry, endpoints } = loaded;
  const bridge = createBridge({ ...bridgeOptions, registry, endpoints, log: context.createLogger({}) });
  return { plan: selected.plan, expansion: selected.expansion, registry, bridge };
}

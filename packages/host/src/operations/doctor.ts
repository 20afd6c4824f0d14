import { shownPath, withShownPaths } from "@mqb/config";
import { formatPath, type Registry, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import { AbortScope, codeOf, describeError, isMqbError, type Logger, orAborted } from "@mqb/core/plugin";
import * as z from "zod";
import type { ProbeResult } from "@mqb/sdk/commands";
import { errorsOf, load, selectRoutes } from "../configuration/load.ts";
import { endpointsOf, type StoreReference, storesOf } from "../configuration/plan.ts";
import { defineOperation, type OperationContext } from "../operation.ts";
import { withInstallCommands } from "../plugins/install-command.ts";
import { problemSchema, routesInput, toProblems } from "./problems.ts";

const MAX_CLOCK_SKEW_MS = 5000;

interface ProbeContext extends OperationContext {
  readonly registry: Registry;
  readonly log: Logger;
  readonly timeoutMs: number;
}

interface Target {
  readonly path: string;
  readonly name: string;
  /** Absent if the endpoint or store has no probe. */
  readonly checks?: readonly ProbeResult[];
}

const targetSchema = z.object({
  path: z.string().describe("The location in the route, such as input.file"),
  name: z.string().describe("The URI scheme of the endpoint or state store"),
  probed: z.boolean(),
  checks: z.array(z.object({ check: z.string(), ok: z.boolean(), detail: z.string(), hint: z.string().optional() })),
});

export const doctor = defineOperation({
  name: "doctor",
  description: "Probe the endpoints and state stores of the routes, without writing or consuming anything",
  mutates: false,
  input: z.strictObject({
    routes: routesInput,
    timeout: z.int().min(1).max(3600).default(5).describe("Seconds to wait for each probe"),
  }),
  output: z.object({
    ok: z.boolean(),
    routes: z.array(z.object({ name: z.string(), problems: z.array(problemSchema), targets: z.array(targetSchema) })),
  }),
  async run(input, context) {
    const loaded = await load(context);
    const log = context.createLogger({ stdoutInUse: true });
    const probeContext = { ...context, registry: loaded.registry, log, timeoutMs: input.timeout * 1000 };
    const withCommand = (result: ProbeResult): ProbeResult =>
      result.hint ? { ...result, hint: withInstallCommands(result.hint, context.environment, loaded.folder) } : result;
    const routes = await Promise.all(
      selectRoutes(loaded, input.routes).map(async (route) => ({
        name: route.name,
        problems: toProblems(errorsOf(route), loaded.folder, context),
        targets: (route.plan ? await probeRoute(route.plan, probeContext) : []).map(({ path, name, checks }) => ({
          path: shownPath(path, route.expansion),
          name,
          probed: checks !== undefined,
          checks:
            checks?.map((check) => withCommand({ ...check, detail: withShownPaths(check.detail, route.expansion) })) ??
            [],
        })),
      })),
    );
    const checks = routes.flatMap((route) => route.targets).flatMap((target) => target.checks);
    return { ok: checks.every(({ ok }) => ok) && routes.every(({ problems }) => problems.length === 0), routes };
  },
});

async function probeRoute(plan: RoutePlan, context: ProbeContext): Promise<Target[]> {
  const targets = await Promise.all([
    ...endpointsOf(plan).map((endpoint) => probeEndpoint(endpoint, plan, context)),
    ...[...storesOf(plan), ...ownStoresOf(plan, context.registry)].map((store) => probeStore(store, context)),
  ]);
  return [...targets, ...findLoops(targets)];
}

/** The stores that the steps of the source open by themselves. */
function ownStoresOf({ name: route, input }: RoutePlan, { service }: Registry): StoreReference[] {
  return input.middlewares.flatMap(({ definition, config, path }) => {
    const url = definition.commands?.storeUrl?.(config, { route, service });
    return url === undefined ? [] : { path: formatPath([...path, "store"]), url };
  });
}

async function probeEndpoint(endpoint: ResolvedEndpoint, plan: RoutePlan, context: ProbeContext): Promise<Target> {
  const { definition, scheme: name, side, config } = endpoint;
  const path = formatPath(endpoint.configPath);
  const probe = definition.commands?.probe;
  if (!probe) return { path, name };
  const { clock, cwd: baseDir, log, registry } = context;
  const checks = await runProbe(context, async (signal) => {
    const sentAt = clock.now();
    const routeInput = side === "output" && endpoint.path[0] !== "dead_letter" ? plan.input.input : undefined;
    const results = await probe(config, {
      route: plan.name,
      routeInput,
      path,
      side,
      signal,
      log,
      clock,
      baseDir,
      service: registry.service,
    });
    return results.flatMap((result) => [result, ...checkClock(result, sentAt, clock.now())]);
  });
  return { path, name, checks };
}

async function probeStore({ path, url }: StoreReference, context: ProbeContext): Promise<Target> {
  const { registry, clock, cwd: baseDir } = context;
  const name = /^([a-z][a-z0-9+.-]*):/i.exec(url)?.[1]?.toLowerCase() ?? "file";
  const store = registry.store(name);
  if (!store) {
    const provider = registry.packageFor("store", name);
    const hint = provider === undefined ? "check the URL's scheme" : `install ${provider}`;
    const detail = `no state store for ${name}: is installed`;
    return { path, name, checks: [{ check: "installed", ok: false, detail, hint }] };
  }
  const probe = store.definition.commands?.probe;
  return { path, name, ...(probe && { checks: await runProbe(context, () => probe(url, { baseDir, clock })) }) };
}

/** Converts an error or a timeout to a failed check. */
async function runProbe(
  context: ProbeContext,
  probe: (signal: AbortSignal) => Promise<readonly ProbeResult[]>,
): Promise<readonly ProbeResult[]> {
  const { clock, timeoutMs } = context;
  const scope = new AbortScope(context.signal);
  scope.abortAfter(clock, timeoutMs, () => new Error(`no response within ${timeoutMs} ms`));
  try {
    scope.signal.throwIfAborted();
    return await orAborted(probe(scope.signal), scope.signal);
  } catch (error) {
    const code = codeOf(error);
    const detail = code === undefined ? describeError(error) : `${describeError(error)} [${code}]`;
    const hint = isMqbError(error) ? error.hint : undefined;
    return [{ check: "reachable", ok: false, detail, ...(hint === undefined ? {} : { hint }) }];
  } finally {
    scope.release();
  }
}

/** The skew is the distance of the server's time from the interval of the request. */
function checkClock({ serverTime }: ProbeResult, sentAt: number, receivedAt: number): ProbeResult[] {
  if (serverTime === undefined) return [];
  const skew = serverTime < sentAt ? serverTime - sentAt : Math.max(0, serverTime - receivedAt);
  const seconds = `${(Math.abs(skew) / 1000).toFixed(1)} s`;
  if (Math.abs(skew) <= MAX_CLOCK_SKEW_MS)
    return [{ check: "clock", ok: true, detail: `the clocks are at most ${seconds} apart` }];
  const detail = `the server's clock is ${seconds} ${skew > 0 ? "ahead" : "behind"}`;
  return [{ check: "clock", ok: false, detail, hint: "synchronize the clocks: leases and expiry depend on them" }];
}

/** Reports the outputs that write to something that an input reads. */
function findLoops(targets: readonly Target[]): Target[] {
  const identities = ({ checks = [] }: Target): string[] => checks.flatMap(({ identity }) => identity ?? []);
  const on = (side: string): Target[] => targets.filter(({ path }) => path.startsWith(side));
  return on("output").flatMap((output) => {
    const input = on("input").find((target) => identities(target).some((id) => identities(output).includes(id)));
    if (!input) return [];
    const detail = `${input.path} reads from it, so the route would read the messages that it writes`;
    return { ...output, checks: [{ check: "loop", ok: false, detail, hint: "write to a different target" }] };
  });
}

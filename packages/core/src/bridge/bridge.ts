import type { CheckedRoute, RoutePlan } from "../config/check-route.ts";
import type { Problem } from "../errors/diagnostic.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "../config/resolve.ts";
import { checkEitherForm } from "../config/short-form.ts";
import { endpointWarnings } from "../config/warnings.ts";
import { AbortScope } from "../contract/abort.ts";
import type { BacklogProbe, SourceBacklog } from "../contract/backlog.ts";
import { type Clock, systemClock } from "../util/clock.ts";
import type { RouteArgument } from "../contract/config-types.ts";
import type { Side, TableContext } from "../contract/context.ts";
import type { References } from "../contract/definition.ts";
import { assertOutcomes, toDispositions } from "../contract/disposition.ts";
import type { Consumer, Publisher } from "../contract/endpoint.ts";
import type { BatchHandler, Handler, HandlerModule } from "../contract/handler.ts";
import { type Logger, routeLogger, stderrLogger } from "../contract/log.ts";
import { maskSecrets } from "../errors/mask-secrets.ts";
import type { StateStore, StoreOptions } from "../contract/store.ts";
import { coreErrors } from "../errors/errors.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Registry } from "../plugin/registry.ts";
import { outputStepsBefore, progressAt } from "../route/failure/passed-steps.ts";
import { openHandler } from "../route/handler/caller.ts";
import { throughHandler } from "../route/handler/replay.ts";
import { type Route, RouteRun, type RouteRunOptions, type StopOptions } from "../route/route.ts";
import type { RouteResult, RouteStatus } from "../route/status/status.ts";
import { checkRunOptions } from "./check-run-options.ts";
import { adaptLogger } from "./adapt-logger.ts";
import { type Closable, disposeSessions } from "../route/open/close.ts";
import { openStore, standaloneScope } from "../route/open/context.ts";
import { getOrCreate } from "../util/get-or-create.ts";
import {
  describeWithoutSource,
  openBacklog,
  openConsumer,
  openPublisher,
  openSteps,
  resolveToOpen,
} from "../route/open/open.ts";
import type { BridgeScope, OpenScope } from "../route/open/scope.ts";
import { SharedResources } from "../route/open/shared.ts";
import { StartQueue } from "../route/open/start-queue.ts";

export interface BridgeOptions {
  readonly registry: Registry;
  /**
   * A logger of pino (such as Fastify's `app.log`) or winston, `console`, or your own `Logger`. Default: `stderrLogger`.
   * Pass `silentLogger` to disable logging.
   */
  readonly log?: Logger;
  readonly clock?: Clock;
  /** The base directory for relative paths in configurations. Default: the working directory. */
  readonly baseDir?: string;
  /** Endpoints by name, for `ref`. */
  readonly endpoints?: Readonly<Record<string, unknown>>;
  /** Idle time in milliseconds after which a drain of an unbounded source ends. Default: 1000. */
  readonly drainIdleMs?: number;
  /** Milliseconds for which a route that stops waits for its batches in flight. Default: 5000. */
  readonly graceMs?: number | undefined;
  /** Until this time of `clock.monotonic()`, a drain keeps a subscription open while it waits for its first message. */
  readonly drainWaitsUntil?: number;
  /**
   * Lets sources recycle the buffers of acked batches in routes whose components all opt in. Disable it to rule out a
   * faulty plugin as the cause of corrupt payloads. Default: `true`, unless the environment sets `MQB_BUFFER_REUSE=off`.
   */
  readonly reuseBuffers?: boolean;
  /**
   * Guarantees that nothing changes in any system: sources are never committed, writes to state stores stay in memory,
   * and a component that does not declare `readOnly` fails to open with `MQB_CORE_NOT_READ_ONLY`. Default: `false`.
   */
  readonly readOnly?: boolean;
  /**
   * Called with the absolute path of each local file that a component is about to write. Throw to forbid it. `isOpening` is set
   * while a route opens its endpoints, so an error then comes before any message is read.
   */
  readonly assertWritable?: ((path: string, isOpening?: boolean) => void) | undefined;
  /**
   * Masks your own secrets in the error text of dead letters, status and spans, and in the entries for stderr, pino, winston or
   * `console`. Logins in URLs, authorization headers, assignments such as `password=x` and well-known tokens are always masked.
   */
  readonly redact?: (text: string) => string;
  /**
   * Imports the handler of a route that names a module. It is called when the route starts, before anything opens, and a
   * rejection fails the start. Without it, `route` rejects such a handler.
   */
  readonly loadHandler?: ((module: HandlerModule, baseDir: string) => Promise<Handler | BatchHandler>) | undefined;
}

/** Runs routes in this process. Routes, clients and in-process topics belong to it; nothing is global. */
export interface Bridge {
  /** The options with which it was created. */
  readonly options: BridgeOptions;
  /** Validates a route configuration without creating the route. */
  check(name: string, config: unknown): CheckedRoute;
  /**
   * Creates a route without starting it. The imported plugins determine the type of `config`.
   * @throws A `config` error if the configuration is invalid or the name is in use.
   */
  route<Config>(name: string, config: RouteArgument<Config>, options?: RouteRunOptions): Route;
  /**
   * Returns the most recently created route with this name.
   * @throws A `config` error if there is none.
   */
  get(name: string): Route;
  readonly routes: readonly Route[];
  /**
   * Registers a named endpoint for `ref`.
   * @param options With `replace`, routes that are created later use this one instead of an earlier one of that name.
   * @throws A `config` error if the name is in use, unless `replace` is set.
   */
  endpoint(name: string, config: unknown, options?: { readonly replace?: boolean }): void;
  /**
   * Opens a sink or a source directly, without a route. The caller closes it.
   * @param options With `storesDeadLetters`, local files are created readable only by their owner. `signal` aborts opening.
   * A caller that queues its sends passes an empty `beforeSend` map, and applies its entries itself: see `OpenContext`.
   * @returns The sink, and whether it `replies`. If it is `ordered`, it writes concurrent sends in the order of the calls.
   */
  openPublisher(
    config: unknown,
    options?: {
      readonly storesDeadLetters?: boolean | undefined;
      readonly beforeSend?: Map<string, (batch: MessageBatch) => MessageBatch> | undefined;
      readonly signal?: AbortSignal;
    },
  ): Promise<Publisher & { readonly replies?: boolean }>;
  /**
   * @param options With `draining`, `receive` rejects with `endOfInput()` when the source is empty. `signal` aborts opening.
   * With `storesDeadLetters`, even a read-only bridge passes acks on, so there `config` must be the input of a `RetainedLog`.
   */
  openConsumer(
    config: unknown,
    options?: { readonly draining?: boolean; readonly storesDeadLetters?: boolean; readonly signal?: AbortSignal },
  ): Promise<Consumer>;
  /** Measures the backlog of a source once, without side effects. Resolves with `undefined` if it cannot know it. */
  measureBacklog(config: unknown, signal: AbortSignal): Promise<SourceBacklog | undefined>;
  /**
   * Like `openPublisher`, for the output of a plan or a part of it.
   * @param replaysAt For the source's own messages: the path at which they enter, which is `output` or that of a `dlq`. The
   * output then gets the source's columns, as it does in the route.
   * @param replay `adapt` replaces the definition or options with which `output` and each of its branches open. Pass the
   * `describeInput` of a running route's `reentry`, because its source may not allow a second reader.
   */
  openPlanned(
    plan: RoutePlan,
    output: ResolvedEndpoint,
    replaysAt?: string,
    replay?: {
      readonly adapt?: (endpoint: ResolvedEndpoint) => ResolvedEndpoint;
      readonly describeInput?: TableContext["describeInput"] | undefined;
    },
  ): Promise<Publisher>;
  /**
   * Opens the steps of a plan that a dead letter has not passed, in front of `sink`. Closing the result leaves `sink` open.
   * @param steps The `middlewares` in the order in which a message passes them, and whether the plan's handler follows.
   * `target` is the endpoint to which `sink` writes.
   */
  openSteps(
    plan: RoutePlan,
    steps: {
      readonly middlewares: readonly ResolvedMiddleware[];
      readonly callsHandler: boolean;
      readonly target: ResolvedEndpoint;
    },
    sink: Pick<Publisher, "send">,
  ): Promise<Publisher>;
  openStore(url: string, options?: StoreOptions): Promise<StateStore>;
  /** Accesses the values that components share through `OpenContext.local`. */
  local<T>(key: string, create: () => T): T;
  /** Starts all idle routes concurrently. Returns one result per route and never rejects. */
  start(): Promise<readonly StartResult[]>;
  /** Stops all routes concurrently. Messages that are left in a memory topic then become dead letters of the route that read it. */
  stop(options?: StopOptions): Promise<readonly RouteResult[]>;
  status(): readonly RouteStatus[];
}

export interface StartResult {
  readonly route: string;
  readonly state: "running" | "standby" | "connecting" | "failed";
  readonly error?: unknown;
}

const DRAIN_IDLE_MS = 1000;

function referencesTo(endpoints: ReadonlyMap<string, unknown>): References {
  return { get: (name) => endpoints.get(name), names: () => [...endpoints.keys()] };
}

/**
 * Creates a bridge.
 * @example
 * const bridge = createBridge({ registry: createRegistry([standard, file]) });
 * const route = bridge.route("copy", { input: { file: { path: "in" } }, output: { file: { path: "out" } } });
 * await route.start();
 */
export function createBridge(options: BridgeOptions): Bridge {
  const endpoints = new Map(Object.entries(options.endpoints ?? {}));
  const references = referencesTo(endpoints);
  const { clock = systemClock } = options;
  const redact = (text: string): string => maskSecrets(options.redact?.(text) ?? text);
  const locals = new Map<string, unknown>();
  const scope: BridgeScope = {
    registry: options.registry,
    references,
    log: adaptLogger(options.log ?? stderrLogger, redact),
    clock,
    baseDir: options.baseDir ?? process.cwd(),
    shared: new SharedResources(clock),
    startQueue: new StartQueue(clock),
    atStop: new Set(),
    reuseBuffers: options.reuseBuffers ?? process.env["MQB_BUFFER_REUSE"] !== "off",
    drainIdleMs: options.drainIdleMs ?? DRAIN_IDLE_MS,
    graceMs: options.graceMs,
    drainWaitsUntil: options.drainWaitsUntil,
    readOnly: options.readOnly,
    assertWritable: options.assertWritable,
    redact,
    loadHandler: options.loadHandler,
    local: <T>(key: string, create: () => T): T => getOrCreate(locals, key, create) as T,
  };
  const routes = new Map<string, Route>();
  const scopeOf = (route: string): BridgeScope => ({ ...scope, log: routeLogger(scope.log, route) });
  const logWarnings = (log: Logger, problems: readonly Problem[]): void => {
    for (const { level, message, hint, code } of problems)
      if (level === "warning") log.warn(`${message}${hint === undefined ? "" : `; ${hint}`}`, { code });
  };
  const resolveDirect = (config: unknown, side: Side, own: OpenScope): ResolvedEndpoint => {
    const isUri = typeof config === "string" && config !== "null";
    const expanded = isUri ? scope.registry.service("uris")?.endpoint(config, side, scope.registry) : undefined;
    const resolved = resolveToOpen(expanded ?? config, side, [side], own);
    logWarnings(scope.log, endpointWarnings(resolved));
    return resolved;
  };

  return {
    options,
    check: (name, config) => checkEitherForm(name, config, scope),
    route(name, config, run = {}) {
      checkRunOptions(name, run);
      const before = routes.get(name);
      if (before && !before.hasEnded) throw coreErrors.ROUTE_EXISTS({ route: name });
      const named = run.endpoints && new Map([...endpoints, ...Object.entries(run.endpoints)]);
      const own = { ...scopeOf(name), references: named ? referencesTo(named) : references };
      const { plan, problems, notices = [], writtenPath } = checkEitherForm(name, config, own);
      logWarnings(own.log, problems);
      const errors = problems.filter((problem) => problem.level === "error");
      if (!plan) throw coreErrors.INVALID_ROUTE({ route: name, problems: errors });
      const module = plan.handler?.module;
      if (module && !scope.loadHandler) throw coreErrors.CANNOT_LOAD_HANDLER({ file: module.file });
      for (const notice of notices) own.log.info(notice);
      const hasLetterFile = plan.delivery.hasLetterFile && run.letterFile !== false && !scope.readOnly;
      const planned = { ...plan, delivery: { ...plan.delivery, hasLetterFile } };
      const route = createRoute(planned, run, { ...own, syntax: run.syntax ?? { form: "library", writtenPath } });
      routes.set(name, route);
      return route;
    },
    get(name) {
      const route = routes.get(name);
      if (!route) throw coreErrors.NO_ROUTE({ route: name, known: [...routes.keys()] });
      return route;
    },
    get routes() {
      return [...routes.values()];
    },
    endpoint(name, config, { replace = false } = {}) {
      if (endpoints.has(name) && !replace)
        throw coreErrors.DUPLICATE_NAME({ what: "endpoint name", name, first: "an earlier call", second: "this one" });
      endpoints.set(name, config);
    },
    async openPublisher(config, { storesDeadLetters, signal, beforeSend } = {}) {
      let replies = false;
      const publisher = await openDirectPublisher(scope, (own) => {
        const resolved = resolveDirect(config, "output", own);
        replies = resolved.output?.replies === true;
        const given = { storesDeadLetters, signal: signal ?? own.signal, beforeSend: beforeSend ?? own.beforeSend };
        return openPublisher(resolved, { ...own, ...given });
      });
      return { ...publisher, replies };
    },
    openPlanned: (plan, output, replaysAt, { adapt, describeInput: ofRoute } = {}) =>
      openDirectPublisher(scopeOf(plan.name), (direct) => {
        const own: OpenScope = { ...direct, route: plan.name, adapt, progressAt: (path) => progressAt(plan, path) };
        if (replaysAt === undefined) return openPublisher(output, own);

        const describeInput = ofRoute ?? describeWithoutSource(plan, outputStepsBefore(plan, replaysAt), own);
        return openPublisher(output, { ...own, tables: { ...own.tables, describeInput } });
      }),
    async openSteps(plan, { middlewares, callsHandler, target }, sink) {
      const handler = callsHandler ? await openHandler(plan, scopeOf(plan.name)) : undefined;
      const send = handler ? throughHandler(sink, handler, plan) : sink.send.bind(sink);
      const ofRoute = { route: plan.name, routeInput: plan.input.input, routeOutput: plan.output.output };

      return await openDirectPublisher(scopeOf(plan.name), (own) =>
        openSteps(middlewares, { send, close: async () => {} }, target, { ...own, ...ofRoute }),
      );
    },
    async openConsumer(config, { draining = false, storesDeadLetters, signal } = {}) {
      const opening = (direct: OpenScope) => {
        const own = { ...direct, drain: draining ? {} : undefined, storesDeadLetters, signal: signal ?? direct.signal };
        return openConsumer(resolveDirect(config, "input", own), own);
      };
      const { end, close } = await openDirect(scope, opening);
      return {
        async receive(max, signal) {
          const delivery = await end.receive(max, signal);
          const { batch } = delivery;
          return {
            batch,
            ...(delivery.unsafeRecycle && { unsafeRecycle: () => delivery.unsafeRecycle!() }),
            commit: async (dispositions) => delivery.commit(toDispositions(dispositions, batch.length)),
          };
        },
        ...(end.describe && { describe: (table?: string) => end.describe!(table) }),
        close,
        ...(end.status && { status: () => end.status!() }),
      };
    },
    async measureBacklog(config, signal) {
      const own = standaloneScope({ bridge: scope, route: "direct", signal, sessions: new Map() });
      const input = resolveToOpen(config, "input", ["input"], own);
      let probe: BacklogProbe | undefined;
      try {
        probe = await openBacklog({ name: own.route, input }, scope, own.sessions, signal);
        return await probe?.measure(signal);
      } finally {
        await probe?.close();
        await disposeSessions(own);
      }
    },
    openStore: (url, storeOptions) => openStore(url, scope, storeOptions),
    local: scope.local,
    start: () => Promise.all([...routes.values()].filter((route) => route.state === "idle").map(startOne)),
    async stop(stop) {
      const results = await Promise.all([...routes.values()].map((route) => route.stop(stop)));
      for (const finish of scope.atStop) await finish();
      return results;
    },
    status: () => [...routes.values()].map((route) => route.status()),
  };
}

function createRoute(plan: RoutePlan, options: RouteRunOptions, bridge: BridgeScope): Route {
  const { schedule } = plan;
  if (!schedule) return new RouteRun(plan, options, bridge);

  return schedule.scheduler.createRoute({
    plan,
    schedule,
    runOnce: options.runOnce ?? false,
    log: bridge.log,
    clock: bridge.clock,
    redact: bridge.redact,
    // The store of a schedule opens only at the start and before a run, so it always counts as opening.
    openStore: (url, storeOptions) => openStore(url, bridge, storeOptions, () => true),
    createRun: () => new RouteRun(plan, { ...options, unreachable: "fail" }, bridge),
  });
}

function startOne(route: Route): Promise<StartResult> {
  const failed = (error: unknown): StartResult => ({ route: route.name, state: "failed", error });
  return route.start().then((state) => ({ route: route.name, state }), failed);
}

async function openDirectPublisher(
  bridge: BridgeScope,
  opening: (scope: OpenScope) => Promise<Publisher>,
): Promise<Publisher> {
  const beforeSend: OpenScope["beforeSend"] = new Map();
  const { end, close } = await openDirect(bridge, (scope) => opening({ ...scope, beforeSend }));
  return {
    async send(batch, signal) {
      let prepared = batch;
      for (const prepare of beforeSend.values()) prepared = prepare(prepared);

      const outcomes = await end.send(prepared, signal);
      assertOutcomes(outcomes, batch.length);
      return outcomes;
    },
    close,
    unsafeCombinesSends: end.unsafeCombinesSends,
    ...(end.flush && { flush: () => end.flush!() }),
    ...(end.status && { status: () => end.status!() }),
  };
}

/** Opens an endpoint outside a route. Its session is disposed when it closes. */
async function openDirect<E extends Closable>(bridge: BridgeScope, opening: (scope: OpenScope) => Promise<E>) {
  const scope = standaloneScope({ bridge, route: "direct", signal: new AbortScope().signal, sessions: new Map() });
  try {
    const end = await opening(scope);
    // oxlint-disable-next-line typescript/no-misused-promises -- `finally` waits for what its callback returns
    return { end, close: () => end.close().finally(() => disposeSessions(scope)) };
  } catch (error) {
    await disposeSessions(scope);
    throw error;
  }
}

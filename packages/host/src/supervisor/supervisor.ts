import { existsSync } from "node:fs";
import { type AppSettings, parseFilter, renderProblem } from "@mqb/config";
import type { Bridge, Route, RoutePlan } from "@mqb/core";
import { describeError, type Logger, within } from "@mqb/core/plugin";
import { renewCertificates } from "@mqb/net/unstable";
import type { Measurements } from "@mqb/prometheus/unstable";
import { Mutex, Notifier, withTimeout } from "@mqb/sdk";
import { METRICS, MetricsRegistry } from "@mqb/sdk/unstable";
import { fingerprint } from "../configuration/fingerprint.ts";
import {
  errorsOf,
  invalidConfiguration,
  type LoadedConfiguration,
  loadRunnable,
  protectConfiguration,
} from "../configuration/load.ts";
import { hasListener } from "../configuration/plan.ts";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { announceRoutes } from "../instances/announce.ts";
import { probe, startMetricsServer } from "../metrics/server.ts";
import { PendingCounts } from "../operations/dlq/pending.ts";
import { versionOf, type WatchedFile, watchFiles } from "./file-watcher.ts";
import { allDrain, type Changes, RouteSet, type SupervisedRoute } from "./route-set.ts";
import { CLOSE_MS, DEFAULT_SHUTDOWN_MS } from "./shutdown.ts";
import { MAX_TAPS_PER_ROUTE, Tap, type TapFilter } from "./tap.ts";

const LAG_WAIT_MS = 500;

export interface RunOptions {
  /** Stops all routes gracefully when it aborts. */
  readonly signal: AbortSignal;
  /** Ends each route when its source is empty. A scheduled route runs once, without waiting for its time. */
  readonly drain?: boolean | undefined;
  /** Reloads the configuration when its file, or a file that it names, changes. */
  readonly watch?: boolean | undefined;
  /** Starts without routes instead of reading the configuration. */
  readonly empty?: boolean | undefined;
  /** Runs until `signal` aborts, even if all routes have ended or none could start. */
  readonly keepAlive?: boolean | undefined;
  /** Where to serve `/metrics` and `/health`, or `false` for nowhere. Default: `metrics_addr`, or 127.0.0.1:9090. */
  readonly metrics?: string | false | undefined;
  /** Returns the address at which the caller serves the metrics itself, so that it is not bound twice. */
  readonly servedAt?: (settings: AppSettings) => string | undefined;
  /** Called before the routes start. From then on, the other methods of the supervisor can be used. */
  readonly onLoaded?: (settings: AppSettings, log: Logger) => void | Promise<void>;
}

interface Session {
  readonly routes: RouteSet;
  readonly drain: boolean | undefined;
  /** The configuration file, if it existed at startup. */
  readonly file: string | undefined;
  loaded: LoadedConfiguration;
  /** Each initial route has connected, failed or used up its startup timeout. */
  hasStarted: boolean;
  /** The names of the initial routes that have never been ready. */
  readonly awaited: Set<string>;
}

/**
 * Runs the routes of the host's configuration and changes them at runtime.
 *
 * It is idle, or running from the moment `run` has loaded the configuration (`session` is set). Changes are applied one
 * at a time, and `run` does not end on its own while one is pending, so a reload may replace every route.
 */
export class Supervisor {
  readonly deadLetters: PendingCounts;
  private readonly context: HostContext;
  /** By route and filter, least recently used first. */
  private readonly taps = new Map<string, Map<string, Tap>>();
  private session: Session | undefined;
  private readonly changes = new Mutex();
  private pending = 0;
  private unnamedRoutes = 0;
  /** Notified when a route ends or a change has been applied. */
  private readonly changed: Notifier;

  constructor(context: HostContext) {
    this.context = context;
    this.changed = new Notifier(context.clock);
    this.deadLetters = new PendingCounts(context);
  }

  /**
   * Runs until all routes have ended or `signal` aborts.
   * @throws If the configuration is invalid, no route starts, or a route fails or drops messages.
   */
  async run(options: RunOptions): Promise<void> {
    const { context } = this;
    // The configuration is not run, but tools read it later, so its files must be protected from the start.
    if (options.empty) await protectConfiguration(context);
    const loaded = await loadRunnable(context, {
      drain: options.drain,
      document: options.empty ? "routes: {}" : undefined,
    });
    const { settings, problems } = loaded.configuration;
    const log = context.createLogger({ filter: parseFilter(settings.logLevel)!, format: settings.logger });
    // The warnings about a route are logged when it starts.
    for (const problem of problems) if (problem.level === "warning") log.warn(renderProblem(problem));
    const routes = new RouteSet(loaded, context, log, { drain: options.drain, onEnd: () => this.changed.notify() });
    const file = loaded.file !== undefined && existsSync(loaded.file) ? loaded.file : undefined;
    const awaited = new Set(loaded.routes.map(({ name }) => name));
    const session: Session = { routes, loaded, file, drain: options.drain, hasStarted: false, awaited };
    this.session = session;

    const cleanups: (() => unknown)[] = [];
    try {
      const address = options.metrics ?? settings.services["metrics_addr"];
      if (address !== false && (address === undefined || address !== options.servedAt?.(settings)))
        cleanups.push(await startMetricsServer(address, this, log, allDrain(loaded.routes, options.drain)));
      const announcement = announceRoutes(loaded.file ?? context.cwd, () => this.activeRoutes(), context, log);
      cleanups.push(() => announcement?.close());
      if (options.watch) {
        const main: WatchedFile[] = loaded.file === undefined ? [] : [[loaded.file, versionOf(loaded.file)]];
        const watched = () => [...main, ...routes.list().flatMap(({ files }) => files?.watched ?? [])];
        cleanups.push(watchFiles(watched, context.clock, () => this.requestReload()));
      }
      await this.supervise(routes, options, async () => {
        await options.onLoaded?.(settings, log);
        await this.startRoutes(routes, loaded, options);
        session.hasStarted = true;
        announcement?.renew();
      });
    } finally {
      this.session = undefined;
      for (const taps of this.taps.values()) for (const tap of taps.values()) tap.close();
      await this.deadLetters.stop();
      for (const cleanup of cleanups) await cleanup();
    }
  }

  /** The bridge of the routes, while `run` is active. */
  get bridge(): Bridge | undefined {
    return this.session?.routes.bridge;
  }

  /** All routes, including those that have ended or could not start. */
  list(): readonly SupervisedRoute[] {
    return this.session?.routes.list() ?? [];
  }

  /** @throws A `config` error if there is no such route. */
  get(name: string): SupervisedRoute {
    return this.current.routes.get(name);
  }

  /** Starts a route that has ended. Its counters restart, and its source resumes as after a restart of the process. */
  start(name: string): Promise<void> {
    return this.serialize(async ({ routes }) => {
      const { route, configured, registry } = routes.get(name);
      if (route && !route.hasEnded) return;
      await routes.start(configured, registry);
      routes.get(name).held = routes.get(name).route?.hasEnded === true;
    });
  }

  /** Finishes the batches in flight and closes the route's endpoints. */
  stop(name: string): Promise<void> {
    return this.serialize(async ({ routes }) => {
      routes.get(name).held = true;
      await routes.stop(name);
    });
  }

  /**
   * Starts a submitted route, and retains its last `captureLast` messages.
   * @throws A `config` error if the name is in use, or the route is invalid or cannot start. It is then not added.
   */
  add(requestedName: string | undefined, config: object, captureLast: number): Promise<RoutePlan> {
    return this.serialize(async ({ routes }) => {
      const name = requestedName ?? `mcp-route-${++this.unnamedRoutes}`;
      const exists = (): boolean => routes.list().some(({ configured }) => configured.name === name);
      if (exists()) throw hostErrors.INVALID_INPUT({ message: `the route "${name}" already exists` });
      const loaded = await loadRunnable(this.context, { document: JSON.stringify({ routes: { [name]: config } }) });
      checkApplicable(loaded, loaded);
      const [route] = loaded.routes;
      if (!route?.plan) throw hostErrors.INVALID_INPUT({ message: `the route "${name}" is not enabled` });
      const error = await routes.start({ ...route, captureLast }, loaded.registry);
      if (error === undefined) return route.plan;
      if (exists()) await routes.remove(name);
      throw hostErrors.NONE_STARTED({ count: 1, reasons: [`route ${name}: ${error}`] });
    });
  }

  /** Stops a route and removes it from the list. */
  remove(name: string): Promise<SupervisedRoute> {
    return this.serialize(async ({ routes }) => {
      const entry = routes.get(name);
      await routes.remove(name);
      return entry;
    });
  }

  /** Opens an output for the duration of a callback. */
  readonly withPublisher: RouteSet["withPublisher"] = (...args) => this.current.routes.withPublisher(...args);

  /** Stops or continues reading. The endpoints stay open. */
  setPaused(name: string, paused: boolean): void {
    const { route } = this.get(name);
    if (!route || route.hasEnded) throw hostErrors.NOT_RUNNING({ what: `route ${name}` });
    if (paused) route.pause();
    else route.resume();
  }

  /** Starts or continues sampling a route's messages. The tap's cursor survives a restart of the route. */
  tap(name: string, text = "", confirm: TapFilter["confirm"] = () => true): Tap {
    const { route } = this.get(name);
    const taps = this.taps.get(name) ?? new Map<string, Tap>();
    const tap = taps.get(text) ?? new Tap(this.context.clock, text === "" ? undefined : { text, confirm });
    taps.delete(text);
    this.taps.set(name, taps.set(text, tap));
    for (const [oldest, evicted] of [...taps].slice(0, -MAX_TAPS_PER_ROUTE)) {
      evicted.close();
      taps.delete(oldest);
    }
    tap.attach(route);
    return tap;
  }

  /**
   * Applies the routes of a submitted configuration, without storing it. With `prune`, all other routes are removed.
   * @throws A `config` error if it is invalid, in which case nothing changes.
   */
  apply(document: string, prune: boolean): Promise<Changes> {
    return this.serialize(async (session) => {
      const next = await loadRunnable(this.context, { document, drain: session.drain });
      checkApplicable(next, Object.keys(next.endpoints).length > 0 ? session.loaded : next);
      return await session.routes.apply(next, prune);
    });
  }

  /**
   * Reads the host's configuration again and restarts the routes that differ.
   * @throws A `config` error if it is invalid, in which case nothing changes.
   */
  reload(): Promise<Changes> {
    return this.serialize(async (session) => {
      const { routes, file, drain, loaded } = session;
      // An editor may have removed the file and not yet written its replacement.
      if (file !== undefined && !existsSync(file))
        throw hostErrors.RELOAD_REJECTED({ reason: `${file} no longer exists`, hint: "restore the file" });
      await renewCertificates(routes.bridge);
      const next = await loadRunnable(this.context, { drain });
      if (next.configuration.routes.length === 0 && routes.list().length > 0) {
        const hint = "to stop a route and keep the process running, set enabled: false";
        throw hostErrors.RELOAD_REJECTED({ reason: "the new configuration has no routes", hint });
      }
      checkApplicable(next, loaded);
      const ignored = changedSettings(loaded.configuration.settings, next.configuration.settings);
      if (ignored.length > 0) routes.log.warn(`changes to ${ignored.join(", ")} take effect after a restart`);
      session.loaded = next;
      const changes = await routes.apply(next, true);
      const counts = (["added", "changed", "removed", "unchanged"] as const).map((key) => [key, changes[key].length]);
      routes.log.info("configuration reloaded", Object.fromEntries(counts));
      return changes;
    });
  }

  /** Reloads in the background and logs a failure. Does nothing unless the supervisor is running. */
  requestReload(): void {
    const log = this.session?.routes.log;
    if (!log) return;
    this.reload().catch((error: unknown) => {
      log.error(`the configuration was not reloaded, all routes continue unchanged: ${describeError(error)}`);
    });
  }

  /** Updates the backlog of the routes. It does not wait for a slow source, whose result the next caller gets. */
  async measureLag(name?: string): Promise<void> {
    const routes = this.activeRoutes().filter((route) => name === undefined || route.name === name);
    await within(this.context.clock, LAG_WAIT_MS, Promise.all(routes.map((route) => route.measureLag())));
  }

  /** The current counters. */
  measure(): Measurements {
    const { installation, clock } = this.context;
    const registry = this.current.routes.bridge.local(METRICS, () => new MetricsRegistry());
    return {
      version: installation.version,
      routes: this.activeRoutes().map((route) => route.status()),
      sides: registry.list(),
      retries: (route) => registry.retries(route),
      deadLetters: new Map(this.list().map((entry) => [entry.configured.name, this.deadLetters.get(entry)])),
      now: clock.monotonic(),
      unixNow: clock.now(),
    };
  }

  /** Returns the metrics of the routes and of the process in the Prometheus text format. */
  async metrics(): Promise<{ readonly contentType: string; readonly text: string }> {
    const [{ exposition, withProcessMetrics }] = await Promise.all([
      import("../metrics/exposition.ts"),
      this.measureLag(),
    ]);
    const registry = withProcessMetrics(exposition(this.measure()));
    return { contentType: registry.contentType, text: await registry.metrics() };
  }

  /** Evaluates a health probe. */
  probe(path: Parameters<typeof probe>[0]): ReturnType<typeof probe> {
    const { routes, hasStarted } = this.current;
    const all = this.activeRoutes();
    const listeners = all.filter(({ plan }) => hasListener(plan)).map(({ name }) => name);
    const phase = hasStarted ? "running" : "starting";
    const statuses = all.map((route) => route.status());
    return probe(path, statuses, {
      phase: routes.stopping ? "stopping" : phase,
      listeners,
      awaited: this.awaitedRoutes(),
    });
  }

  /** The initial routes that have never been ready, except those that were removed or stopped since. */
  private awaitedRoutes(): string[] {
    this.noteReadyRoutes();
    const wanted = this.list().filter(({ route }) => route?.state !== "stopped");
    return wanted.map(({ configured }) => configured.name).filter((name) => this.current.awaited.has(name));
  }

  /** Call it before a change, because a reload during an outage replaces a route that has connected with one that has not. */
  private noteReadyRoutes(): void {
    for (const { configured, route } of this.list()) if (route?.wasReady) this.current.awaited.delete(configured.name);
  }

  private get current(): Session {
    if (!this.session) throw hostErrors.NOT_RUNNING({ what: "the supervisor" });
    return this.session;
  }

  private activeRoutes(): Route[] {
    return this.list().flatMap(({ route }) => route ?? []);
  }

  private serialize<T>(change: (session: Session) => Promise<T>): Promise<T> {
    this.pending += 1;
    return this.changes.run(async () => {
      try {
        this.noteReadyRoutes();
        return await change(this.current);
      } finally {
        this.pending -= 1;
        this.changed.notify();
      }
    });
  }

  private async startRoutes(routes: RouteSet, loaded: LoadedConfiguration, options: RunOptions): Promise<void> {
    if (options.signal.aborted || options.empty) return;
    if (loaded.routes.length === 0) {
      const next = options.drain ? "nothing to drain" : "waiting for a signal";
      routes.log.warn(`nothing to run: the configuration has no enabled route (mqb init writes one); ${next}`);
      return;
    }
    await routes.startAll(loaded).catch((error: unknown) => {
      if (!options.keepAlive) throw error;
      routes.log.error(describeError(error));
    });
  }

  private async supervise(routes: RouteSet, options: RunOptions, start: () => Promise<void>): Promise<void> {
    const { signal, drain, keepAlive } = options;
    const isDone = (): boolean => routes.allEnded || (drain === true && routes.list().length === 0);
    let failure: { readonly error: unknown } | undefined;
    const fail = (error: unknown): void => {
      failure = { error };
    };
    const started = this.serialize(() => start().catch(fail)).catch(fail);
    // `onLoaded` still runs if the signal aborted earlier, and must finish before the shutdown.
    if (signal.aborted) await started;
    await this.changed.until(() => failure !== undefined || (!keepAlive && this.pending === 0 && isDone()), signal);
    if (failure) {
      await routes.stopAll(0);
      throw failure.error;
    }
    const isSignaled = signal.aborted;
    await (isSignaled ? this.shutDown(routes) : routes.stopAll());
    const reasons = [...new Set([...(isSignaled ? [] : routes.failures()), ...routes.losses])];
    if (reasons.length > 0) throw hostErrors.ROUTES_FAILED({ reasons });
    if (routes.abandoned.length > 0) throw hostErrors.ABANDONED({ reasons: routes.abandoned });
  }

  private shutDown(routes: RouteSet): Promise<void> {
    routes.log.info("stopping all routes");
    const ms = (this.context.bridgeOptions.graceMs ?? DEFAULT_SHUTDOWN_MS) + CLOSE_MS;
    const onTimeout = (): Error => hostErrors.STOP_TIMEOUT({ seconds: ms / 1000 });
    return withTimeout(this.context.clock, ms, routes.stopAll(), onTimeout);
  }
}

function checkApplicable(next: LoadedConfiguration, current: LoadedConfiguration): void {
  const errors = errorsOf(next);
  if (errors.length > 0) throw invalidConfiguration(next.name, errors);
  if (fingerprint(next.writtenEndpoints) !== fingerprint(current.writtenEndpoints))
    throw hostErrors.RELOAD_REJECTED({ reason: "the named endpoints have changed", hint: "restart mqb to apply them" });
}

/** The process-wide settings that differ. A reload does not apply them. */
function changedSettings(before: AppSettings, after: AppSettings): string[] {
  const flatten = ({ logLevel, logger, plugins, services }: AppSettings): Record<string, unknown> => ({
    log_level: logLevel,
    logger,
    plugins,
    ...services,
  });
  const [a, b] = [flatten(before), flatten(after)];
  return Object.keys({ ...a, ...b }).filter((key) => fingerprint(a[key]) !== fingerprint(b[key]));
}

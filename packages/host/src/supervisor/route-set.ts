import { type ConfiguredRoute, renderProblem, withShownPaths } from "@mqb/config";
import {
  type Bridge,
  coreErrors,
  createBridge,
  isMap,
  type Registry,
  type Route,
  type RoutePlan,
  type RouteResult,
  type StopOptions,
  suggest,
} from "@mqb/core";
import { codeOf, describeError, type Logger, type Publisher, routeLogger, Session } from "@mqb/core/plugin";
import { announceShutdown } from "@mqb/net/unstable";
import { fingerprint } from "../configuration/fingerprint.ts";
import { errorsOf, type LoadedConfiguration, type LoadedRoute } from "../configuration/load.ts";
import type { HostContext } from "../context.ts";
import { hintOf, hostErrors } from "../errors.ts";
import { withInstallCommands } from "../plugins/install-command.ts";
import { assertCreatable } from "./creatable.ts";
import { RouteFiles } from "./route-files.ts";
import { boundedMetadata, MAX_PAYLOAD_BYTES, REDACTION_MARGIN, type Sample } from "./tap.ts";
import { withWrittenPaths } from "./written-paths.ts";

const SAVED_HINT = "for a drain to succeed despite such messages, set dead_letter or on_error: drop";
const FAILED_HINT = "it stays failed; remove the cause, then start the route in the console or restart mqb";

interface RouteSetOptions {
  /** Scheduled routes run once, at once. */
  readonly drain: boolean | undefined;
  readonly onEnd: () => void;
}

interface RouteSpec extends LoadedRoute {
  /** The number of received messages to retain. */
  readonly captureLast?: number;
}

export interface SupervisedRoute {
  /** What the next run uses. It can have newer secrets than the latest run. */
  configured: RouteSpec;
  readonly registry: Registry;
  /** The latest run. Absent if the route's configuration has errors. */
  readonly route?: Route;
  /** Resolves after the end of the run was logged. */
  readonly ended?: Promise<void>;
  readonly capture?: Capture;
  readonly files?: RouteFiles;
  /** Holds the position of an input that stores none. Absent for a drain, which always reads its whole input. */
  readonly inputSession?: Session | undefined;
  /** How and when (Unix milliseconds) the run ended. */
  end?: { readonly outcome: RouteResult["outcome"]; readonly at: number };
  /** Why the route could not start, failed or dropped messages. */
  failure?: string;
  /** An operator stopped the route and may start it again, so the process keeps running. */
  held?: boolean;
}

/** The route names that applying a configuration affected. */
export interface Changes {
  readonly added: string[];
  readonly changed: string[];
  readonly removed: string[];
  readonly unchanged: string[];
  /** Added or changed routes that could not start. A changed route then keeps its previous configuration. */
  readonly failed: { readonly name: string; readonly error: string }[];
}

/** The routes of one bridge. Callers must not overlap the asynchronous methods, except for `stopAll`. */
export class RouteSet {
  readonly bridge: Bridge;
  readonly log: Logger;
  private readonly context: HostContext;
  /** The drops of ended routes under `on_error: fail`, including routes that were restarted or removed since. */
  readonly losses: string[] = [];
  /** The routes that abandoned messages when the process stopped. */
  readonly abandoned: string[] = [];
  private readonly entries = new Map<string, SupervisedRoute>();
  private readonly options: RouteSetOptions;
  private readonly endpoints: LoadedConfiguration["writtenEndpoints"];
  /** The registry of the route that is being created, or of the last one. */
  private registry: Registry;
  /** The registries of the publishers that are open outside a route. */
  private readonly borrowed = new Set<Registry>();
  private isStopping = false;

  constructor(initial: LoadedConfiguration, context: HostContext, log: Logger, options: RouteSetOptions) {
    this.options = options;
    this.context = context;
    this.log = withWrittenPaths(log, (name) => this.entries.get(name)?.configured);
    this.endpoints = initial.writtenEndpoints;
    this.registry = initial.registry;
    const registry = layeredRegistry(() => [
      this.registry,
      ...this.list().map((entry) => entry.registry),
      ...this.borrowed,
    ]);
    const assertWritable = (path: string, isOpening?: boolean): void => {
      context.protectedPaths.assertWritable(path);
      // Later, a folder that cannot be written is an outage, which the route waits out.
      if (isOpening) assertCreatable(path);
    };
    this.bridge = createBridge({
      ...context.bridgeOptions,
      assertWritable,
      registry,
      endpoints: initial.endpoints,
      log: this.log,
    });
  }

  get stopping(): boolean {
    return this.isStopping;
  }

  list(): SupervisedRoute[] {
    return [...this.entries.values()];
  }

  /** @throws A `config` error if there is no such route. */
  get(name: string): SupervisedRoute {
    const entry = this.entries.get(name);
    if (entry) return entry;
    throw hostErrors.NO_ROUTE({ route: name, source: "this process", hint: suggest(name, [...this.entries.keys()]) });
  }

  /** Whether there were routes to run and all of them ended by themselves. */
  get allEnded(): boolean {
    const started = this.list().filter((entry) => entry.route);
    return started.length > 0 && started.every(({ route, held }) => route!.hasEnded && !held);
  }

  failures(): string[] {
    return this.list().flatMap(({ configured, failure }) =>
      failure ? [`route ${configured.name}: ${withShownPaths(failure, configured.expansion)}`] : [],
    );
  }

  /**
   * Starts the initial routes. A route that cannot connect keeps trying, unless it is a drain.
   * @throws A `config` error if all of them fail.
   */
  async startAll({ routes, registry }: LoadedConfiguration): Promise<void> {
    // A short route can end before its start is logged, so the log line for its end waits.
    let reported = (): void => {};
    const startsReported = new Promise<void>((resolve) => void (reported = resolve));
    try {
      const entries = routes.map((route) => this.create(route, registry, startsReported));
      const starts = await this.bridge.start();
      if (this.stopping) return;
      const running = starts.filter(({ state }) => state === "running" || state === "standby").length;
      if (starts.every(({ state }) => state === "failed")) {
        for (const { route, error } of starts) {
          const reason = error === undefined ? this.bridge.get(route).status().error : describeError(error);
          const hint = hintOf(error);
          this.get(route).failure = `${reason ?? "not connected"}${hint === undefined ? "" : `\n  hint: ${hint}`}`;
        }
        throw hostErrors.NONE_STARTED({ count: routes.length, reasons: this.failures() });
      }
      for (const { configured, failure = "" } of entries.filter(({ route }) => !route)) {
        const reason = withInstallCommands(failure, this.context.environment, this.context.cwd);
        this.logOf(configured.name).error(`could not be started: ${reason}`);
      }
      for (const { route, state, error } of starts)
        if (state === "failed") {
          const hint = hintOf(error);
          this.logOf(route).error(`could not be started: ${describeError(error)}`, hint ? { hint } : {});
        }
      const connecting = starts.filter(({ state }) => state === "connecting").map(({ route }) => route);
      const summary = `Started ${running} of ${routes.length} enabled routes`;
      if (running === routes.length) this.log[allDrain(routes, this.options.drain) ? "debug" : "info"](summary);
      else this.log.warn(summary, connecting.length > 0 ? { connecting: connecting.join(",") } : {});
    } finally {
      reported();
    }
  }

  /**
   * Restarts the routes whose configuration or files differ and starts new ones. With `prune`, removes all others. Listeners
   * stay open meanwhile, and their requests wait.
   */
  async apply({ routes, registry, endpoints }: LoadedConfiguration, prune: boolean): Promise<Changes> {
    // For outputs that are opened outside a route. They can differ only in the secrets that they read from files.
    for (const [name, config] of Object.entries(endpoints)) this.bridge.endpoint(name, config, { replace: true });
    const previous = new Map(this.entries);
    const names = (selected: readonly ConfiguredRoute[]): string[] => selected.map(({ name }) => name);
    const added = routes.filter(({ name }) => !previous.get(name)?.route);
    const existing = routes.filter((route) => !added.includes(route));
    const differs = await Promise.all(existing.map((route) => this.differs(route, previous.get(route.name)!)));
    const changed = existing.filter((_, index) => differs[index]);
    const removed = prune ? [...previous.keys()].filter((name) => !names(routes).includes(name)) : [];
    const failed: Changes["failed"] = [];
    const replace = async (route: LoadedRoute): Promise<void> => {
      const before = previous.get(route.name);
      const error = await this.start(route, registry, before);
      if (error === undefined) return;
      failed.push({ name: route.name, error });
      if (!before?.route || this.stopping) return;
      this.logOf(route.name).warn("continuing with the previous configuration");
      await this.start(before.configured, before.registry, before);
    };
    let started = (): void => {};
    const successor = new Promise<void>((resolve) => void (started = resolve));
    try {
      // Stop first, so that files and locks are free for the routes that start.
      await Promise.all([
        ...removed.map((name) => this.remove(name, { successor })),
        ...changed.map(({ name, plan }) => this.stop(name, { successor, nextInput: plan?.input })),
      ]);
      await Promise.all([...changed, ...added].map(replace));
    } finally {
      started();
    }
    const unchanged = names(existing.filter((route) => !changed.includes(route)));
    return { added: names(added), changed: names(changed), removed, unchanged, failed };
  }

  /**
   * @param before The run that this one replaces. It passes on its paused state and, if the input is the same, its position.
   * @returns Why the route could not start, if so.
   */
  async start(configured: RouteSpec, registry: Registry, before?: SupervisedRoute): Promise<string | undefined> {
    if (this.stopping) return "the process is stopping";
    const { name } = configured;
    let reported = (): void => {};
    try {
      const startReported = new Promise<void>((resolve) => void (reported = resolve));
      const isSameInput = before?.route && sourceOf(before.configured) === sourceOf(configured);
      const inherited = isSameInput ? before.inputSession : undefined;
      const { route, failure, inputSession } = this.create(configured, registry, startReported, inherited);
      if (!route) throw new Error(failure);
      if (before?.route?.paused) route.pause();
      const hasRead = before?.route && before.route.status().accounting.received > 0;
      if (hasRead && !route.plan.schedule && rereads(route.plan, inputSession))
        this.logOf(name).warn("messages may be delivered again, because the source has no checkpoint");
      if ((await route.start()) !== "connecting") this.logOf(name).info("started");
      else this.logOf(name).warn("not connected yet; retrying");
      return undefined;
    } catch (error) {
      this.logOf(name).error(`could not be started: ${describeError(error)}`);
      return withShownPaths(describeError(error), configured.expansion);
    } finally {
      reported();
    }
  }

  async stop(name: string, options?: StopOptions): Promise<void> {
    const { route, ended } = this.get(name);
    await route?.stop(options);
    await ended;
  }

  /** Opens the output of a plan for the duration of `use`. It shares clients and in-process topics with the routes. */
  async withPublisher<T>(plan: RoutePlan, registry: Registry, use: (output: Publisher) => Promise<T>): Promise<T> {
    this.borrowed.add(registry);
    try {
      const publisher = await this.bridge.openPlanned(plan, plan.output);
      try {
        return await use(publisher);
      } finally {
        await publisher.close();
      }
    } finally {
      this.borrowed.delete(registry);
    }
  }

  /** Stops all routes and prevents further starts. */
  async stopAll(graceMs?: number): Promise<void> {
    this.isStopping = true;
    announceShutdown(this.bridge);
    await this.bridge.stop(graceMs === undefined ? {} : { graceMs });
    await Promise.all(this.list().flatMap(({ ended }) => ended ?? []));
  }

  async remove(name: string, options?: StopOptions): Promise<void> {
    await this.stop(name, options);
    this.entries.delete(name);
    this.logOf(name).info("stopped, because the route is no longer in the configuration");
  }

  private logOf(route: string): Logger {
    return routeLogger(this.log, route);
  }

  private async differs(next: LoadedRoute, entry: SupervisedRoute): Promise<boolean> {
    const { configured, files, route, held } = entry;
    const { name } = next;
    // Values are compared, because a file can change between the load and the start of the route.
    const valuesOf = ({ config, endpoints }: LoadedRoute): string =>
      fingerprint([config, ...Array.from(files?.endpointNames ?? [], (endpoint) => endpoints[endpoint])]);
    const hasOtherValues = valuesOf(next) !== valuesOf(configured);
    if (hasOtherValues && fingerprint(next.written) !== fingerprint(configured.written)) return true;
    // A renewed secret must not start a route that an operator has stopped, or repeat a copy.
    const isDrain = route!.plan.options.exitOnEmpty && !route!.plan.schedule;
    if (held || isDrain || route!.state === "completed") {
      entry.configured = { ...configured, ...next };
      return false;
    }
    try {
      return (await files?.haveChanged(entry.registry)) === true || hasOtherValues;
    } catch (error) {
      this.logOf(name).warn(`continuing with the previous content of its files: ${describeError(error)}`);
      return false;
    }
  }

  private create(
    configured: RouteSpec,
    registry: Registry,
    startReported: Promise<void>,
    inherited?: Session,
  ): SupervisedRoute {
    const { name, config, plan, expansion } = configured;
    const errors = errorsOf(configured);
    let entry: SupervisedRoute;
    if (!plan || errors.length > 0) {
      entry = { configured, registry, failure: errors.map((problem) => renderProblem(problem)).join("; ") };
    } else {
      this.registry = registry;
      this.logNotices(configured);

      const files = new RouteFiles({ ...configured, config: configured.written }, this.endpoints, this.context.cwd);
      const inputSession = plan.options.exitOnEmpty ? undefined : (inherited ?? new Session());
      const route = this.bridge.route(name, config, {
        unreachable: "keep",
        interactive: true,
        runOnce: this.options.drain === true,
        inputSession,
        endpoints: configured.endpoints,
        syntax: expansion ? { form: "short", writtenPath: (path) => expansion.writtenPath(path) } : { form: "long" },
      });
      const ended = Promise.all([route.done, startReported]).then(([result]) => this.reportEnd(entry, result));
      const capture = configured.captureLast ? { capture: new Capture(route, configured.captureLast) } : {};
      entry = { configured, registry, route, ended, files, inputSession, ...capture };
    }
    this.entries.set(name, entry);
    return entry;
  }

  /** The bridge logs the warnings of core and the plugins, but sees neither the lints nor the expansion. */
  private logNotices({ name, problems, expansion }: ConfiguredRoute): void {
    const log = this.logOf(name);
    for (const problem of problems) {
      const { level, code } = problem;
      const isOwn = code.startsWith("MQB_LINT_") || expansion?.problems.some((other) => other.code === code);
      if (level === "warning" && isOwn) log.warn(renderProblem(problem), { code });
    }
    for (const notice of expansion?.notices ?? []) log.info(notice);
  }

  private reportEnd(entry: SupervisedRoute, { outcome, error, drops, accounting, abandoned }: RouteResult): void {
    entry.end = { outcome, at: this.context.clock.now() };
    const { received, delivered: accepted, replied, inFlight: _, ...others } = accounting;
    // A target that responds, such as an HTTP server, has received the message too.
    const delivered = accepted + replied;
    const counts = { received, delivered, ...Object.fromEntries(Object.entries(others).filter(([, n]) => n > 0)) };
    const undelivered = drops.filter((drop) => !drop.tolerated);
    const lost = undelivered
      .map(({ count, cause, saved }) => `${saved ? "dead-lettered" : "dropped"} ${count} messages: ${cause}`)
      .join("; ");
    if (outcome === "failed") entry.failure = describeError(error);
    else if (lost) entry.failure = lost;
    if (undelivered.some((drop) => !drop.saved) && entry.route?.plan.onError === "fail")
      this.losses.push(`route ${entry.configured.name}: ${lost}`);
    // A signal does not excuse a load that was not committed, or an output that was not flushed.
    const isUnflushed = this.stopping && codeOf(error) === coreErrors.FLUSH_FAILED.code;
    if (outcome === "failed" && (entry.route?.plan.load || isUnflushed))
      this.losses.push(`route ${entry.configured.name}: ${entry.failure}`);
    if (abandoned && this.stopping)
      this.abandoned.push(`route ${entry.configured.name}: abandoned ${abandoned} messages`);
    const log = this.logOf(entry.configured.name);
    // The route has already logged why it failed. If the process continues without it, add how to get it back.
    if (outcome === "failed" && !this.allEnded && !this.stopping) log.warn(outcome, { ...counts, hint: FAILED_HINT });
    else if (outcome === "failed" || !lost) log.info(outcome, counts);
    else
      log.error(`${outcome}: ${lost}`, {
        ...counts,
        ...(undelivered.some((drop) => drop.saved) && { hint: SAVED_HINT }),
      });
    this.options.onEnd();
  }
}

/**
 * Whether all routes end when their sources are empty, so that the process is a job and not a service.
 * @param runsOnce Scheduled routes run only once, as with `--drain`.
 */
export function allDrain(routes: readonly ConfiguredRoute[], runsOnce: boolean | undefined): boolean {
  const drains = ({ plan }: ConfiguredRoute) => plan?.options.exitOnEmpty && (runsOnce || !plan.schedule);
  return routes.length > 0 && routes.every(drains);
}

/** Identifies the input of a route, regardless of its middlewares. */
function sourceOf({ config }: ConfiguredRoute): string {
  const { input } = config as { readonly input: unknown };
  return fingerprint(isMap(input) ? { ...input, middlewares: undefined } : input);
}

/** Whether a new run of a route can read the messages of the previous one again. */
function rereads({ input }: RoutePlan, session: Session | undefined): boolean {
  return !input.input!.advances && input.input!.redelivery !== "none" && !session?.keepsPosition;
}

/** Looks names up in several registries, because each configuration imports only the plugins that it uses. */
function layeredRegistry(layers: () => readonly Registry[]): Registry {
  const find = <T>(lookup: (registry: Registry) => T | undefined): T | undefined => {
    for (const layer of layers()) {
      const found = lookup(layer);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  return {
    get plugins() {
      return layers()[0]!.plugins;
    },
    endpoint: (name) => find((registry) => registry.endpoint(name)),
    middleware: (name) => find((registry) => registry.middleware(name)),
    store: (scheme) => find((registry) => registry.store(scheme)),
    scheme: (name) => find((registry) => registry.scheme(name)),
    service: (name) => find((registry) => registry.service(name)),
    names: (what) => layers()[0]!.names(what),
    packageFor: (what, name) => layers()[0]!.packageFor(what, name),
  };
}

type CapturedMessage = Pick<Sample, "id" | "bytes" | "size" | "metadata">;

/** Retains the last messages that a route received. Unlike a tap, it starts with the route and skips none. */
class Capture {
  readonly messages: CapturedMessage[] = [];

  constructor(route: Pick<Route, "observe">, capacity: number) {
    route.observe((batch) => {
      for (let index = Math.max(0, batch.length - capacity); index < batch.length; index++) {
        const payload = batch.payload(index);
        this.messages.push({
          id: batch.id(index),
          bytes: Buffer.from(payload.subarray(0, MAX_PAYLOAD_BYTES + REDACTION_MARGIN)),
          size: payload.length,
          metadata: boundedMetadata(batch.metadata(index)),
        });
      }
      this.messages.splice(0, this.messages.length - capacity);
    });
  }
}

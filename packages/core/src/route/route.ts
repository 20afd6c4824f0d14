import { AsyncLocalStorage } from "node:async_hooks";
import { disposeSessions } from "../bridge/close.ts";
import type { Reentry } from "../bridge/reentry.ts";
import type { BridgeScope } from "../bridge/scope.ts";
import type { RoutePlan } from "../config/check-route.ts";
import { describeGuarantee } from "../config/guarantee.ts";
import { orAborted, sleep } from "../contract/abort.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import type { Session } from "../contract/session.ts";
import { coreErrors } from "../errors/errors.ts";
import { maskSecrets } from "../errors/mask-secrets.ts";
import { codeOf, describeError, findMqbError, outageOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import { Wakeup } from "../util/async.ts";
import { Connection, type ConnectionSettings, NO_LOAD } from "./connection.ts";
import { Attempts, RetryLog } from "./failure/attempts.ts";
import { connectionEndOf } from "./failure/interpret.ts";
import { type HandlerCaller, openHandler } from "./handler/caller.ts";
import { createBackoff, OpenTimeout } from "./reconnect.ts";
import type { Injection } from "./source/injector.ts";
import { FinishedWork } from "./state/finished-work.ts";
import type { ConnectionEnd } from "./state/phase.ts";
import { Accounting, Drops } from "./status/accounting.ts";
import { HealthMonitor } from "./status/health.ts";
import { BacklogPoller, LagTracker } from "./status/lag.ts";
import { redactStatus } from "./status/report.ts";
import {
  HEALTHY_STATES,
  roleOf,
  type RouteLag,
  type RouteResult,
  type RouteState,
  type RouteStatus,
} from "./status/status.ts";

export interface RouteRunOptions {
  /** Endpoints for `ref` that this route uses instead of the bridge's endpoints of the same name. */
  readonly endpoints?: Readonly<Record<string, unknown>>;
  /** Ends the route after exactly this many delivered messages. A positive integer. */
  readonly limit?: number;
  /**
   * If an endpoint is unreachable for `startup_timeout_ms`, `fail` (default) ends the route and `keep` continues to
   * connect in the background. A drain always ends, and configuration errors always fail.
   */
  readonly unreachable?: "fail" | "keep";
  /** A route whose source is `finite` fails like a drain if an endpoint stays unavailable. By default it keeps retrying. */
  readonly failIfStuck?: boolean;
  /**
   * The route fails, instead of warning, if a middleware names a field or metadata key that no message has. With `typos`,
   * it fails only if a message has a nearly equal name, or the field is to be hidden.
   */
  readonly requireFields?: boolean | "typos";
  /** The route fails before it reads if a middleware names a field that the input's description lacks. */
  readonly requireColumns?: boolean;
  /** Enables `Route.inject` and `Route.reentry`. */
  readonly interactive?: boolean;
  /** A route with a `schedule` runs once, as soon as no replica runs it, and ends with the result. */
  readonly runOnce?: boolean;
  /** The session of the input. Pass that of an ended route with the same input to continue at its position. */
  readonly inputSession?: Session | undefined;
}

export interface StopOptions {
  /** Milliseconds to wait for batches in flight before abandoning them. Default: the bridge's `graceMs`. */
  readonly graceMs?: number;
  /** Resolves when the routes that replace this one have started or failed. See `Consumer.handOver`. */
  readonly successor?: Promise<void>;
  /** The validated input of the route that replaces this one. See `Closing.stopRequest`. */
  readonly nextInput?: { readonly type: string; readonly config: unknown } | undefined;
}

/** The share of the grace period in which a route that stops still reads the messages that a live subscription has buffered. */
const WIND_DOWN_SHARE = 0.8;
const MAX_DRAIN_RECONNECTS = 10;
/** Bounds for the retry interval during startup. */
const START_BACKOFF_MS = { min: 10, max: 250 };
const DEFAULT_GRACE_MS = 5000;
/** A connection that ends sooner is followed by the backoff, however short `reconnect_interval_ms` is. */
const MIN_STABLE_CONNECTION_MS = 1000;
/** The codes of the SDK's errors for a server that is down, starting or slow. */
const UNAVAILABLE_CODES: ReadonlySet<unknown> = new Set([
  "MQB_CONNECT_FAILED",
  "MQB_CONNECTION_LOST",
  "MQB_TIMEOUT",
  "MQB_UNAVAILABLE",
]);

/**
 * A route outlives the call that starts it. In that call's async context, every handler would see its active span or its
 * request, so routes run in the context in which this module was loaded.
 */
const runDetached = AsyncLocalStorage.snapshot();

type StartOutcome = "running" | "standby" | "connecting" | { readonly error: unknown };

/** A route, created by `Bridge.route`. It can be started once. */
export interface Route extends Pick<RouteRun, keyof RouteRun> {}

/** A route from its start to its end, or one run of a scheduled route. */
export class RouteRun {
  readonly name: string;
  readonly plan: RoutePlan;
  /** Resolves when the route has ended and both endpoints are closed. Never rejects. */
  readonly done: Promise<RouteResult>;

  private readonly bridge: BridgeScope;
  private readonly unreachable: "fail" | "keep";
  private readonly accounting: Accounting;
  private readonly drops: Drops;
  private readonly retryLog: RetryLog;
  private readonly stopping = new AbortController();
  private readonly backoff: ReturnType<typeof createBackoff>;
  private readonly settings: Omit<ConnectionSettings, "handler">;
  private readonly backlog: BacklogPoller;
  private readonly observers = new Set<(batch: MessageBatch) => void>();
  private resolveDone: (result: RouteResult) => void = () => {};
  private current: RouteState = "idle";
  private connection: Connection | undefined;
  /** Set by `start` if the route has a handler. It outlives connections, because a call may still run after a reconnect. */
  private handler: HandlerCaller | undefined;
  /** `start` has no result yet, so the startup timeout limits the attempts to connect. */
  private isStarting = true;
  private wasConnected = false;
  /** The monotonic time at which the latest attempt connected, or `undefined` if it has not. */
  private connectedAt: number | undefined;
  /** That of the latest connection. */
  private policy: DeliveryPolicy;
  private isPaused = false;
  private reconnects = 0;
  private startedAt: number | undefined;
  private lastError: unknown;
  private cancelGrace: (() => void) | undefined;
  private stopRequest: StopOptions | undefined;
  private abandoned = 0;

  constructor(plan: RoutePlan, run: RouteRunOptions, bridge: BridgeScope) {
    this.name = plan.name;
    this.plan = plan;
    this.bridge = bridge;
    this.unreachable = plan.options.exitOnEmpty ? "fail" : (run.unreachable ?? "fail");
    this.policy = plan.delivery;
    this.drops = new Drops(bridge.log);
    this.retryLog = new RetryLog(plan.name, bridge);
    this.accounting = new Accounting(undefined, { drops: this.drops, policy: plan.delivery });
    this.backoff = createBackoff(plan.options.reconnectIntervalMs);
    const { limit = Number.POSITIVE_INFINITY } = run;
    const remaining = (): number => limit - this.delivered();
    const { accounting, backoff } = this;
    const onProgress = (isOpen: boolean): void => {
      // Only progress resets the backoff; a successful open does not.
      backoff.reset();
      if (isOpen) this.logRecovery();
    };
    const health = new HealthMonitor(bridge.clock, accounting);
    const redelivers = plan.delivery.afterNack === "redelivered";
    const lag = new LagTracker(bridge.clock, redelivers);
    this.settings = {
      plan,
      bridge,
      clock: bridge.clock,
      log: bridge.log,
      capacityChanged: new Wakeup(),
      accounting,
      sessions: new Map(run.inputSession && [["input", run.inputSession]]),
      fieldChecks: run.requireFields ? { checks: new Set(), onlyTypos: run.requireFields === "typos" } : undefined,
      requireColumns: run.requireColumns ?? false,
      interactive: run.interactive ?? false,
      health,
      lag,
      remaining,
      isPaused: () => this.isPaused,
      stopping: this.stopping.signal,
      stopRequest: () => this.stopRequest,
      failIfStuck: run.failIfStuck ?? false,
      attempts: new Attempts({
        route: plan.name,
        clock: bridge.clock,
        log: bridge.log,
        retryLog: this.retryLog,
        policy: () => this.policy,
        stopping: this.stopping.signal,
        onUnhealthy: (step, error) => health.failures.record(error, { step }),
      }),
      finishedWork: redelivers ? new FinishedWork(bridge.clock, plan.options.maxInFlightBytes) : undefined,
      onBatch: (batch) => this.notifyObservers(batch),
      onProgress,
    };
    this.backlog = new BacklogPoller(this.settings, (backlog) => lag.measured(backlog));
    this.done = new Promise((resolve) => void (this.resolveDone = resolve));
  }

  get state(): RouteState {
    return this.current;
  }

  get hasEnded(): boolean {
    return ["completed", "stopped", "failed"].includes(this.current);
  }

  /**
   * Opens the endpoints and starts moving messages.
   * @returns `running` once connected, `standby` if another process is reading the source, or `connecting` after a
   * timeout with `unreachable: "keep"`. A route with a `schedule` opens nothing before its first run, and returns `running`.
   * @throws A `config` error immediately, or the last connection error after `startup_timeout_ms`.
   */
  async start(): Promise<"running" | "standby" | "connecting"> {
    if (this.current !== "idle") throw coreErrors.ALREADY_STARTED({ route: this.name });
    this.current = "connecting";
    this.startedAt = this.bridge.clock.now();
    const outcome = await new Promise<StartOutcome>((resolve) => {
      const running = runDetached(() => this.runLoop(resolve));
      running.catch((error: unknown) => this.finish({ reason: "failed", error }, resolve));
    });
    if (typeof outcome === "string") return outcome;
    await this.done;
    throw outcome.error;
  }

  /**
   * Starts no new work, publishes and acknowledges what is finished, flushes and closes. Calling it again with `graceMs`
   * restarts the grace period.
   */
  async stop(options: StopOptions = {}): Promise<RouteResult> {
    if (this.current === "idle") this.finish({ reason: "stopped" }, () => {});
    if (!this.hasEnded) {
      const first = !this.stopping.signal.aborted;
      const graceMs = options.graceMs ?? this.bridge.graceMs ?? DEFAULT_GRACE_MS;
      if (first || options.graceMs !== undefined) {
        this.cancelGrace?.();
        this.cancelGrace = this.bridge.clock.timer(graceMs, () => this.abort(graceMs));
      }
      if (first) {
        this.current = "stopping";
        this.stopRequest = options;
        this.stopping.abort();
        this.connection?.stop(graceMs * WIND_DOWN_SHARE, options.successor);
      }
    }
    return await this.done;
  }

  /**
   * Starts a run of a scheduled route without waiting for its time.
   * @throws A `config` error unless the route has a `schedule` and is waiting for its next run.
   */
  runNow(): void {
    throw coreErrors.CANNOT_RUN({ route: this.name, reason: "it has no schedule" });
  }

  get paused(): boolean {
    return this.isPaused;
  }

  /** Stops reading until `resume`. The endpoints stay open, and a read that is already pending still completes. */
  pause(): void {
    this.isPaused = true;
    this.settings.lag.setReading(false);
  }

  resume(): void {
    this.isPaused = false;
    this.settings.lag.setReading(this.current === "running");
    this.settings.capacityChanged.wake();
  }

  /**
   * Calls `observer` synchronously with each batch after the input middlewares and before the handler. The observer must
   * copy what it retains, because buffers are recycled. An observer that throws is removed.
   * @returns A function that removes the observer.
   */
  observe(observer: (batch: MessageBatch) => void): () => void {
    this.observers.add(observer);
    return () => void this.observers.delete(observer);
  }

  /**
   * Processes a message as if the source had delivered it. Requires the `interactive` option.
   * @returns The disposition that the source would have received, and the settlement. A nacked message is not redelivered.
   * @throws A `config` error unless the route is connected and reading.
   */
  async inject(message: Message): Promise<Injection> {
    const injector = this.connection?.injector;
    const reject = (reason: string) => coreErrors.CANNOT_INJECT({ route: this.name, reason });
    if (!this.settings.interactive) throw reject("it was not created with the interactive option");
    if (!injector || this.current !== "running") throw reject(`its state is ${this.current}`);
    if (this.isPaused) throw reject("it is paused");
    const setting = this.plan.output.output!.requiresPositions;
    if (setting !== undefined) throw reject(`${setting} requires a source position`);
    return await injector.send(message);
  }

  /**
   * Returns the open publisher that the dead-letter middleware at `path` wraps, or `undefined` if it is not open. The path
   * `handler` names the route's handler, followed by its output.
   * Requires the `interactive` option. Use the result for one `send`, because a reconnect replaces it.
   */
  reentry(path: string): Reentry | undefined {
    return this.connection?.reentries?.get(path);
  }

  /**
   * Asks the source for its backlog, which `status` then reports. Requests are rate-limited and have a deadline, and the
   * route makes none by itself. Never rejects: after a failure, the backlog is unknown.
   */
  async measureLag(): Promise<void> {
    if (["connecting", "running", "reconnecting"].includes(this.current)) await this.backlog.refresh();
  }

  status(): RouteStatus {
    const { latency } = this.settings.lag;
    const drops = this.drops.list();
    const ends = this.connection?.status() ?? { inFlight: NO_LOAD };
    const unhealthyEnd = [ends.input, ends.output].find((end) => end?.healthy === false);
    const retried = this.settings.attempts.problem;
    let overdue = this.connection?.problem;
    // The sink may know why its send is pending.
    if (overdue !== undefined && ends.output?.healthy === false && ends.output.error)
      overdue += `: ${ends.output.error}`;
    const problem = this.hasEnded ? undefined : (retried?.error ?? overdue ?? this.settings.health.problem);
    const error =
      this.lastError ?? problem ?? this.connection?.lastError ?? unhealthyEnd?.error ?? this.drops.lastCause;
    const errorCode = codeOf(error);
    const isFailing = this.lastError !== undefined || problem !== undefined || unhealthyEnd !== undefined;
    const status: RouteStatus = {
      name: this.name,
      state: this.current,
      role: roleOf(this),
      ...(this.plan.input.hints.scaling === "standby" && { isExclusive: true }),
      ...(!this.hasEnded && { lag: this.lag(ends.input?.pending) }),
      ...(latency.count > 0 && { latency }),
      ...(errorCode !== undefined && { errorCode }),
      healthy: HEALTHY_STATES.includes(this.current) && problem === undefined && !unhealthyEnd,
      ...(error === undefined ? {} : { error: describeError(error) }),
      ...this.settings.health.report(
        isFailing ? error : undefined,
        retried?.step ?? this.connection?.unhealthyStep(ends),
      ),
      guarantee: this.plan.guarantee.level,
      guaranteeReason: describeGuarantee(this.plan.guarantee),
      accounting: this.accounting.snapshot(),
      drops,
      reconnects: this.reconnects,
      retries: this.settings.attempts.retries,
      ...(this.startedAt === undefined ? {} : { startedAt: this.startedAt }),
      ...ends,
    };
    return redactStatus(status, this.bridge.redact ?? maskSecrets);
  }

  /** @param pending What the open consumer reports, which applies if the source has no probe. */
  private lag(pending: number | undefined): RouteLag {
    if (this.current === "standby") return { oldestAgeMs: 0 };
    const backlog = this.backlog.latest ?? (pending === undefined ? {} : { messages: pending });
    return { ...backlog, oldestAgeMs: this.settings.lag.oldestAgeMs };
  }

  /** Connects and reconnects until the route ends. */
  private async runLoop(reportStart: (outcome: StartOutcome) => void): Promise<void> {
    const { clock, log } = this.bridge;
    const { options, guarantee } = this.plan;
    const { startupTimeoutMs, reconnectIntervalMs } = options;
    const startPause = Math.max(START_BACKOFF_MS.min, Math.min(reconnectIntervalMs, START_BACKOFF_MS.max));
    log.info(`route ${this.name}: ${guarantee.level} (${guarantee.reason})`);
    if (this.plan.handler) await this.loadHandler();

    const deadline = clock.monotonic() + startupTimeoutMs;
    const openTimeout = new OpenTimeout(startupTimeoutMs);
    const reportOnce = (startOutcome: StartOutcome): void => {
      this.isStarting = false;
      reportStart(startOutcome);
    };
    let end: ConnectionEnd = { reason: "stopped" };
    while (!this.stopping.signal.aborted) {
      const remainingMs = deadline - clock.monotonic();
      if (this.isStarting && remainingMs <= 0 && this.lastError !== undefined) {
        end = { reason: "failed", error: this.lastError };
        if (this.unreachable !== "keep") break;
        reportOnce("connecting");
      }
      end = await this.connectOnce(this.isStarting ? remainingMs : openTimeout.ms, reportOnce);
      if (end.reason !== "connection") break;
      const { error } = end;
      openTimeout.failed(error);
      end = { reason: "stopped" };
      if (this.stopping.signal.aborted) break;
      const final = this.policy.givesUp ? this.drainFailure(error) : undefined;
      if (final !== undefined) {
        end = { reason: "failed", error: final };
        break;
      }
      const startDelayMs = Math.max(0, Math.min(startPause, deadline - clock.monotonic()));
      await this.waitToReconnect(error, this.isStarting ? startDelayMs : this.nextReconnectDelayMs());
    }
    if (this.plan.load && end.reason === "stopped")
      end = { reason: "failed", error: coreErrors.LOAD_DISCARDED({ reason: "the route was stopped" }) };
    await this.backlog.close();
    await disposeSessions({ route: this.name, bridge: this.bridge, sessions: this.settings.sessions });
    this.finish(end, reportStart);
    // A startup failure is reported to the caller of `start` instead.
    if (end.reason === "failed" && !this.isStarting) this.logFailure(end.error);
  }

  /** Returns early at a stop, because the top-level code of a module may never finish. */
  private async loadHandler(): Promise<void> {
    const { signal } = this.stopping;
    try {
      this.handler = await orAborted(openHandler(this.plan, this.bridge, this.settings.capacityChanged), signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /**
   * A source that is not durable, such as a core NATS subject, misses the messages that are sent while it is disconnected.
   * Its first attempt after a stable connection is therefore immediate, because another node may be available.
   */
  private nextReconnectDelayMs(): number {
    const { input, options } = this.plan;
    const uptimeMs = this.connectedAt === undefined ? 0 : this.bridge.clock.monotonic() - this.connectedAt;
    const wasStable = uptimeMs >= Math.max(MIN_STABLE_CONNECTION_MS, options.reconnectIntervalMs);

    // The attempts of a drain are limited, and an immediate one would use up one of them.
    if (wasStable && input.input!.redelivery !== "durable" && !this.policy.givesUp) return 0;
    return this.backoff.next();
  }

  private async waitToReconnect(error: unknown, delayMs: number): Promise<void> {
    this.lastError = error;
    this.settings.health.failures.retriesIn(delayMs);
    if (this.wasConnected) this.reconnects += 1;
    this.current = this.wasConnected ? "reconnecting" : "connecting";

    this.retryLog.retrying(() => ({ text: describeError(error), error }));
    await sleep(this.bridge.clock, delayMs, this.stopping.signal);
  }

  /** Ends the warnings of `retryLog`, unless messages are still failing. Call it when the connection has proven itself. */
  private logRecovery(): void {
    if (!this.retryLog.isFailing) return;
    const { attempts, health } = this.settings;
    if (!attempts.isFailing && health.messageProblem === undefined) this.retryLog.recovered();
  }

  private logFailure(error: unknown): void {
    const hint = findMqbError(error, (link) => link.hint !== undefined)?.hint;
    this.bridge.log.error(
      `route ${this.name} failed: ${describeError(error)}`,
      hint === undefined ? { error } : { hint, error },
    );
  }

  /** One connection: opens both ends, pumps, closes both. */
  private async connectOnce(openMs: number, opened: (state: "running" | "standby") => void): Promise<ConnectionEnd> {
    const connection = new Connection({ ...this.settings, handler: this.handler });
    this.connection = connection;
    this.connectedAt = undefined;
    let cancelProbation: (() => void) | undefined;
    let end: ConnectionEnd;
    try {
      await connection.open(openMs, this.lastError, (reason) => {
        this.bridge.log.info(`route ${this.name} is on standby: ${reason}`);
        this.lastError = undefined;
        this.settings.health.connected();
        if (!this.stopping.signal.aborted) this.current = "standby";
        this.settings.lag.clearWaiting();
        opened("standby");
      });
      if (this.current === "standby") this.bridge.log.info(`route ${this.name} has taken over`);
      this.wasConnected = true;
      this.connectedAt = this.bridge.clock.monotonic();
      this.policy = connection.policy;
      this.settings.health.connected();
      this.lastError = undefined;
      if (!this.stopping.signal.aborted) this.current = "running";
      this.settings.lag.setReading(!this.isPaused);
      // An idle source makes no progress, so there the end of the probation is the only sign of a recovery.
      if (this.retryLog.isFailing)
        cancelProbation = this.bridge.clock.timer(this.settings.health.probationMs, () => this.logRecovery());
      opened("running");
      end = await connection.run();
    } catch (error) {
      end = this.stopping.signal.aborted ? { reason: "stopped" } : connectionEndOf(error);
      // This configuration has worked before, so the environment changed (a dropped table, a rotated password).
      if (end.reason === "failed" && this.wasConnected && !this.policy.givesUp) end = { ...end, reason: "connection" };
    }
    cancelProbation?.();
    this.settings.lag.disconnected();
    const retries = end.reason === "connection" && !(this.policy.givesUp && this.drainFailure(end.error));
    await connection.close(() => retries && !this.stopping.signal.aborted);
    this.connection = undefined;
    return end;
  }

  /** Returns the error that fails a drain after a connection error, or `undefined` to reconnect. */
  private drainFailure(error: unknown): unknown {
    // Wait for an unavailable server until the startup timeout. Waiting would not correct a wrong
    // password or a misspelled name, and repeated logins can lock an account.
    const isUnavailable = UNAVAILABLE_CODES.has(codeOf(error)) || outageOf(error) === "unreachable";
    if (this.isStarting && isUnavailable) return undefined;

    if (this.delivered() === 0 && this.accounting.get("deadLettered") === 0) return error;
    if (this.reconnects < MAX_DRAIN_RECONNECTS) return undefined;
    return coreErrors.DRAIN_GAVE_UP({ route: this.name, reconnects: this.reconnects }, { cause: error });
  }

  /** Records the result and settles a pending `start`. */
  private finish(end: ConnectionEnd, reportStart: (outcome: StartOutcome) => void): void {
    if (this.hasEnded) return;
    const error = "error" in end ? end.error : undefined;
    const outcome = end.reason === "failed" || end.reason === "stopped" ? end.reason : "completed";
    this.current = outcome;
    this.lastError = outcome === "failed" ? error : undefined;
    this.cancelGrace?.();
    this.handler?.cancelTimeouts();
    const { accounting, drops } = this.status();
    const abandoned = this.abandoned > 0 && { abandoned: this.abandoned };
    this.resolveDone({ outcome, ...(error === undefined ? {} : { error }), ...abandoned, accounting, drops });
    if (outcome === "failed") reportStart({ error });
    else reportStart(outcome === "completed" ? "running" : { error: coreErrors.STOPPED({ route: this.name }) });
  }

  private notifyObservers(batch: MessageBatch): void {
    if (this.observers.size === 0) return;
    for (const observer of this.observers) {
      try {
        observer(batch);
      } catch (error) {
        this.observers.delete(observer);
        this.bridge.log.warn(`route ${this.name}: an observer failed and was removed: ${describeError(error)}`);
      }
    }
  }

  private delivered(): number {
    return this.accounting.get("delivered") + this.accounting.get("replied");
  }

  /** Abandons the batches in flight when the grace period expires. */
  private abort(graceMs: number): void {
    const error = coreErrors.GRACE_OVER({ route: this.name, ms: graceMs });
    this.abandoned ||= this.connection?.unsettled ?? 0;
    this.connection?.abort(error);
    this.bridge.log.warn(error.message);
  }
}

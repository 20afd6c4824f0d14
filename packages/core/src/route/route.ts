import { AsyncLocalStorage } from "node:async_hooks";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { disposeSessions } from "./open/close.ts";
import type { Reentry } from "./open/reentry.ts";
import type { BridgeScope } from "./open/scope.ts";
import type { RoutePlan } from "../config/check-route.ts";
import { routeFolder } from "../config/route-folder.ts";
import { orAborted, sleep } from "../contract/abort.ts";
import type { Backoff } from "../contract/backoff.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import { WAITING_FILE } from "../contract/retry.ts";
import type { Session } from "../contract/session.ts";
import { coreErrors } from "../errors/errors.ts";
import { maskSecrets } from "../errors/mask-secrets.ts";
import { codeOf, describeError, outageOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Message } from "../message/message.ts";
import { Wakeup } from "../util/async.ts";
import { Connection, type ConnectionSettings } from "./connection.ts";
import { Advice, type RouteSyntax } from "./failure/advice.ts";
import { Attempts, RetryLog } from "./failure/attempts.ts";
import { BROKEN_TARGET } from "./failure/decide.ts";
import { connectionEndOf } from "./failure/interpret.ts";
import { type HandlerCaller, openHandler } from "./handler/caller.ts";
import { createBackoff, describeReconnect, OpenTimeout } from "./reconnect.ts";
import type { Injection } from "./source/injector.ts";
import { FinishedWork } from "./state/finished-work.ts";
import type { ConnectionEnd } from "./state/phase.ts";
import { Accounting, Drops } from "./status/accounting.ts";
import { AttentionMonitor } from "./status/attention.ts";
import { HealthMonitor } from "./status/health.ts";
import { BacklogPoller, LagTracker } from "./status/lag.ts";
import { buildStatus, type ConnectionReport } from "./status/report.ts";
import type { RouteResult, RouteState, RouteStatus } from "./status/status.ts";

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
  /** Replaces `startup_timeout_ms` once a server has accepted the connection without responding, as while it wakes. */
  readonly wakeTimeoutMs?: number | undefined;
  /** A route whose source is `finite` fails like a drain if an endpoint stays unavailable. By default it keeps retrying. */
  readonly failIfStuck?: boolean;
  /**
   * The route fails, instead of warning, if a middleware names a field or metadata key that no message has. With `typos`,
   * it fails only if a message has a nearly equal name, or the field is to be hidden.
   */
  readonly requireFields?: boolean | "typos";
  /**
   * The names that fail the route if the input's description lacks them: all that middlewares name, those that they hash,
   * mask or remove, or none. Default: `all`.
   */
  readonly requireColumns?: "all" | "hidden" | "none";
  /**
   * A route without `dead_letter` saves the messages that it would otherwise lose in a file under `.mqb/`. Pass `false` to drop
   * them, as in a test. Default: `true`.
   */
  readonly letterFile?: boolean;
  /** Enables `Route.inject` and `Route.reentry`. */
  readonly interactive?: boolean;
  /** A route with a `schedule` runs once, as soon as no replica runs it, and ends with the result. */
  readonly runOnce?: boolean;
  /** The session of the input. Pass that of an ended route with the same input to continue at its position. */
  readonly inputSession?: Session | undefined;
  /** For a host that expands routes itself: how the user has written this one. Its errors then use that syntax. */
  readonly syntax?: RouteSyntax;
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
  "MQB_THROTTLED",
  "MQB_TIMEOUT",
  "MQB_UNAVAILABLE",
]);

/**
 * Runs a function in the async context in which this module was loaded. A route outlives the call that starts it, and in that
 * call's context every handler would see the caller's active span or request.
 */
const runDetached = AsyncLocalStorage.snapshot();

type StartOutcome = "running" | "standby" | "connecting" | { readonly error: unknown };

/** A route, created by `Bridge.route`. It can be started once. */
export interface Route extends Pick<RouteRun, keyof RouteRun> {}

/**
 * A route from its start to its end, or one run of a scheduled route. It opens one `Connection` after another, and keeps what
 * must outlive them: the counters, health, lag, sessions, attempts and the handler.
 *
 * idle → connecting → running ⇄ reconnecting → completed, failed or stopped
 * - `standby` precedes `running` while another process reads the source.
 * - `stopping` precedes the end after a call of `stop`, in any state.
 *
 * Invariants:
 * - At most one connection exists, and it is closed before the next one opens.
 * - The end states are final, and `done` resolves once.
 * - Only progress resets the backoff of reconnects. A successful open does not, because the next send may fail again.
 */
export class RouteRun {
  readonly name: string;
  readonly plan: RoutePlan;
  /** Resolves when the route has ended and both endpoints are closed. Never rejects. */
  readonly done: Promise<RouteResult>;

  private readonly bridge: BridgeScope;
  private readonly unreachable: "fail" | "keep";
  private readonly wakeTimeoutMs: number | undefined;
  /** `false` in a test, which must ignore the files in the route's folder. */
  private readonly hasFolder: boolean;
  private readonly accounting: Accounting;
  private readonly advice: Advice;
  private readonly drops: Drops;
  private readonly retryLog: RetryLog;
  private readonly stopping = new AbortController();
  private readonly backoff: Backoff;
  private readonly settings: Omit<ConnectionSettings, "handler">;
  private readonly backlog: BacklogPoller;
  private readonly observers = new Set<(batch: MessageBatch) => void>();
  private resolveDone: (result: RouteResult) => void = () => {};
  private current: RouteState = "idle";
  private connection: Connection | undefined;
  /** The last report of the latest connection that was open. */
  private closed: ConnectionReport | undefined;
  /** Set by `start` if the route has a handler. It outlives connections, because a call may still run after a reconnect. */
  private handler: HandlerCaller | undefined;
  /** `start` has no result yet, so the startup timeout limits the attempts to connect. */
  private isStarting = true;
  private wasConnected = false;
  private wasStandby = false;
  /** The monotonic time at which the latest attempt connected, or `undefined` if it has not. */
  private connectedAt: number | undefined;
  /** The policy of the latest connection. */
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
    this.wakeTimeoutMs = run.wakeTimeoutMs;
    this.hasFolder = run.letterFile !== false;
    this.policy = plan.delivery;
    this.advice = new Advice(plan, bridge.syntax ?? { form: "library" });
    this.drops = new Drops(bridge.log, this.advice);
    this.retryLog = new RetryLog(bridge);
    this.accounting = new Accounting(undefined, { drops: this.drops, advice: this.advice, policy: plan.delivery });
    this.backoff = createBackoff(plan.options.reconnectIntervalMs);
    this.settings = this.createSettings(run);
    this.backlog = new BacklogPoller(this.settings, (backlog) => this.settings.lag.measured(backlog));
    this.done = new Promise((resolve) => {
      this.resolveDone = resolve;
    });
  }

  get state(): RouteState {
    return this.current;
  }

  get hasEnded(): boolean {
    return ["completed", "stopped", "failed"].includes(this.current);
  }

  /** Whether the route has ever connected, been a standby or waited for its schedule. A later outage or failure does not reset it. */
  get wasReady(): boolean {
    return this.wasConnected || this.wasStandby;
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
    const begin = () =>
      new Promise<StartOutcome>((resolve) => {
        const running = runDetached(() => this.run(resolve));
        running.catch((error: unknown) => this.finish({ reason: "failed", error }, resolve));
      });

    // A listener or a subscriber never waits, because it would miss what other routes send meanwhile.
    const mayWait = this.plan.input.input.bounded;
    const outcome = await (mayWait ? this.bridge.startQueue.run(begin, this.stopping.signal) : begin());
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
    if (this.hasEnded) return await this.done;

    const isFirstCall = !this.stopping.signal.aborted;
    const graceMs = options.graceMs ?? this.bridge.graceMs ?? DEFAULT_GRACE_MS;
    if (isFirstCall || options.graceMs !== undefined) {
      this.cancelGrace?.();
      this.cancelGrace = this.bridge.clock.timer(graceMs, () => this.abort(graceMs));
    }

    if (isFirstCall) {
      this.current = "stopping";
      this.stopRequest = options;
      this.stopping.abort();
      this.connection?.stop(graceMs * WIND_DOWN_SHARE, options.successor);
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

  /** Stops reading and retrying until `resume`. The endpoints stay open, and a read that is already pending still completes. */
  pause(): void {
    this.isPaused = true;
    this.settings.lag.setReading(false);
  }

  resume(): void {
    this.isPaused = false;
    this.settings.lag.setReading(this.current === "running");
    this.settings.capacityChanged.wake();
    this.connection?.resume();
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
    const setting = this.plan.output.output.requiresPositions;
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
    const { plan, state, paused, hasEnded, startedAt, reconnects, lastError, accounting, drops } = this;
    const { attempts, attention, health, lag } = this.settings;
    const route = { plan, state, paused, hasEnded, startedAt, reconnects, lastError, accounting, drops };
    const sources = { attempts, health, lag, connection: this.connection?.report(), backlog: this.backlog.latest };
    return buildStatus({ ...route, ...sources, attention, closed: this.closed }, this.bridge.redact ?? maskSecrets);
  }

  /** Creates what the connections of this route share. */
  private createSettings(run: RouteRunOptions): Omit<ConnectionSettings, "handler"> {
    const { plan, bridge, accounting, retryLog } = this;
    const { clock, log } = bridge;
    const { limit = Number.POSITIVE_INFINITY } = run;
    const stopping = this.stopping.signal;
    const redelivers = plan.delivery.afterNack === "redelivered";

    const health = new HealthMonitor(clock, accounting);
    const attempts = new Attempts({
      clock,
      log,
      retryLog,
      advice: this.advice,
      stopping,
      policy: () => this.policy,
      isPaused: () => this.isPaused,
      onUnhealthy: (step, error) => health.failures.record(error, { step }),
    });

    return {
      plan,
      bridge,
      clock,
      log,
      stopping,

      accounting,
      attempts,
      health,
      attention: new AttentionMonitor(clock, accounting, attempts),
      lag: new LagTracker(clock, redelivers),
      finishedWork: redelivers ? new FinishedWork(clock, plan.options.maxInFlightBytes) : undefined,
      sessions: new Map(run.inputSession && [["input", run.inputSession]]),
      letterWrites: { pending: new Set(), finished: 0 },
      capacityChanged: new Wakeup(),

      fieldChecks: run.requireFields ? { checks: new Set(), onlyTypos: run.requireFields === "typos" } : undefined,
      requireColumns: run.requireColumns ?? "all",
      interactive: run.interactive ?? false,
      failIfStuck: run.failIfStuck ?? false,

      remaining: () => limit - this.delivered(),
      isPaused: () => this.isPaused,
      stopRequest: () => this.stopRequest,
      onBatch: (batch) => this.notifyObservers(batch),
      onProgress: (isOpen) => {
        this.backoff.reset();
        if (isOpen) this.logRecovery();
      },
    };
  }

  /** The life of a route, from loading its handler to its result. */
  private async run(reportStart: (outcome: StartOutcome) => void): Promise<void> {
    const { input, output, guarantee, handler, load } = this.plan;
    const { level, reason, summary = reason } = guarantee;
    this.bridge.log.info(`${input.label} → ${output.label}, ${level} (${summary})`);

    // Refuse to start without the store while messages wait there, because the source no longer has them.
    const file = `${routeFolder(this.name)}/${WAITING_FILE}`;
    const mustNotWait = !this.plan.retry?.store && !this.bridge.readOnly && this.hasFolder;
    if (mustNotWait && existsSync(resolve(this.bridge.baseDir, file))) throw coreErrors.RETRY_REMOVED({ file });
    if (handler) await this.loadHandler();

    let end = await this.connectUntilEnd((outcome) => {
      this.isStarting = false;
      reportStart(outcome);
    });
    if (load && end.reason === "stopped")
      end = { reason: "failed", error: coreErrors.LOAD_DISCARDED({ reason: "the route was stopped" }) };

    // No later message will show whether the target works, and a wrong URL must not look like a successful drain.
    const broken = end.reason === "drained" && this.settings.attempts.brokenStep(BROKEN_TARGET.suspect + 1);
    if (broken) end = { reason: "failed", error: broken.error };

    await this.backlog.close();
    await disposeSessions({ ...this.settings, route: this.name });
    this.finish(end, reportStart);

    // A failure at startup is not logged, because the caller of `start` gets it.
    if (end.reason === "failed" && !this.isStarting) this.logFailure(end.error);
  }

  /** Connects, and reconnects after each connection error, until something else ends the route. */
  private async connectUntilEnd(reportStart: (outcome: StartOutcome) => void): Promise<ConnectionEnd> {
    const { clock } = this.bridge;
    const { startupTimeoutMs, reconnectIntervalMs } = this.plan.options;
    const startedAt = clock.monotonic();
    let startupDeadline = startedAt + startupTimeoutMs;
    const startupPauseMs = Math.max(START_BACKOFF_MS.min, Math.min(reconnectIntervalMs, START_BACKOFF_MS.max));
    const openTimeout = new OpenTimeout(startupTimeoutMs);

    while (!this.stopping.signal.aborted) {
      const startupMs = startupDeadline - clock.monotonic();
      const hasStartupFailed = this.isStarting && startupMs <= 0 && this.lastError !== undefined;
      if (hasStartupFailed && this.unreachable === "fail") return { reason: "failed", error: this.lastError };
      if (hasStartupFailed) reportStart("connecting");

      const end = await this.connectOnce(this.isStarting ? startupMs : openTimeout.ms, reportStart);
      if (end.reason !== "connection") return end;
      openTimeout.failed(end.error);
      if (this.stopping.signal.aborted) break;

      const drainFailure = this.drainFailure(end.error);
      if (drainFailure !== undefined) return { reason: "failed", error: drainFailure };

      const isWaking = codeOf(end.error) === "MQB_TIMEOUT" && outageOf(end.error) === "overloaded";
      if (isWaking && this.wakeTimeoutMs) startupDeadline = startedAt + this.wakeTimeoutMs;
      const startupDelayMs = Math.max(0, Math.min(startupPauseMs, startupDeadline - clock.monotonic()));
      await this.waitToReconnect(end.error, this.isStarting ? startupDelayMs : this.nextReconnectDelayMs());
    }
    return { reason: "stopped" };
  }

  /** Loads the handler. It returns early at a stop, because the top-level code of a module may never finish. */
  private async loadHandler(): Promise<void> {
    const { signal } = this.stopping;
    try {
      this.handler = await orAborted(openHandler(this.plan, this.bridge, this.settings.capacityChanged), signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /**
   * Returns the backoff, or 0 for the first attempt after a stable connection to a source that is not durable. Such a source,
   * like a core NATS subject, misses the messages that are sent while it is disconnected, and another node may be available.
   */
  private nextReconnectDelayMs(): number {
    const { input, options } = this.plan;
    const uptimeMs = this.connectedAt === undefined ? 0 : this.bridge.clock.monotonic() - this.connectedAt;
    const wasStable = uptimeMs >= Math.max(MIN_STABLE_CONNECTION_MS, options.reconnectIntervalMs);

    // A drain always waits, because its attempts are limited and an immediate one would use up one of them.
    if (wasStable && input.input.redelivery !== "durable" && !this.policy.givesUp) return 0;
    return this.backoff.next();
  }

  private async waitToReconnect(error: unknown, delayMs: number): Promise<void> {
    this.lastError = error;
    this.settings.health.failures.retriesIn(delayMs);
    if (this.wasConnected) this.reconnects += 1;
    this.current = this.wasConnected ? "reconnecting" : "connecting";

    this.retryLog.retrying(() => describeReconnect(error, this.wasConnected));
    await sleep(this.bridge.clock, delayMs, this.stopping.signal);
  }

  /** Ends the warnings of `retryLog`, unless messages are still failing. Call it when the connection has proven itself. */
  private logRecovery(): void {
    if (!this.retryLog.isFailing) return;
    const { attempts, health } = this.settings;
    if (!attempts.isFailing && health.messageProblem === undefined) this.retryLog.recovered();
  }

  private logFailure(error: unknown): void {
    const { consequence, hint } = this.adviceFor(error);
    const isAtMessage = codeOf(error) === coreErrors.MESSAGE_FAILED.code;

    let text = isAtMessage ? describeError(error) : `failed: ${describeError(error)}`;
    if (consequence) text = `${text.replace(/\.$/, "")}.\n${consequence}`;
    this.bridge.log.error(text, hint === undefined ? { error } : { hint, error });
  }

  private adviceFor(error: unknown): Pick<RouteResult, "consequence" | "hint"> {
    const isAtMessage = codeOf(error) === coreErrors.MESSAGE_FAILED.code;
    const hasUnfinished = isAtMessage || this.accounting.get("nacked") > 0;
    const consequence = hasUnfinished ? this.advice.consequence(error) : undefined;
    const hint = this.advice.hintOf(error);
    return { ...(consequence && { consequence }), ...(hint && { hint }) };
  }

  /** Runs one connection: opens both endpoints, moves messages and closes both. Never rejects. */
  private async connectOnce(openMs: number, reportStart: (outcome: StartOutcome) => void): Promise<ConnectionEnd> {
    const connection = new Connection({ ...this.settings, handler: this.handler });
    this.connection = connection;
    this.connectedAt = undefined;

    let cancelProbation: (() => void) | undefined;
    let end: ConnectionEnd;
    try {
      await connection.open(openMs, this.lastError, (reason) => {
        this.enterStandby(reason);
        reportStart("standby");
      });
      this.enterRunning(connection.policy);
      cancelProbation = this.startProbation();
      reportStart("running");
      end = await connection.run();
    } catch (error) {
      end = this.endAfterFailedOpen(error);
    }
    cancelProbation?.();
    this.settings.lag.disconnected();

    const mayReconnect = end.reason === "connection" && !this.drainFailure(end.error);
    await connection.close(() => mayReconnect && !this.stopping.signal.aborted);
    if (this.connectedAt !== undefined) this.closed = connection.report();
    this.connection = undefined;
    return end;
  }

  private enterStandby(reason: string): void {
    this.bridge.log.info(`on standby: ${reason}`);
    if (!this.stopping.signal.aborted) this.current = "standby";

    this.wasStandby = true;
    this.lastError = undefined;
    this.settings.health.connected();
    this.settings.lag.clearWaiting();
  }

  private enterRunning(policy: DeliveryPolicy): void {
    if (this.current === "standby") this.bridge.log.info("took over from the previous reader");
    if (!this.stopping.signal.aborted) this.current = "running";

    this.policy = policy;
    this.wasConnected = true;
    this.connectedAt = this.bridge.clock.monotonic();
    this.lastError = undefined;
    this.settings.health.connected();
    this.settings.lag.setReading(!this.isPaused);
  }

  /**
   * Logs the recovery once a new connection has lasted long enough. On an idle source, which makes no progress, there is no
   * other sign of it.
   * @returns A function that cancels the timer, if the route was failing.
   */
  private startProbation(): (() => void) | undefined {
    if (!this.retryLog.isFailing) return undefined;
    return this.bridge.clock.timer(this.settings.health.probationMs, () => this.logRecovery());
  }

  private endAfterFailedOpen(error: unknown): ConnectionEnd {
    if (this.stopping.signal.aborted) return { reason: "stopped" };
    const end = connectionEndOf(error);

    // A continuous route that has connected before retries even a configuration error. The configuration has
    // worked, so it is the environment that has changed, as with a dropped table or a rotated password.
    const retriesAnyError = this.wasConnected && !this.policy.givesUp;
    return end.reason === "failed" && retriesAnyError ? { ...end, reason: "connection" } : end;
  }

  /** Returns the error that fails a drain after a connection error, or `undefined` if the route reconnects. */
  private drainFailure(error: unknown): unknown {
    if (!this.policy.givesUp) return undefined;

    // Wait for an unavailable server until the startup timeout. Waiting would not correct a wrong
    // password or a misspelled name, and repeated logins can lock an account.
    const isUnavailable = UNAVAILABLE_CODES.has(codeOf(error)) || outageOf(error) === "unreachable";
    if (this.isStarting && isUnavailable) return undefined;

    // Reconnect only a drain that has already worked, and only a few times.
    if (this.delivered() === 0 && this.accounting.get("deadLettered") === 0) return error;
    if (this.reconnects < MAX_DRAIN_RECONNECTS) return undefined;
    return coreErrors.DRAIN_GAVE_UP({ reconnects: this.reconnects }, { cause: error });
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
    const advice = outcome === "failed" ? this.adviceFor(error) : this.drops.hint && { hint: this.drops.hint };
    this.resolveDone({
      outcome,
      ...(error === undefined ? {} : { error }),
      ...advice,
      ...abandoned,
      accounting,
      drops,
    });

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
        this.bridge.log.warn(`an observer failed and was removed: ${describeError(error)}`);
      }
    }
  }

  private delivered(): number {
    return this.accounting.get("delivered") + this.accounting.get("replied");
  }

  /** Abandons the batches in flight when the grace period expires. */
  private abort(graceMs: number): void {
    const error = coreErrors.GRACE_OVER({ ms: graceMs });
    this.abandoned ||= this.connection?.unsettled ?? 0;
    this.connection?.abort(error);
    this.bridge.log.warn(error.message);
  }
}

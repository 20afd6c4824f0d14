import {
  AbortScope,
  codeOf,
  describeError,
  findMqbError,
  kindOf,
  type Message,
  type MessageBatch,
  orAborted,
  sleep,
} from "@mqb/sdk";
import {
  Accounting,
  coreErrors,
  createBackoff,
  describeGuarantee,
  roleOf,
  type Route,
  type RouteResult,
  type RouteState,
  type RouteStatus,
  type RunSummary,
  type ScheduleContext,
  type StopOptions,
  within,
} from "@mqb/sdk/unstable";
import { scheduleErrors } from "./errors.ts";
import { type RunClaim, type RunRecord, runRecord } from "./run-record.ts";
import { addTotals, type Totals } from "./totals.ts";

/** The wall clock is read at least this often: it can be adjusted, timers pause in a suspend, and they overflow after 24.8 days. */
const MAX_SLEEP_MS = 60_000;
/** The timeout for reading the last result, storing a result and closing the store. */
const STORE_TIMEOUT_MS = 3000;
const MAX_ERROR_LENGTH = 500;
const STORE_OPTIONS = { purpose: "checkpoint", namespace: "schedules" } as const;

/** One pending run, from its time until its result is stored. */
interface Job {
  /** The latest scheduled time that it covers. A run on demand has none, until one passes. */
  due: number | undefined;
  readonly onDemand: boolean;
  /** Another replica is running. */
  standby: boolean;
  run?: Route;
  /** Why the claim was lost. */
  lost?: Error;
}

/**
 * A route that runs a drain at the times of its `schedule`. Each run is a new route, so nothing but stored state
 * carries over, and no connection is open between runs.
 *
 * idle → active → stopping → ended. While active, there is at most one job: it first claims its time in the store, which
 * may wait for another replica or for the store, and then runs. A time that passes before the run starts becomes the job's
 * time; one that passes during the run is skipped.
 */
export class ScheduledRoute implements Route {
  readonly name: string;
  readonly plan: Route["plan"];
  readonly done: Promise<RouteResult>;

  private readonly schedule: ScheduleContext["schedule"];
  private readonly context: ScheduleContext;
  private readonly stopping = new AbortScope();
  /** Each observer, with the function that removes it from the current run. */
  private readonly observers = new Map<(batch: MessageBatch) => void, (() => void) | undefined>();
  private readonly runs = { completed: 0, failed: 0, skipped: 0 };
  private resolveDone: (result: RouteResult) => void = () => {};
  private result: RouteResult | undefined;
  private totals: Totals = { accounting: new Accounting().snapshot(), drops: [] };
  private reconnects = 0;
  private retries = 0;
  /** What the latest run has left in the store of `retry`. */
  private waiting: RouteStatus["waiting"];
  /** Set from a run whose messages have failed until one that delivers. */
  private attention: RouteStatus["attention"];
  /** Of the run that a stop ended. */
  private abandoned: number | undefined;
  private startedAt: number | undefined;
  private nextAt: number | undefined;
  private job: Job | undefined;
  /** Resolves with the error of the latest job, if it failed. */
  private jobEnded: Promise<unknown> = Promise.resolve();
  private last: RunSummary | undefined;
  private storeError: unknown;
  private isPaused = false;
  private hasStarted = false;

  constructor(context: ScheduleContext) {
    this.name = context.plan.name;
    this.plan = context.plan;
    this.schedule = context.schedule;
    this.context = context;
    this.done = new Promise((resolve) => void (this.resolveDone = resolve));
  }

  get state(): RouteState {
    if (this.result) return this.result.outcome;
    if (this.startedAt === undefined) return "idle";
    if (this.stopping.signal.aborted) return "stopping";
    if (!this.job) return "scheduled";
    const state = this.job.run?.state;
    if (state === "reconnecting" || state === "standby") return state;
    return this.job.standby ? "standby" : "running";
  }

  get hasEnded(): boolean {
    return this.result !== undefined;
  }

  get wasReady(): boolean {
    return this.hasStarted;
  }

  get paused(): boolean {
    return this.isPaused;
  }

  async start(): Promise<"running"> {
    if (this.state !== "idle") throw coreErrors.ALREADY_STARTED({ route: this.name });
    this.startedAt = this.context.clock.now();
    if (this.context.runOnce) {
      this.hasStarted = true;
      void this.begin(undefined).then((error) => this.finish(error));
      return "running";
    }
    this.nextAt = this.schedule.next(this.startedAt);
    const error = await this.readLast();
    if (error !== undefined) {
      this.finish(error);
      throw error;
    }
    this.hasStarted = true;
    void this.followSchedule().then(
      (failure) => this.finish(failure),
      (failure: unknown) => this.finish(failure),
    );
    return "running";
  }

  async stop(options: StopOptions = {}): Promise<RouteResult> {
    this.stopping.abort(coreErrors.STOPPED({ route: this.name }));
    if (this.startedAt === undefined) this.finish(undefined);
    void this.job?.run?.stop(options);
    return await this.done;
  }

  runNow(): void {
    const reject = (reason: string) => coreErrors.CANNOT_RUN({ route: this.name, reason });
    if (this.state !== "scheduled") throw reject(`its state is ${this.state}`);
    if (this.isPaused) throw reject("it is paused");
    void this.begin(undefined);
  }

  pause(): void {
    this.isPaused = true;
    this.job?.run?.pause();
  }

  resume(): void {
    this.isPaused = false;
    this.job?.run?.resume();
  }

  observe(observer: (batch: MessageBatch) => void): () => void {
    if (!this.observers.has(observer)) this.observers.set(observer, this.job?.run?.observe(observer));
    return () => {
      this.observers.get(observer)?.();
      this.observers.delete(observer);
    };
  }

  async inject(message: Message): ReturnType<Route["inject"]> {
    if (this.job?.run) return await this.job.run.inject(message);
    throw coreErrors.CANNOT_INJECT({ route: this.name, reason: "it is between two scheduled runs" });
  }

  reentry(path: string): ReturnType<Route["reentry"]> {
    return this.job?.run?.reentry(path);
  }

  async measureLag(): Promise<void> {
    await this.job?.run?.measureLag();
  }

  status(): RouteStatus {
    const { state, last, nextAt, startedAt } = this;
    const run = this.job?.run?.status();
    const failure = this.failure();
    const { error, errorCode } = run?.error === undefined ? (failure ?? {}) : run;
    // Every run connects first, which is no reason to fail a health probe.
    const isRunHealthy = !run || run.healthy || (run.state === "connecting" && run.error === undefined);
    return {
      name: this.name,
      guarantee: this.plan.guarantee.level,
      guaranteeReason: describeGuarantee(this.plan.guarantee),
      inFlight: { batches: 0, bytes: 0 },
      ...(!this.hasEnded && { lag: { oldestAgeMs: 0 } }),
      ...(this.waiting && { waiting: this.waiting }),
      ...(this.attention && roleOf(this) === "leader" && !this.hasEnded && { attention: this.attention }),
      ...run,
      role: roleOf(this),
      ...(run ? addTotals(this.totals, run) : this.totals),
      // A run reports `reconnecting` also while its open target refuses connections.
      state: state === "running" && run?.state === "reconnecting" ? run.state : state,
      healthy: state !== "idle" && !failure && isRunHealthy,
      ...(error !== undefined && { error }),
      ...(errorCode !== undefined && { errorCode }),
      reconnects: this.reconnects + (run?.reconnects ?? 0),
      retries: this.retries + (run?.retries ?? 0),
      ...(startedAt !== undefined && { startedAt }),
      schedule: { cron: this.schedule.cron, timezone: this.schedule.timezone, nextAt, last, runs: { ...this.runs } },
    };
  }

  private failure(): Pick<RunSummary, "error" | "errorCode"> | undefined {
    const error = this.result?.error ?? this.storeError;
    if (error !== undefined) return this.describe(error);
    return this.last?.outcome === "failed" ? this.last : undefined;
  }

  /** Resolves after the last job, with its error if the end of the schedule or a stop makes that the route's result. */
  private async followSchedule(): Promise<unknown> {
    const { clock, log } = this.context;
    const { signal } = this.stopping;
    if (this.nextAt === undefined) log.warn("the schedule has no time in the future");
    else log.info(`the first run is at ${new Date(this.nextAt).toISOString()}`);
    while (this.nextAt !== undefined && !signal.aborted) {
      const due = this.nextAt;
      const now = clock.now();
      if (now < due) await sleep(clock, Math.min(due - now, MAX_SLEEP_MS), signal);
      else {
        this.nextAt = this.schedule.next(now);
        this.onDue(due);
      }
    }
    return this.job ? await this.jobEnded : undefined;
  }

  private onDue(due: number): void {
    const { job } = this;
    if (job) job.due = due;
    if (job?.run || this.isPaused) {
      this.runs.skipped += 1;
      const reason = this.isPaused ? "the route is paused" : "the previous run has not ended";
      this.context.log.warn(`skipped the run at ${new Date(due).toISOString()}: ${reason}`);
    } else if (!job) void this.begin(due);
  }

  private begin(due: number | undefined): Promise<unknown> {
    const job: Job = { due, onDemand: due === undefined, standby: false };
    this.job = job;
    this.jobEnded = this.work(job).finally(() => {
      if (this.job === job) this.job = undefined;
    });
    return this.jobEnded;
  }

  /** Retries while the store is unavailable, because the next time may be far away. Resolves with the job's error. */
  private async work(job: Job): Promise<unknown> {
    if (this.schedule.store === undefined) return await this.run(job, undefined);
    const { signal } = this.stopping;
    const backoff = createBackoff(this.plan.options.reconnectIntervalMs);
    do {
      try {
        return await this.withRecord(signal, (record) => this.claimAndRun(job, record));
      } catch (cause) {
        if (signal.aborted) break;
        this.storeError = scheduleErrors.STORE({ route: this.name }, { cause });
        this.logFailure(this.storeError);
        if (this.context.runOnce) return this.storeError;
      }
    } while (await sleep(this.context.clock, backoff.next(), signal));
    return undefined;
  }

  private async claimAndRun(job: Job, record: RunRecord): Promise<unknown> {
    const { signal } = this.stopping;
    const onStandby = (): void => {
      this.storeError = undefined;
      job.standby = true;
    };
    const onLost = (error: Error): void => {
      job.lost = error;
      void job.run?.stop({ graceMs: 0 });
    };
    for (;;) {
      const due = job.onDemand ? undefined : job.due;
      const claim = await record.claim({ due, signal, onStandby, onLost });
      this.storeError = undefined;
      job.standby = false;
      if ("finish" in claim) return await this.run(job, claim);
      this.last = claim;
      if (job.due !== due) continue;
      this.context.log.info(`the run of another replica ${claim.outcome}`);
      this.job = undefined;
      return undefined;
    }
  }

  /** Runs one drain and records its result. Resolves with its error, and never rejects. */
  private async run(job: Job, claim: RunClaim | undefined): Promise<unknown> {
    const { clock, log } = this.context;
    const startedAt = clock.now();
    const run = this.context.createRun();
    job.run = run;
    if (this.isPaused) run.pause();
    for (const observer of this.observers.keys()) this.observers.set(observer, run.observe(observer));
    if (this.stopping.signal.aborted) await run.stop();
    // A run logs its failure itself, unless it fails to start.
    else await run.start().catch((cause: unknown) => run.state === "failed" && this.logFailure(cause));
    const result = await run.done;
    const error = job.lost ?? this.errorOf(result);
    if (error !== undefined && error !== result.error) this.logFailure(error);
    const { received, delivered, replied, filtered, deadLettered, rejected, dropped } = result.accounting;
    const outcome = error === undefined ? result.outcome : "failed";
    const counts = { received, delivered: delivered + replied };
    const summary = { startedAt, endedAt: clock.now(), outcome, ...counts, ...this.describe(error) };
    log.info(`the run ${outcome}`, counts);
    // Another replica takes over a run that was interrupted.
    const isInterrupted = this.stopping.signal.aborted && result.outcome !== "completed";
    if (claim) await this.tryStore("store the result", claim.finish(summary, isInterrupted ? undefined : job.due));
    this.last = summary;
    if (counts.delivered > 0) this.attention = undefined;
    else if (deadLettered + rejected + dropped > filtered)
      this.attention = { reason: "rejecting", message: "The latest messages have failed." };
    if (isInterrupted) this.abandoned = result.abandoned;
    if (outcome !== "stopped") this.runs[outcome] += 1;
    this.totals = addTotals(this.totals, result);
    this.reconnects += run.status().reconnects;
    this.retries += run.status().retries ?? 0;
    this.waiting = run.status().waiting ?? this.waiting;
    for (const observer of this.observers.keys()) this.observers.set(observer, undefined);
    this.job = undefined;
    return error;
  }

  private errorOf({ outcome, error, drops }: RouteResult): unknown {
    if (outcome === "failed") return error;
    const lost = drops.filter((drop) => !drop.tolerated);
    if (outcome === "stopped" || lost.length === 0) return undefined;
    return scheduleErrors.RUN_DROPPED({
      count: lost.reduce((sum, { count }) => sum + count, 0),
      cause: lost[0]!.cause,
    });
  }

  /** The text is redacted, because it is stored. */
  private describe(cause: unknown): Pick<RunSummary, "error" | "errorCode"> {
    if (cause === undefined) return {};
    const text = describeError(cause);
    const errorCode = codeOf(cause);
    return { error: (this.context.redact?.(text) ?? text).slice(0, MAX_ERROR_LENGTH), ...(errorCode && { errorCode }) };
  }

  /** Reads the result of the latest run of any replica. Resolves with the error if the store is misconfigured. */
  private async readLast(): Promise<unknown> {
    if (this.schedule.store === undefined) return undefined;
    let invalid: unknown;
    const reading = this.withRecord(this.stopping.signal, async (record) => {
      const last = await record.last();
      this.last ??= last;
    }).catch((error: unknown) => {
      if (kindOf(error, "connection") === "config") invalid = error;
      else if (!this.stopping.signal.aborted) throw error;
    });
    await this.tryStore("read the last result", reading);
    return invalid;
  }

  private async withRecord<T>(signal: AbortSignal, use: (record: RunRecord) => Promise<T>): Promise<T> {
    const { clock, log } = this.context;
    const opening = this.context.openStore(this.schedule.store!, STORE_OPTIONS);
    try {
      return await use(runRecord(await orAborted(opening, signal), { route: this.name, clock, log }));
    } finally {
      const closing = opening.then((store) => store.close()).catch(() => {});
      await within(clock, STORE_TIMEOUT_MS, closing);
    }
  }

  /** Waits for an operation on the store whose failure only deserves a warning. */
  private async tryStore(action: string, operation: Promise<void>): Promise<void> {
    const { clock, log } = this.context;
    const reason = await within(clock, STORE_TIMEOUT_MS, operation).then(
      (isDone) => (isDone ? undefined : "its store did not respond"),
      describeError,
    );
    if (reason !== undefined) log.warn(`failed to ${action} of its schedule: ${reason}`);
  }

  private logFailure(error: unknown): void {
    const hint = findMqbError(error, (link) => link.hint !== undefined)?.hint;
    this.context.log.error(`failed: ${describeError(error)}`, hint === undefined ? undefined : { hint });
  }

  private finish(error: unknown): void {
    if (this.result) return;
    const outcome = this.stopping.signal.aborted ? "stopped" : "completed";
    const totals = { ...this.totals, ...(this.abandoned !== undefined && { abandoned: this.abandoned }) };
    this.result = error === undefined ? { outcome, ...totals } : { outcome: "failed", error, ...totals };
    this.nextAt = undefined;
    this.resolveDone(this.result);
  }
}

import { setMaxListeners } from "node:events";
import { closeEndpoint, type LetterWrites } from "./open/close.ts";
import { receivesAfter } from "./open/context.ts";
import { openConsumer, openPublisher, reserveInput } from "./open/open.ts";
import { GuardedKeys } from "./open/provenance.ts";
import { type Reentry, shareForReplay } from "./open/reentry.ts";
import type { BridgeScope, OpenScope } from "./open/scope.ts";
import { afterOpen } from "../config/delivery-policy.ts";
import { overwrites } from "../config/order.ts";
import type { ResolvedEndpoint } from "../config/resolve.ts";
import { withDescendants } from "../config/stored-positions.ts";
import { orAborted } from "../contract/abort.ts";
import type { Closing } from "../contract/context.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import type { Consumer, EndpointStatus, Publisher } from "../contract/endpoint.ts";
import type { RouteStep } from "../contract/failures.ts";
import type { FieldChecks } from "../contract/field-checks.ts";
import type { Session } from "../contract/session.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, describeError } from "../errors/mqb-error.ts";
import { markOrigin } from "../errors/step.ts";
import type { MessageBatch } from "../message/batch.ts";
import { idleTimer } from "../util/async.ts";
import { HANDLER, progressAt } from "./failure/passed-steps.ts";
import { RouteRequests, sendsErrorReplies } from "./failure/requests.ts";
import { LETTERS_PATH, RouteLetters } from "./failure/route-letters.ts";
import type { RouteContext } from "./flow/context.ts";
import { keyReaderOf } from "./handler/handler.ts";
import { throughHandler } from "./handler/replay.ts";
import { Pump } from "./pump.ts";
import { Injector } from "./source/injector.ts";
import { RouteLoad } from "./source/load.ts";
import { AckGate } from "./state/ack-gate.ts";
import { Assignments } from "./state/assignment.ts";
import { Pacer } from "./state/pacer.ts";
import { type ConnectionEnd, isFailure } from "./state/phase.ts";
import { Accounting } from "./status/accounting.ts";
import type { ConnectionReport } from "./status/report.ts";

const ENDPOINT_OF_STEP = { input: "the source", handler: "the dead-letter endpoint", output: "the target" };

/** Settings shared by all connections of a route. */
export interface ConnectionSettings extends RouteContext {
  /** The counters of the route. */
  readonly accounting: Accounting;
  readonly bridge: BridgeScope;
  /** See `RouteRunOptions.interactive`. */
  readonly interactive: boolean;
  readonly fieldChecks: FieldChecks["atEnd"];
  readonly stopRequest: () => Closing["stopRequest"];
  /** See `RouteRunOptions.requireColumns`. */
  readonly requireColumns: FieldChecks["columns"];
  /** See `RouteRunOptions.failIfStuck`. */
  readonly failIfStuck: boolean;
  /** By path; outlives the connection. */
  readonly sessions: Map<string, Session>;
  readonly letterWrites: LetterWrites;
}

/**
 * One attempt to connect: it opens the endpoints, runs a `Pump` between them, and closes them. It is never reused.
 *
 * `open` → `run` → `close`. A failed `open` skips `run`. `stop` and `abort` may be called at any time.
 *
 * Invariants:
 * - The output opens before the input and closes after it, so nothing is read that could not be written.
 * - `policy` does not change after `open`.
 * - After `close`, no message is in flight, and late results no longer reach the route's counters.
 */
export class Connection {
  policy: DeliveryPolicy;
  readonly injector: Injector | undefined;
  readonly reentries: Map<string, Reentry> | undefined;
  private readonly settings: ConnectionSettings;
  private readonly scope: OpenScope;
  private readonly assignments: Assignments;
  private readonly pacer: Pacer;
  private readonly letters: RouteLetters;
  private readonly load: RouteLoad | undefined;
  /** Aborted when opening is canceled, and after the endpoints are closed. */
  private readonly lifetime = new AbortController();
  /** Aborted when the grace period of a stop has expired. */
  private readonly aborting = new AbortController();
  /** The step whose endpoint is opening, or was opened last. */
  private opening: RouteStep = "input";
  /** Set by `close`. */
  private willReconnect: (() => boolean) | undefined;
  private reachedEnd = false;
  /** Set while the input is opening. */
  private standby: ((reason: string) => () => void) | undefined;
  private pump: Pump | undefined;
  private consumer: Consumer | undefined;
  private publisher: Publisher | undefined;

  constructor(settings: ConnectionSettings) {
    const { plan, bridge, clock, interactive } = settings;
    this.settings = settings;
    this.policy = plan.delivery;

    // Nested endpoints open concurrently, and Node warns above ten listeners.
    setMaxListeners(0, this.lifetime.signal);

    // Use separate counters, so that late updates from an aborted connection can be ignored.
    const requests = sendsErrorReplies(plan) ? new RouteRequests(plan, bridge) : undefined;
    const accounting = new Accounting(settings.accounting, { requests });

    this.injector = interactive ? new Injector(accounting) : undefined;
    this.reentries = interactive ? new Map() : undefined;
    this.load = plan.load && new RouteLoad(plan, accounting);
    this.assignments = new Assignments(plan.delivery, clock);
    this.pacer = new Pacer(plan, this.assignments, clock);
    this.scope = this.createScope(accounting, requests);
    this.letters = new RouteLetters(settings, this.scope);
  }

  /** The number of messages in the batches in flight. */
  get unsettled(): number {
    return this.pump?.context.inFlight.messages ?? 0;
  }

  report(): ConnectionReport {
    const { inFlight, progress, watchdog } = this.pump?.context ?? {};
    let output = statusOf(this.publisher);
    if (output?.healthy === false && watchdog?.isFailureStale) {
      const { error: _, ...others } = output;
      output = { ...others, healthy: true };
    }

    return {
      inFlight: { batches: inFlight?.batches ?? 0, bytes: inFlight?.bytes ?? 0 },
      input: statusOf(this.consumer),
      output,
      overdue: watchdog?.overdue,
      nackError: progress?.lastError,
    };
  }

  /**
   * Opens the output, the dead-letter endpoint and the input.
   * @param timeoutMs For all of them together. Only the time in which the process is idle counts.
   * @param lastError Why the previous attempt failed. It becomes the cause of a timeout.
   * @param onStandby Called when the input starts to wait for another process, which suspends the timeout.
   * @throws The error of the endpoint or middleware, or a timeout. The caller must still call `close`.
   */
  async open(timeoutMs: number, lastError: unknown, onStandby: (reason: string) => void): Promise<void> {
    const { plan, health } = this.settings;
    const cancelTimeout = this.startOpenTimeout(timeoutMs, lastError, onStandby);

    try {
      reserveInput(plan.input, this.scope);
      await this.openSinks();

      this.opening = "input";
      const deadLetters = this.letters.forInput;
      const inputScope = { ...this.scope, keepsOrder: plan.order.scope !== "none", deadLetters };
      this.consumer = await openConsumer(plan.input, inputScope, this.injector);
      this.policy = this.policyFor(this.consumer);
    } catch (error) {
      if (codeOf(error) !== coreErrors.STOPPED.code) health.openFailed(error, { step: this.opening });
      throw error;
    } finally {
      cancelTimeout();
    }
  }

  /** Moves messages until something ends the connection. After an orderly end, it flushes and commits a load. Never rejects. */
  async run(): Promise<ConnectionEnd> {
    const error = this.scope.fieldChecks?.atStart.size ? await this.checkColumns() : undefined;
    let end: ConnectionEnd = error ? { reason: "failed", error } : await this.startPump().run();

    if (!isFailure(end) && !this.aborting.signal.aborted) end = await this.flush(end);
    if (this.load) end = await this.load.finish(end, this.aborting.signal);

    this.reachedEnd &&= !isFailure(end);
    return end;
  }

  /** Wakes the batches whose retries a pause has held. */
  resume(): void {
    for (const batch of this.assignments.current.batches) batch.wake();
  }

  /** Cancels opening, or stops reading and lets the batches in flight finish. See `Pump.windDown`. */
  stop(windDownMs: number, successor?: Promise<void>): void {
    if (this.pump) this.pump.windDown(windDownMs, successor);
    else this.lifetime.abort(coreErrors.STOPPED({ route: this.settings.plan.name }));
  }

  /** Abandons the batches in flight, so that a stuck endpoint cannot block shutdown. */
  abort(reason: unknown): void {
    this.aborting.abort(reason);
    this.pump?.abort(reason);
  }

  /**
   * Closes each endpoint with a timeout, and counts the remaining messages as nacked or dropped. Never rejects.
   * @param willReconnect Its result can change while the endpoints close, because the route may be stopped.
   */
  async close(willReconnect: () => boolean): Promise<void> {
    const { scope } = this;
    this.willReconnect = willReconnect;
    this.reentries?.clear();
    scope.acks.deferredAcks?.cancelTimers();

    // The dead-letter endpoint closes last, because a source that cannot redeliver writes its buffer there.
    const { letterWrites } = this.settings;
    if (this.consumer) await closeEndpoint(this.consumer, "source", { ...scope, letterWrites });
    if (this.publisher) await closeEndpoint(this.publisher, "target", scope);
    await this.letters.close();

    this.assignments.cancelTimer();
    this.settings.attempts.disconnected();
    this.settleRemaining();

    const stopped = coreErrors.STOPPED({ route: scope.route });
    this.injector?.close(this.pump?.context.progress.lastError ?? stopped);
    this.lifetime.abort(stopped);
  }

  /** Describes this connection to its endpoints and middlewares. Each of them gets an `OpenContext` that is derived from it. */
  private createScope(accounting: Accounting, requests: RouteRequests | undefined): OpenScope {
    const { settings } = this;
    const { plan, bridge, clock, handler } = settings;
    const { exitOnEmpty: draining, drainEnd, allowFaultInjection, requiredDelivery } = plan.options;
    const source = plan.input.input;
    const remaining = settings.remaining();

    // The route itself keeps the order of each key, but it cannot see a failure that a middleware retries or merges.
    // Nor can it see the order within one write, which matters if that replaces records.
    const hidesOrder = hasLayers(plan.output) || (plan.retry?.key !== undefined && overwrites(plan.output.output));
    const keepsOrder = plan.order.scope === "all" || (plan.order.scope === "key" && hidesOrder);
    const deferrals = withDescendants(plan.output).map(({ output }) => output?.defersAcks);
    const defersAcks = !plan.load && deferrals.some(Boolean);
    const isBrief = !deferrals.includes(true);
    const mayChangeMessages = handler !== undefined || plan.input.definition.structural;

    return {
      bridge,
      route: plan.name,
      signal: this.lifetime.signal,
      sessions: settings.sessions,
      closing: () => this.closing(this.willReconnect?.()),

      routeInput: source,
      routeOutput: plan.output.output,
      drain: draining ? { endsAtBacklog: drainEnd === "backlog" } : undefined,
      messageLimit: Number.isFinite(remaining) ? remaining : undefined,
      positions: plan.positions,
      failsToRoute: !plan.deadLetter,
      keepsOrder,
      hasKeyOrder: keyReaderOf(plan) !== undefined || source.changes || source.keepsOrder !== undefined,
      allowFaultInjection,
      hasHandler: handler !== undefined,

      accounting,
      requests,
      retries: plan.delivery.retries ? settings.attempts : undefined,
      pacer: this.pacer,
      reentries: this.reentries,
      progressAt: (path) => progressAt(plan, path),
      handlerWrappers: new Map(),
      guarded: new GuardedKeys(bridge.log),
      fieldChecks: { columns: settings.requireColumns, atStart: new Set(), atEnd: settings.fieldChecks },
      isOpening: () => !this.pump,

      acks: {
        deferredAcks: defersAcks ? new AckGate(clock, { listener: source.listener, draining, isBrief }) : undefined,
        load: this.load,
        positionLink: plan.storedPositions && { ...plan.storedPositions, leader: undefined, sinks: new Set() },
        ownership: this.assignments,
        standby: (reason) => this.standby?.(reason) ?? (() => {}),
      },
      tables: {
        describeInput: handler ? undefined : async (table) => (await this.consumer?.describe?.(table)) ?? [],
        peekInput: handler ? undefined : (messages, bytes) => this.peek(messages, bytes),
        receives: mayChangeMessages ? "some" : receivesAfter(plan.input.middlewares, "all"),
        requiredDelivery,
      },
    };
  }

  /**
   * Aborts the opening after a timeout. `standby` suspends it, and it then starts again in full.
   * @returns A function that cancels the timeout, and ends the time in which the input may go on standby.
   */
  private startOpenTimeout(timeoutMs: number, lastError: unknown, onStandby: (reason: string) => void): () => void {
    const { plan, clock } = this.settings;
    const fullMs = Math.max(timeoutMs, plan.options.startupTimeoutMs);
    // Skip an earlier timeout, or the text would grow with each attempt.
    const cause = codeOf(lastError) === coreErrors.START_TIMEOUT.code ? (lastError as Error).cause : lastError;

    const expire = (): void => {
      const params = { ms: Math.round(fullMs), waitingFor: ENDPOINT_OF_STEP[this.opening] };
      const error = coreErrors.START_TIMEOUT(params, cause === undefined ? {} : { cause });
      // The cause may have come from a middleware that this attempt has not reached.
      markOrigin(error, "");
      this.lifetime.abort(error);
    };
    let cancel = idleTimer(clock, Math.max(1, timeoutMs), expire);

    this.standby = (reason) => {
      cancel();
      onStandby(reason);
      return () => {
        if (this.standby) cancel = idleTimer(clock, Math.max(1, fullMs), expire);
      };
    };

    return () => {
      this.standby = undefined;
      cancel();
    };
  }

  /** Opens the output and the dead letters. */
  private async openSinks(): Promise<void> {
    const { plan, handler } = this.settings;
    const { reentries, scope } = this;

    this.opening = "output";
    this.publisher = await openPublisher(plan.output, scope);

    this.opening = "handler";
    await this.letters.open();
    if (!reentries) return;

    // Let a replay pass the dead letters to the output, or through the handler first.
    const target = { path: LETTERS_PATH, below: plan.output.output, tables: scope.tables };
    this.publisher = shareForReplay(this.publisher, target, reentries, scope.acks.deferredAcks);
    if (handler) reentries.set(HANDLER, { send: throughHandler(reentries.get(LETTERS_PATH)!, handler, plan) });
  }

  private policyFor({ finite, acksIndividually, stopReceiving }: Consumer): DeliveryPolicy {
    const { plan, bridge, failIfStuck } = this.settings;
    const { limitsDeliveries } = this.scope.accounting.policy;
    const canUnsubscribe = stopReceiving !== undefined;
    const policy = afterOpen(plan, { finite, acksIndividually, limitsDeliveries, canUnsubscribe, failIfStuck });
    return bridge.reuseBuffers ? policy : { ...policy, recyclesBuffers: false };
  }

  /**
   * Runs the checks of the input's columns, and returns the first error. It ignores a stop and a failure of the input, which the
   * pump then reports.
   */
  private async checkColumns(): Promise<Error | undefined> {
    for (const check of this.scope.fieldChecks?.atStart ?? []) {
      const error = await orAborted(check(), this.lifetime.signal).catch(() => undefined);
      if (error) return error;
    }
    return undefined;
  }

  private startPump(): Pump {
    const { consumer, publisher, scope, policy, assignments, pacer, injector } = this;
    if (!consumer || !publisher) throw new Error("the connection is not open");

    this.pump = new Pump(this.load?.wrap(consumer) ?? consumer, publisher, {
      ...this.settings,
      policy,
      assignments,
      pacer,
      deadLetters: this.letters.writer,
      injector,
      accounting: scope.accounting,
      handlerWrappers: scope.handlerWrappers,
      gate: scope.acks.deferredAcks,
      closed: this.lifetime.signal,
    });

    // The route was stopped after the input had opened, but before there was a pump to tell.
    if (this.lifetime.signal.aborted) this.pump.stop();
    return this.pump;
  }

  /** Flushes the sinks and runs the final checks of fields. Returns `end`, or the failure that replaces it. */
  private async flush(end: ConnectionEnd): Promise<ConnectionEnd> {
    const { fieldChecks } = this.settings;
    try {
      const flushes = [this.publisher, this.letters.endpoint].map(async (sink) => await sink?.flush?.());
      await orAborted(Promise.all(flushes), this.aborting.signal);
      this.reachedEnd = end.reason === "drained" || end.reason === "end";

      const error = Array.from(fieldChecks?.checks ?? [], (check) => check()).find(Boolean);
      return error ? { reason: "failed", error } : end;
    } catch (cause) {
      return { reason: "failed", error: coreErrors.FLUSH_FAILED({}, { cause }) };
    }
  }

  /**
   * Reads ahead, so that a sink can infer column types before its first write.
   *
   * It returns no batches unless the input ends and can be read again, like a file. On a queue, reading ahead would use up
   * delivery attempts. On a change stream, the sample would mix tables.
   */
  private async peek(messages: number, bytes: number): Promise<readonly MessageBatch[]> {
    return this.policy.mayReadAhead && this.pump ? await this.pump.peek(messages, bytes) : [];
  }

  /** Counts the messages that are still in flight as nacked. If the source cannot redeliver them, it logs and counts a loss. */
  private settleRemaining(): void {
    const { plan, log } = this.settings;
    const { accounting } = this.scope;
    const redelivers = this.policy.afterNack !== "lost";

    const count = accounting.get("inFlight");
    if (count > 0 && !redelivers)
      log.error(`${count} messages were read and not delivered; the source ${plan.input.label} cannot redeliver them`);
    accounting.close(redelivers);
  }

  /**
   * Implements `OpenContext.closing`.
   * @param willReconnect `undefined` until `close` is called.
   */
  private closing(willReconnect: boolean | undefined): Closing | undefined {
    const state = { stopRequest: this.settings.stopRequest(), stoppedReading: this.scope.accounting.isClosing };

    if (willReconnect) return { reason: "reconnect", ...state };
    if (this.reachedEnd) return { reason: "end", ...state };
    if (state.stopRequest) return { reason: "stop", ...state };
    return state.stoppedReading || willReconnect === false ? { reason: "other", ...state } : undefined;
  }
}

/** Returns the status of an endpoint. One whose `status` throws is unhealthy. */
function statusOf(endpoint: Consumer | Publisher | undefined): EndpointStatus | undefined {
  try {
    return endpoint?.status?.();
  } catch (error) {
    return { healthy: false, target: "", error: describeError(error) };
  }
}

/** Whether a middleware or a nested endpoint lies between the route and its sink. */
function hasLayers({ middlewares, children }: ResolvedEndpoint): boolean {
  return middlewares.length > 0 || children.length > 0;
}

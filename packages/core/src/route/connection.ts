import { setMaxListeners } from "node:events";
import { closeEndpoint } from "../bridge/close.ts";
import { ownContext, receivesAfter, withoutLinks } from "../bridge/context.ts";
import { openConsumer, openPublisher, reserveInput } from "../bridge/open.ts";
import { GuardedKeys } from "../bridge/provenance.ts";
import { type Reentry, shareForReplay } from "../bridge/reentry.ts";
import type { BridgeScope, OpenScope } from "../bridge/scope.ts";
import { writesLetterRecords } from "../config/check-dead-letter.ts";
import { afterOpen } from "../config/delivery-policy.ts";
import type { ResolvedEndpoint } from "../config/resolve.ts";
import { withDescendants } from "../config/stored-positions.ts";
import { orAborted } from "../contract/abort.ts";
import type { Closing } from "../contract/context.ts";
import type { DeliveryPolicy } from "../contract/delivery-policy.ts";
import { failed } from "../contract/disposition.ts";
import type { Consumer, EndpointStatus, Publisher } from "../contract/endpoint.ts";
import type { DeadLetters } from "../contract/failures.ts";
import type { Session } from "../contract/session.ts";
import type { FieldChecks } from "../contract/unstable-context.ts";
import { coreErrors } from "../errors/errors.ts";
import { codeOf, describeError } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import { idleTimer } from "../util/async.ts";
import { DeadLetterWriter } from "./failure/dead-letters.ts";
import { RouteRequests, sendsErrorReplies } from "./failure/requests.ts";
import type { RouteContext } from "./flow/context.ts";
import { throughHandler } from "./handler/replay.ts";
import { Pump } from "./pump.ts";
import { Injector } from "./source/injector.ts";
import { RouteLoad } from "./source/load.ts";
import { AckGate } from "./state/ack-gate.ts";
import { Assignments } from "./state/assignment.ts";
import { Pacer } from "./state/pacer.ts";
import { type ConnectionEnd, isFailure } from "./state/phase.ts";
import { Accounting } from "./status/accounting.ts";
import type { FailureLocation, RouteStatus } from "./status/status.ts";

export const NO_LOAD = { batches: 0, bytes: 0 };
const ENDPOINT_OF_STEP = { input: "the input", handler: "the dead-letter endpoint", output: "the output" };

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
  readonly requireColumns: boolean;
  /** See `RouteRunOptions.failIfStuck`. */
  readonly failIfStuck: boolean;
  /** By path; outlives the connection. */
  readonly sessions: Map<string, Session>;
}

/** A single connection attempt: opens the endpoints, runs a pump and closes the endpoints. */
export class Connection {
  /** Final once `open` has resolved. */
  policy: DeliveryPolicy;
  readonly injector: Injector | undefined;
  readonly reentries: Map<string, Reentry> | undefined;
  private readonly settings: ConnectionSettings;
  private readonly scope: OpenScope;
  private readonly assignments: Assignments;
  private readonly pacer: Pacer;
  private readonly load: RouteLoad | undefined;
  /** Aborted when opening is canceled, and after the endpoints are closed. */
  private readonly lifetime = new AbortController();
  private readonly aborting = new AbortController();
  private readonly failedMiddlewares = new Map<unknown, string>();
  /** Set by `close`. */
  private willReconnect: (() => boolean) | undefined;
  private reachedEnd = false;
  /** Set while the input is opening. */
  private standby: ((reason: string) => () => void) | undefined;
  private pump: Pump | undefined;
  private consumer: Consumer | undefined;
  private publisher: Publisher | undefined;
  private deadLetter: Publisher | undefined;
  private deadLetters: DeadLetterWriter | undefined;

  constructor(settings: ConnectionSettings) {
    this.settings = settings;
    this.policy = settings.plan.delivery;
    const requests = sendsErrorReplies(settings.plan) ? new RouteRequests(settings.plan, settings.bridge) : undefined;
    // Separate counters, so that late updates from an aborted connection can be ignored.
    const accounting = new Accounting(settings.accounting, { requests });
    const { plan, bridge, sessions } = settings;
    const { exitOnEmpty: draining, allowFaultInjection, requiredDelivery } = plan.options;
    const { signal } = this.lifetime;
    // Nested endpoints open concurrently, and Node warns above ten listeners.
    setMaxListeners(0, signal);
    this.injector = settings.interactive ? new Injector(accounting) : undefined;
    this.reentries = settings.interactive ? new Map() : undefined;
    this.load = plan.load && new RouteLoad(plan, accounting);
    const defersAcks = !plan.load && withDescendants(plan.output).some(({ output }) => output?.defersAcks);
    const { listener } = plan.input.input!;
    this.assignments = new Assignments(plan.delivery, bridge.clock);
    this.pacer = new Pacer(plan, this.assignments, bridge.clock);
    this.scope = {
      pacer: this.pacer,
      requests,
      handlerWrappers: new Map(),
      retries: plan.delivery.retries ? settings.attempts : undefined,
      reentries: this.reentries,
      onMiddlewareFailed: (error, path) => void (this.pump ?? this.failedMiddlewares.set(error, path)),
      guarded: new GuardedKeys(bridge.log),
      bridge,
      route: plan.name,
      signal,
      drain: draining ? { endsAtBacklog: plan.options.drainEnd === "backlog" } : undefined,
      messageLimit: Number.isFinite(settings.remaining()) ? settings.remaining() : undefined,
      fieldChecks: fieldChecksFor(settings),
      allowFaultInjection,
      positions: plan.positions,
      accounting,
      routeInput: plan.input.input!,
      routeOutput: plan.output.output!,
      failsToRoute: !plan.deadLetter,
      // The route itself keeps the order of each key, but it cannot see a failure that a middleware retries or merges.
      keepsOrder: plan.order.scope === "all" || (plan.order.scope === "key" && hasLayers(plan.output)),
      hasKeyOrder:
        plan.handler?.keyOf !== undefined || plan.input.input!.changes || plan.input.input!.keepsOrder !== undefined,
      sessions,
      closing: () => this.closing(this.willReconnect?.()),
      acks: {
        deferredAcks: defersAcks ? new AckGate(bridge.clock, { listener, draining }) : undefined,
        load: this.load,
        positionLink: plan.storedPositions && { ...plan.storedPositions, leader: undefined, sinks: new Set() },
        ownership: this.assignments,
        standby: (reason) => this.standby?.(reason) ?? (() => {}),
      },
      tables: {
        describeInput: settings.handler ? undefined : async (table) => (await this.consumer?.describe?.(table)) ?? [],
        peekInput: settings.handler ? undefined : (messages, bytes) => this.peek(messages, bytes),
        receives:
          settings.handler || plan.input.definition.structural ? "some" : receivesAfter(plan.input.middlewares, "all"),
        requiredDelivery,
      },
    };
  }

  get lastError(): unknown {
    return this.pump?.context.progress.lastError;
  }

  /** The number of messages in the batches in flight. */
  get unsettled(): number {
    return this.pump?.context.inFlight.messages ?? 0;
  }

  get problem(): string | undefined {
    return this.pump?.context.watchdog.problem;
  }

  status(): Pick<RouteStatus, "inFlight" | "input" | "output"> {
    const input = statusOf(this.consumer);
    const output = statusOf(this.publisher);
    const { batches, bytes } = this.pump?.context.inFlight ?? NO_LOAD;
    return { inFlight: { batches, bytes }, ...(input ? { input } : {}), ...(output ? { output } : {}) };
  }

  /** The side that is stuck or reports itself as unhealthy. */
  unhealthyStep({ input, output }: Pick<RouteStatus, "input" | "output">): FailureLocation["step"] {
    if (this.pump?.context.watchdog.problem !== undefined) return this.pump.context.watchdog.step;
    if (output?.healthy === false) return "output";
    return input?.healthy === false ? "input" : undefined;
  }

  /**
   * Opens both ends. Rejects with the cause, or with a timeout that has `lastError` as its cause.
   * @param onStandby Called when the input starts to wait for another process, which suspends the timeout.
   */
  async open(ms: number, lastError: unknown, onStandby: (reason: string) => void): Promise<void> {
    const { plan, bridge } = this.settings;
    const { name: route, options } = plan;
    let step: keyof typeof ENDPOINT_OF_STEP = "input";
    const expire = (): void => {
      const params = {
        route,
        ms: Math.max(Math.round(ms), options.startupTimeoutMs),
        waitingFor: ENDPOINT_OF_STEP[step],
      };
      this.lifetime.abort(coreErrors.START_TIMEOUT(params, lastError === undefined ? {} : { cause: lastError }));
    };
    let cancel = idleTimer(bridge.clock, Math.max(1, ms), expire);
    this.standby = (reason) => {
      cancel();
      onStandby(reason);
      return () => {
        if (this.standby) cancel = idleTimer(bridge.clock, Math.max(1, ms, options.startupTimeoutMs), expire);
      };
    };
    try {
      reserveInput(plan.input, this.scope);
      step = "output";
      // Open the output first, so that nothing is consumed while it is unavailable.
      this.publisher = await openPublisher(plan.output, this.scope);
      if (plan.deadLetter) {
        step = "handler";
        const { publisher, writer, path } = await this.openDeadLetter(plan.deadLetter, this.scope);
        this.deadLetter = publisher;
        this.deadLetters = writer;
        if (this.reentries) this.publisher = this.withReentries(this.publisher, path, this.reentries);
      }
      step = "input";
      const deadLetters = this.deadLetters && { write: this.writeInputLetters };
      const inputScope = { ...this.scope, keepsOrder: plan.order.scope !== "none", deadLetters };
      this.consumer = await openConsumer(plan.input, inputScope, this.injector);
      this.policy = this.policyFor(this.consumer);
    } catch (error) {
      const middleware = this.failedMiddlewares.get(error);
      if (codeOf(error) !== coreErrors.STOPPED.code)
        this.settings.health.openFailed(error, { step, ...(middleware !== undefined && { middleware }) });
      throw error;
    } finally {
      this.standby = undefined;
      cancel();
    }
  }

  /** Lets a replay pass the letters of the route's `dead_letter` to its output, or through its handler first. */
  private withReentries(output: Publisher, path: string, reentries: Map<string, Reentry>): Publisher {
    const { plan, handler } = this.settings;
    const shared = shareForReplay(
      output,
      { path, below: plan.output.output! },
      reentries,
      this.scope.acks.deferredAcks,
    );
    if (handler) reentries.set("handler", { send: throughHandler(reentries.get(path)!, handler, plan) });
    return shared;
  }

  private async openDeadLetter(endpoint: ResolvedEndpoint, scope: OpenScope) {
    const publisher = await openPublisher(endpoint, {
      ...withoutLinks(scope),
      tables: { receives: "some" },
      storesDeadLetters: true,
    });
    const context = { ...ownContext(endpoint, "output", scope), log: scope.bridge.log };
    const writer = new DeadLetterWriter(publisher, context, { writesRecords: writesLetterRecords(endpoint) });
    return { publisher, writer, path: context.path };
  }

  /**
   * Opens the dead-letter endpoint again if the connection has closed. A source can stay subscribed during a reconnect, and has
   * to dead-letter its buffer if the route is stopped meanwhile.
   */
  private readonly writeInputLetters: DeadLetters["write"] = async (step, failures, signal) => {
    if (!this.lifetime.signal.aborted) return await this.deadLetters!.write(step, failures, signal);

    const scope = { ...this.scope, signal, closing: () => this.closing(false) };
    try {
      const { publisher, writer } = await this.openDeadLetter(this.settings.plan.deadLetter!, scope);
      const outcomes = await writer.write(step, failures, signal);
      await closeEndpoint(publisher, "dead-letter endpoint", scope);
      return outcomes;
    } catch (cause) {
      return failures.map(() => failed(coreErrors.DEAD_LETTER_FAILED({ route: scope.route }, { cause })));
    }
  };

  private policyFor({ finite, acksIndividually, stopReceiving }: Consumer): DeliveryPolicy {
    const { plan, bridge, failIfStuck } = this.settings;
    const canUnsubscribe = stopReceiving !== undefined;
    const policy = afterOpen(plan, { finite, acksIndividually, canUnsubscribe, failIfStuck });
    return bridge.reuseBuffers ? policy : { ...policy, recyclesBuffers: false };
  }

  /** Moves messages until something ends it, then flushes and commits a load. Never rejects. */
  async run(): Promise<ConnectionEnd> {
    const error = this.scope.fieldChecks?.atStart?.size ? await this.checkColumns() : undefined;
    const pumped: ConnectionEnd = error ? { reason: "failed", error } : await this.pumpAndFlush();
    const end = this.load ? await this.load.finish(pumped, this.aborting.signal) : pumped;
    this.reachedEnd &&= !isFailure(end);
    return end;
  }

  /** Reads ahead, so that a sink can infer column types before its first write. */
  private async peek(messages: number, bytes: number): Promise<readonly MessageBatch[]> {
    return this.policy.mayReadAhead && this.pump ? await this.pump.peek(messages, bytes) : [];
  }

  /** Ignores a stop and a failure of the input, which the pump then reports. */
  private async checkColumns(): Promise<Error | undefined> {
    for (const check of this.scope.fieldChecks?.atStart ?? []) {
      const error = await orAborted(check(), this.lifetime.signal).catch(() => undefined);
      if (error) return error;
    }
    return undefined;
  }

  private async pumpAndFlush(): Promise<ConnectionEnd> {
    const { accounting, acks, handlerWrappers } = this.scope;
    const { injector, pacer, deadLetters } = this;
    const settings = {
      ...this.settings,
      accounting,
      policy: this.policy,
      closed: this.lifetime.signal,
      gate: acks.deferredAcks,
      injector,
      assignments: this.assignments,
      pacer,
      deadLetters,
      handlerWrappers,
    };
    this.pump = new Pump(this.load?.wrap(this.consumer!) ?? this.consumer!, this.publisher!, settings);
    if (this.lifetime.signal.aborted) this.pump.stop();
    const end = await this.pump.run();
    if (isFailure(end) || this.aborting.signal.aborted) return end;
    try {
      const flushed = Promise.all([this.publisher, this.deadLetter].map(async (sink) => await sink?.flush?.()));
      await orAborted(flushed, this.aborting.signal);
      this.reachedEnd = end.reason === "drained" || end.reason === "end";
      const error = Array.from(this.settings.fieldChecks?.checks ?? [], (check) => check()).find(Boolean);
      return error ? { reason: "failed", error } : end;
    } catch (cause) {
      return { reason: "failed", error: coreErrors.FLUSH_FAILED({ route: this.settings.plan.name }, { cause }) };
    }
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

  /** Closes each endpoint with a timeout and settles the remaining messages. Never rejects. */
  async close(willReconnect: () => boolean): Promise<void> {
    this.willReconnect = willReconnect;
    this.reentries?.clear();
    this.scope.acks.deferredAcks?.cancelTimers();
    if (this.consumer) await closeEndpoint(this.consumer, "input", this.scope);
    if (this.publisher) await closeEndpoint(this.publisher, "output", this.scope);
    this.deadLetters?.flushLog();
    if (this.deadLetter) await closeEndpoint(this.deadLetter, "dead-letter endpoint", this.scope);
    this.assignments.cancelTimer();
    this.settings.attempts.disconnected();
    const { name: route, input } = this.settings.plan;
    const redelivers = this.policy.afterNack !== "lost";
    const inFlightCount = this.scope.accounting.get("inFlight");
    const lost = `route ${route}: ${inFlightCount} messages were read and not delivered; the input "${input.type}" cannot redeliver`;
    if (inFlightCount > 0 && !redelivers) this.settings.bridge.log.error(lost);
    this.scope.accounting.close(redelivers);
    const stopped = coreErrors.STOPPED({ route: this.scope.route });
    this.injector?.close(this.lastError ?? stopped);
    this.lifetime.abort(stopped);
  }
}

/** Reports an endpoint whose `status` throws as unhealthy. */
function statusOf(end: Consumer | Publisher | undefined): EndpointStatus | undefined {
  try {
    return end?.status?.();
  } catch (error) {
    return { healthy: false, target: "", error: describeError(error) };
  }
}

function fieldChecksFor({ requireColumns, fieldChecks: atEnd }: ConnectionSettings): FieldChecks | undefined {
  if (!requireColumns && !atEnd) return undefined;
  return { atStart: requireColumns ? new Set() : undefined, atEnd };
}

function hasLayers({ middlewares, children }: ResolvedEndpoint): boolean {
  return middlewares.length > 0 || children.length > 0;
}

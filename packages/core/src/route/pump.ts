import type { Consumer, Publisher } from "../contract/endpoint.ts";
import type { MessageBatch } from "../message/batch.ts";
import { TimerGroup, Yielder } from "../util/async.ts";
import { Committer } from "./flow/committer.ts";
import type { ConnectionContext, FlowContext } from "./flow/context.ts";
import { Dispatcher } from "./flow/dispatcher.ts";
import { Output } from "./flow/output.ts";
import { Reader } from "./flow/reader.ts";
import { RECEIVE_GRACE_MS } from "./source/until-idle.ts";
import { InFlight } from "./state/in-flight.ts";
import { type ConnectionEnd, isFailure, Phase } from "./state/phase.ts";
import { ProgressTracker } from "./state/progress.ts";
import { Watchdog } from "./state/watchdog.ts";
import type { TrackedBatch } from "./status/lag.ts";

/** Grace period for sends and commits in flight after an endpoint fails. */
const FAILURE_GRACE_MS = 5000;
/** Grace period for `send` to settle after its signal aborts. */
const SEND_GRACE_MS = 250;

const STOPPED: ConnectionEnd = { reason: "stopped" };

/**
 * Builds, starts and stops the stages that move batches from an open consumer to an open publisher:
 *
 *     Reader → Dispatcher → BatchRun → Committer
 *                           ├ HandlerCaller
 *                           └ Output
 *
 * Its states are those of `Phase`. The caller closes the endpoints after `run` has resolved.
 *
 * Invariants:
 * - No stage references an earlier one. They share only the `FlowContext`, and reach the pump only through `Phase`.
 * - After a failure or an `abort`, `run` resolves within a grace period, even if an endpoint ignores its signal.
 */
export class Pump {
  readonly context: FlowContext;
  private readonly consumer: Consumer;
  private readonly reader: Reader;
  private readonly output: Output;
  /** Canceled when the pump is done. */
  private readonly timers: TimerGroup;
  private resolveDone: (end: ConnectionEnd) => void = () => {};

  constructor(consumer: Consumer, publisher: Publisher, connection: ConnectionContext) {
    this.consumer = consumer;
    this.timers = new TimerGroup(connection.clock);
    const context = this.createContext(connection);
    this.context = context;

    const committer = new Committer(context);
    this.output = new Output(publisher, context);
    const dispatcher = new Dispatcher(this.output, committer, context);
    this.reader = new Reader(consumer, dispatcher, this.output, context);

    this.trackInputMiddlewares();
  }

  /** Runs until the connection is done. Never rejects. */
  run(): Promise<ConnectionEnd> {
    return new Promise((resolve) => {
      this.resolveDone = resolve;
      void this.reader.run();
    });
  }

  /** Stops reading and starting new work, and lets the batches in flight settle. */
  stop(): void {
    this.context.phase.end(STOPPED);
  }

  /**
   * Like `stop`, but first reads what the source has already received, if closing it would lose or reject those messages.
   * @param ms How long messages may still be read, or be started if they cannot be given back.
   * @param successor See `StopOptions.successor`.
   */
  windDown(ms: number, successor?: Promise<void>): void {
    const { consumer } = this;
    const { attempts, isPaused, phase, policy, progress } = this.context;

    const handsOver = successor !== undefined && consumer.handOver !== undefined;
    if (handsOver) consumer.handOver?.(successor);

    const hasBuffer = policy.readsBufferAtStop || handsOver;
    const canDeliver = ms > 0 && !isPaused() && progress.backoffMs === 0 && !attempts.isRetrying;
    if (!hasBuffer || !canDeliver || phase.isEnding) {
      phase.end(STOPPED, ms);
      return;
    }

    // The reader now continues until the end of input, which completes the stop.
    this.reader.isUnsubscribed = true;
    this.timers.start(ms, () => this.stop());
    if (!handsOver) consumer.stopReceiving?.().catch(() => this.stop());
  }

  /** Aborts the pending sends and, after a short grace period, abandons the batches in flight. */
  abort(reason: unknown): void {
    const { assignments, phase } = this.context;
    if (phase.isDone) return;

    this.stop();
    assignments.current.abort(reason);
    this.timers.start(SEND_GRACE_MS, () => phase.finish());
  }

  /** Lets the reader read ahead although the sink is busy. See `Lookahead.peek`. */
  peek(messages: number, bytes: number): Promise<readonly MessageBatch[]> {
    const { inFlight, phase } = this.context;
    const batches = inFlight.lookahead.peek(messages, bytes);

    if (phase.isRunning) inFlight.notify();
    else inFlight.lookahead.finishPeeks();
    return batches;
  }

  private createContext(connection: ConnectionContext): FlowContext {
    const { accounting, assignments, attempts, capacityChanged, clock, health, log, plan, policy } = connection;
    const { timers } = this;

    const inFlight = new InFlight({ options: plan.options, policy, clock, capacityChanged });
    const phase = new Phase({
      assignments,
      health,
      inFlight,
      onStopping: (end) => this.onStopping(end),
      onDone: (end) => this.onDone(end),
    });

    return {
      ...connection,
      phase,
      inFlight,
      progress: new ProgressTracker(policy.commitsInOrder),
      watchdog: new Watchdog({ plan, log, clock, timers, inFlight, accounting, attempts }),
      yielder: new Yielder(),
    };
  }

  /** Includes a batch in the route's lag while an input middleware keeps it, for example to wait for its store. */
  private trackInputMiddlewares(): void {
    const { accounting, lag, phase } = this.context;
    let tracked: TrackedBatch | undefined;

    accounting.source.onInMiddlewares = (isInside) => {
      if (phase.isDone) return;
      if (tracked) lag.settled(tracked, 0, 0);
      tracked = isInside ? lag.received(accounting.source.timeMs) : undefined;
    };
  }

  /** The stop sequence, whichever stage or caller has ended the connection. */
  private onStopping(end: ConnectionEnd): void {
    const { accounting, gate, health, phase } = this.context;

    // End the pending `receive`, and do not wait long for a source that ignores its signal.
    accounting.beginClosing();
    this.reader.interrupt();
    this.timers.start(RECEIVE_GRACE_MS, () => phase.readerFinished());

    // No further batch will arrive, so the sink must finish those that it has. After a failure it may be unable to.
    gate?.demand();
    if (isFailure(end)) {
      health.connectionFailed(end.error);
      this.timers.start(FAILURE_GRACE_MS, () => this.abort(end.error));
    } else {
      this.output.flush();
    }
  }

  private onDone(end: ConnectionEnd): void {
    this.timers.cancelAll();
    this.context.assignments.cancelTimer();
    this.resolveDone(end);
  }
}

import type { RouteOptions } from "../config/route-options.ts";
import { sleep } from "../contract/abort.ts";
import type { Clock } from "../contract/clock.ts";
import { isEndOfInput } from "../contract/end-of-input.ts";
import type { Consumer, Delivery, Publisher } from "../contract/endpoint.ts";
import type { MessageBatch } from "../message/batch.ts";
import { TimerGroup, Yielder } from "../util/async.ts";
import { connectionEndOf } from "./failure/interpret.ts";
import { BatchRun, type RunOwner } from "./flow/batch-run.ts";
import { Committer } from "./flow/committer.ts";
import type { ConnectionContext, FlowContext } from "./flow/context.ts";
import { type BatchResult, type FinalOutcome, publishUpTo } from "./flow/dispositions.ts";
import { Output } from "./flow/output.ts";
import { RECEIVE_GRACE_MS } from "./source/until-idle.ts";
import { InFlight, type Receipt, type Turn } from "./state/in-flight.ts";
import type { Lookahead } from "./state/lookahead.ts";
import { type ConnectionEnd, isFailure, Phase } from "./state/phase.ts";
import { ProgressTracker } from "./state/progress.ts";
import { Watchdog } from "./state/watchdog.ts";
import type { TrackedBatch } from "./status/lag.ts";

/** Grace period for sends and commits in flight after an endpoint fails. */
const FAILURE_GRACE_MS = 5000;
/** Grace period for `send` to settle after its signal aborts. */
const SEND_GRACE_MS = 250;

/**
 * Moves batches from an open consumer to an open publisher: reads while there is capacity, gives each batch to a
 * `BatchRun`, and commits its messages once they are finished and durable. The caller closes the endpoints.
 */
export class Pump {
  readonly context: FlowContext;
  private readonly progress: ProgressTracker;
  private readonly clock: Clock;
  private readonly options: RouteOptions;
  private readonly consumer: Consumer;
  private readonly output: Output;
  private readonly committer: Committer;
  private readonly lookahead: Lookahead;
  private readonly reading = new AbortController();
  private readonly timers: TimerGroup;
  private readonly inFlight: InFlight;
  private readonly phase: Phase;
  /** Set by `windDown`: the end of input is that of an unsubscribed source. */
  private isWindingDown = false;
  private hasReportedLimit = false;
  private resolveDone: (end: ConnectionEnd) => void = () => {};

  constructor(consumer: Consumer, publisher: Publisher, connection: ConnectionContext) {
    this.consumer = consumer;
    this.clock = connection.clock;
    this.options = connection.plan.options;
    this.timers = new TimerGroup(connection.clock);
    this.context = this.createContext(connection);
    this.phase = this.context.phase;
    this.inFlight = this.context.inFlight;
    this.progress = this.context.progress;
    this.lookahead = this.inFlight.lookahead;
    this.output = new Output(publisher, this.context);
    this.committer = new Committer(this.context);
    this.trackInputMiddlewares();
  }

  private createContext(connection: ConnectionContext): FlowContext {
    const { assignments, capacityChanged, clock, health, log, plan, policy } = connection;
    const { timers } = this;

    const inFlight = new InFlight({ options: plan.options, writesInTurn: policy.writesInTurn, clock, capacityChanged });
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
      watchdog: new Watchdog({ plan, log, timers, inFlight }),
      yielder: new Yielder(),
    };
  }

  /** Includes a batch in the route's lag while an input middleware keeps it, for example to wait for its store. */
  private trackInputMiddlewares(): void {
    const { accounting, lag, phase } = this.context;
    let held: TrackedBatch | undefined;

    accounting.source.onHeld = (isHeld) => {
      if (phase.isDone) return;
      if (held) lag.settled(held, 0, 0);
      held = isHeld ? lag.received(accounting.source.timeMs) : undefined;
    };
  }

  /** Runs until the pump is done. Never rejects. */
  run(): Promise<ConnectionEnd> {
    return new Promise((resolve) => {
      this.resolveDone = resolve;
      void this.readLoop();
    });
  }

  /** Stops reading and starting new work, and settles the batches in flight. The first `end` wins. */
  stop(end: ConnectionEnd = { reason: "stopped" }, finishMs?: number): void {
    this.phase.end(end, finishMs);
  }

  private onStopping(end: ConnectionEnd): void {
    this.context.accounting.beginClosing();
    this.reading.abort();
    this.lookahead.finishPeeks();
    this.inFlight.notify();
    this.timers.start(RECEIVE_GRACE_MS, () => this.phase.readerFinished());
    this.context.gate?.demand();
    if (isFailure(end)) {
      this.context.health.connectionFailed(end.error);
      this.timers.start(FAILURE_GRACE_MS, () => this.abort(end.error));
    } else this.output.flush();
  }

  /** Like `stop`, but first reads for up to `ms` what the source has received, if closing it would lose or reject that. */
  windDown(ms: number, successor?: Promise<void>): void {
    const { consumer, context: settings } = this;
    const handsOver = successor !== undefined && consumer.handOver !== undefined;
    if (handsOver) consumer.handOver!(successor);
    const canDeliver = ms > 0 && !settings.isPaused() && this.progress.backoffMs === 0 && !settings.attempts.isRetrying;
    if (!(settings.policy.readsBufferAtStop || handsOver) || !canDeliver || this.phase.isEnding) {
      this.stop({ reason: "stopped" }, ms);
      return;
    }
    this.isWindingDown = true;
    this.timers.start(ms, () => this.stop());
    if (!handsOver) consumer.stopReceiving!().catch(() => this.stop());
  }

  /** See `OpenContext.peekInput`. */
  peek(messages: number, bytes: number): Promise<readonly MessageBatch[]> {
    const batches = this.lookahead.peek(messages, bytes);
    if (this.phase.isRunning) this.inFlight.notify();
    else this.lookahead.finishPeeks();
    return batches;
  }

  /** Aborts pending sends and, after a short grace period, abandons the batches in flight. */
  abort(reason: unknown): void {
    if (this.phase.isDone) return;
    this.stop();
    this.context.assignments.current.abort(reason);
    this.timers.start(SEND_GRACE_MS, () => this.phase.finish());
  }

  private onDone(end: ConnectionEnd): void {
    this.timers.cancelAll();
    this.context.assignments.cancelTimer();
    this.resolveDone(end);
  }

  private async readLoop(): Promise<void> {
    while (!this.phase.isEnding) {
      const allowed = this.context.remaining() - this.inFlight.messages;
      if (allowed <= 0 && this.inFlight.batches === 0) this.stop({ reason: "limit" });
      else if (allowed > 0 && this.hasCapacity() && !this.context.isPaused()) await this.read(allowed);
      else {
        this.lookahead.finishPeeks();
        if (allowed <= 0 && this.lookahead.queued === 0) this.beginFlushing();
        else if (this.inFlight.held > 0) this.demandCapacity();
        await this.inFlight.changed();
      }
      const pause = this.context.yielder.yieldIfDue();
      if (pause) await pause;
    }
    this.phase.readerFinished();
  }

  private async read(allowed: number): Promise<void> {
    const { signal } = this.reading;
    const { attempts, pacer } = this.context;
    const backoffMs = Math.max(this.progress.backoffMs, attempts.pausedUntil - this.clock.monotonic());
    if (backoffMs > 0 && !(await sleep(this.clock, backoffMs, signal))) return;
    const { source } = this.context.accounting;
    const { reads, bytes } = source;
    const sequence = this.inFlight.nextSequence++;
    try {
      const paced = pacer.readSize(this.context.accounting.get("received"));
      const delivery = await this.consumer.receive(Math.min(this.options.batchSize, allowed, paced), signal);
      if (this.phase.isDone) return;
      source.onHeld?.(false);
      const { length, sourceTimeMs } = delivery.batch;
      const tracked = length > 0 ? this.context.lag.received(source.timeMs ?? sourceTimeMs) : undefined;
      source.timeMs = undefined;
      this.dispatch(
        delivery,
        {
          delivery,
          bytes: heldBytes(delivery.batch),
          sequence,
          sourceBytes: source.bytes - bytes,
          tracked,
        },
        allowed,
      );
      // No delay if the transport had messages and a middleware removed or buffered them.
      if (delivery.batch.length === 0 && source.reads === reads)
        await sleep(this.clock, this.options.emptyBatchDelayMs, signal);
    } catch (error) {
      if (this.lookahead.isUsed) await this.catchUp();
      if (!isEndOfInput(error)) return this.stop(connectionEndOf(error));
      this.inFlight.nextSequence = sequence;
      await this.handleEndOfInput();
    }
  }

  /** An end of input or an error that was read ahead takes effect only when the sink has reached it. */
  private async catchUp(): Promise<void> {
    this.lookahead.finishPeeks();
    while (!this.phase.isEnding && !this.inFlight.hasFreeSlot) {
      await this.inFlight.changed();
      this.lookahead.finishPeeks();
    }
  }

  private async handleEndOfInput(): Promise<void> {
    this.beginFlushing();
    while (this.inFlight.batches > 0 && !this.phase.isEnding) await this.inFlight.changed();
    if (this.phase.isEnding) return;
    if (this.progress.confirmEnd(this.context.accounting.source.rereads))
      this.stop({ reason: this.isWindingDown ? "stopped" : "drained" });
    else this.phase.setFlushing(false);
  }

  private dispatch(delivery: Delivery, receipt: Receipt, allowed: number): void {
    const { batch } = delivery;
    const { plan, accounting } = this.context;
    this.inFlight.add(receipt);
    this.context.gate?.enter();
    // With middlewares, `countingConsumer` has already counted them.
    if (plan.input.middlewares.length === 0) accounting.receive(batch.length);
    if (batch.length === 0) this.committer.commit(receipt, undefined);
    else {
      this.context.onBatch(batch);
      this.process(delivery, receipt, allowed).catch((error: unknown) => this.stop(connectionEndOf(error)));
    }
  }

  private async process(delivery: Delivery, receipt: Receipt, allowed: number): Promise<void> {
    const { batch } = delivery;
    const { accounting, handler } = this.context;
    const turn = this.inFlight.beginPublishing(batch);
    const withinLimit = batch.length <= allowed;
    if (turn.pending && withinLimit && !handler && !this.inFlight.hasReadAhead && !this.phase.isEnding)
      this.output.prepare(batch);

    const result = await (withinLimit
      ? this.publish(batch, turn, receipt)
      : publishUpTo(allowed, batch, accounting, (part) => this.publish(part, turn)));

    // Fail after the earlier batches have been sent and before the next one may, so that it cannot overtake the nacks.
    if (result?.ending) {
      if (turn.pending) await turn.pending;
      this.phase.failSink(result.ending);
    }
    turn.leave();
    this.committer.commit(receipt, result);
    this.inFlight.endPublishing(batch);
  }

  private demandCapacity(): void {
    const { gate, plan, log } = this.context;
    if (this.inFlight.bytes < this.options.maxInFlightBytes) return;
    gate!.demand();
    if (this.hasReportedLimit) return;
    this.hasReportedLimit = true;
    log.info(
      `route ${plan.name}: the output completes its files early, because the input keeps unacknowledged messages in memory; raise max_in_flight_bytes for larger files`,
    );
  }

  /**
   * Resolves with `undefined` if every message was delivered.
   * @param whole Set if `batch` is that of the delivery, and not a part of it.
   */
  private async publish(batch: MessageBatch, turn: Turn, receipt?: Receipt): Promise<BatchResult | undefined> {
    const { injector } = this.context;

    const owner: RunOwner = {
      turn,
      hasCaller: injector?.isInjected(batch) ?? false,
      receipt,
    };

    try {
      const run = new BatchRun(batch, this.context, owner, this.output, this.committer);
      if (this.lookahead.isUsed) {
        await this.inFlight.admitted();
        await this.context.yielder.yieldIfDue();
      }

      const outcomes = await run.run();
      injector?.published(batch, outcomes);
      if (!outcomes) return undefined;

      const result = this.committer.settle(batch, outcomes, receipt);
      return { ...result, ending: run.ending, hadFailures: run.hasFailures };
    } catch (error) {
      // The connector returned malformed outcomes.
      const verdict = { message: "nack", route: "reconnect" } as const;
      const outcomes = new Array<FinalOutcome>(batch.length).fill({ type: "failed", error, verdict });
      const result = this.committer.settle(batch, outcomes, receipt);
      return { ...result, ending: { route: verdict.route, error } };
    }
  }

  private hasCapacity(): boolean {
    // Pause while all calls are busy, which leaves the messages to other readers. An ordered route also pauses during a
    // retry, or the calls with later messages would overtake the failed one.
    const { handler, plan, attempts } = this.context;
    if (handler && (handler.isSaturated || (plan.order.scope === "all" && attempts.isRetrying))) return false;
    return this.inFlight.hasCapacity;
  }

  private beginFlushing(): void {
    if (!this.phase.isRunning) return;
    this.phase.setFlushing(true);
    this.context.gate?.demand();
    this.output.flush();
  }
}

function heldBytes(batch: MessageBatch): number {
  return batch.unsafeHeldBytes ?? batch.byteLength;
}

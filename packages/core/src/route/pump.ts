import { DEFAULT_MAX_ATTEMPTS, type RouteOptions } from "../config/route-options.ts";
import { sleep, within } from "../contract/abort.ts";
import type { Clock } from "../contract/clock.ts";
import { ACK, type Disposition } from "../contract/disposition.ts";
import { isEndOfInput } from "../contract/end-of-input.ts";
import type { Consumer, Delivery, Publisher } from "../contract/endpoint.ts";
import type { MessageBatch } from "../message/batch.ts";
import { Sequencer, TimerGroup, Yielder } from "../util/async.ts";
import { connectionEndOf } from "./failure/interpret.ts";
import { BatchRun, type RunOwner } from "./flow/batch-run.ts";
import type { ConnectionContext, FlowContext } from "./flow/context.ts";
import {
  type BatchResult,
  type FinalOutcome,
  PartialResult,
  publishUpTo,
  settleOutcomes,
} from "./flow/dispositions.ts";
import { Output } from "./flow/output.ts";
import { RECEIVE_GRACE_MS } from "./source/until-idle.ts";
import type { StoreFailure } from "./state/ack-gate.ts";
import { InFlight, type Receipt, type Turn } from "./state/in-flight.ts";
import type { Lookahead } from "./state/lookahead.ts";
import { SLICE_MS } from "./state/pacer.ts";
import { type ConnectionEnd, isFailure, Phase } from "./state/phase.ts";
import { ProgressTracker } from "./state/progress.ts";
import { Watchdog } from "./state/watchdog.ts";
import { retainedBytes } from "./status/accounting.ts";
import type { TrackedBatch } from "./status/lag.ts";

/** The number of messages of a delivery that were settled ahead of the others. */
interface Early {
  settledEarly: number;
}

/** A delivery between its send and its commit. */
interface Unsettled extends Omit<Receipt, "delivery">, Early {
  /** Once it is detached, it has no batch. */
  delivery: Partial<Delivery> & Pick<Delivery, "commit">;
  readonly length: number;
  /** Its share of `max_in_flight_bytes`. */
  bytes: number;
  readonly result: BatchResult | undefined;
  /** Set while its messages are not durable. */
  stored?: Promise<StoreFailure | undefined>;
}

/** The approximate memory that a deferred ack needs without its messages. */
const HELD_BATCH_BYTES = 1024;
/** The share of `max_in_flight_bytes` from which held deliveries are detached. */
const DETACH_SHARE = 0.25;
/** Attempts without progress after which a route is unhealthy. */
const UNHEALTHY_ATTEMPTS = 3;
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
  private readonly commitOrder = new Sequencer();
  private readonly lookahead: Lookahead;
  private readonly reading = new AbortController();
  private readonly timers: TimerGroup;
  private readonly inFlight: InFlight;
  private readonly phase: Phase;
  private commitFailed = false;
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
          settledEarly: 0,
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

  private dispatch(delivery: Delivery, receipt: Receipt & Early, allowed: number): void {
    const { batch } = delivery;
    const { plan, accounting } = this.context;
    this.inFlight.add(receipt);
    this.context.gate?.enter();
    // With middlewares, `countingConsumer` has already counted them.
    if (plan.input.middlewares.length === 0) accounting.receive(batch.length);
    if (batch.length === 0) this.settle(delivery, receipt, undefined);
    else {
      this.context.onBatch(batch);
      this.process(delivery, receipt, allowed).catch((error: unknown) => this.stop(connectionEndOf(error)));
    }
  }

  private async process(delivery: Delivery, receipt: Receipt & Early, allowed: number): Promise<void> {
    const { batch } = delivery;
    const { accounting, handler } = this.context;
    const turn = this.inFlight.beginPublishing(batch);
    const withinLimit = batch.length <= allowed;
    if (turn.pending && withinLimit && !handler && !this.inFlight.hasReadAhead && !this.phase.isEnding)
      this.output.prepare(batch);

    const result = await (withinLimit
      ? this.publish(batch, turn, { delivery, receipt })
      : publishUpTo(allowed, batch, accounting, (part) => this.publish(part, turn)));

    // Fail after the earlier batches have been sent and before the next one may, so that it cannot overtake the nacks.
    if (result?.ending) {
      if (turn.pending) await turn.pending;
      this.phase.failSink(result.ending);
    }
    turn.leave();
    this.settle(delivery, receipt, result);
    this.inFlight.endPublishing(batch);
  }

  private settle(delivery: Delivery, receipt: Receipt & Early, result: BatchResult | undefined): void {
    const { length } = delivery.batch;
    const bytes = heldBytes(delivery.batch);
    const unsettled: Unsettled = { ...receipt, delivery, length, bytes, result };
    const stored = this.context.gate?.hold(length === 0);
    if (stored) {
      unsettled.stored = stored;
      this.hold(unsettled, delivery);
    } else this.context.accounting.settle("delivered", result?.accepted ?? length);
    void this.commit(unsettled);
  }

  /** Keeps a delivery whose messages are not durable. Its payloads stay in memory unless the source can read them again. */
  private hold(unsettled: Unsettled, delivery: Delivery): void {
    const { inFlight } = this;
    const { result, sourceBytes } = unsettled;
    const retained = Math.max(sourceBytes, retainedBytes(delivery.batch));
    const isLarge = inFlight.bytes + retained > this.options.maxInFlightBytes * DETACH_SHARE;
    const commit = isLarge && !result?.dispositions ? delivery.unsafeDetach?.() : undefined;
    if (commit) unsettled.delivery = { commit };
    const bytes = HELD_BATCH_BYTES + (commit ? 0 : retained);
    inFlight.bytes += bytes - unsettled.bytes;
    unsettled.bytes = bytes;
    inFlight.held += 1;
    const hasReplies = result !== undefined && result.delivered > result.accepted;
    if (this.phase.isEnding || result?.nacked || hasReplies) this.context.gate!.demand();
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
  private async publish(
    batch: MessageBatch,
    turn: Turn,
    whole?: { readonly delivery: Delivery; readonly receipt: Receipt & Early },
  ): Promise<BatchResult | undefined> {
    const { accounting, injector, gate } = this.context;
    let partial: PartialResult | undefined;

    const owner: RunOwner = {
      turn,
      hasCaller: injector?.isInjected(batch) ?? false,
      onFinished: async (indices, outcomes) => {
        // With deferred acks, the messages are not durable yet.
        if (!whole || gate) return;

        partial ??= new PartialResult(batch, accounting);
        accounting.settle("delivered", partial.add(indices, outcomes).accepted);
        whole.receipt.settledEarly += indices.length;
        this.inFlight.messages -= indices.length;
        await this.commitPart(whole.delivery, [...partial.dispositions]);
        if (!this.phase.isEnding) this.context.health.progressed(true);
      },
    };

    try {
      const run = new BatchRun(batch, this.context, owner, this.output);
      if (this.lookahead.isUsed) {
        await this.inFlight.admitted();
        await this.context.yielder.yieldIfDue();
      }

      const outcomes = await run.run();
      injector?.published(batch, outcomes);
      if (!outcomes) return undefined;

      const result = partial?.complete(outcomes) ?? settleOutcomes(batch, outcomes, accounting);
      return { ...result, ending: run.ending, hadFailures: run.hasFailures };
    } catch (error) {
      // The connector returned malformed outcomes.
      const verdict = { message: "nack", route: "reconnect" } as const;
      const outcomes = new Array<FinalOutcome>(batch.length).fill({ type: "failed", error, verdict });
      const result = partial?.complete(outcomes) ?? settleOutcomes(batch, outcomes, accounting);
      return { ...result, ending: { route: verdict.route, error } };
    }
  }

  private async commit(unsettled: Unsettled): Promise<void> {
    const { sequence } = unsettled;
    const { plan, health } = this.context;
    const { commitsInOrder } = this.context.policy;
    const isStored = !unsettled.stored || (await this.untilStored(unsettled));
    const queued = commitsInOrder ? this.commitOrder.enter(sequence) : undefined;
    if (queued) {
      // An earlier batch may wait for long, and its failed message holds back only its own partition.
      const { delivery, result, length } = unsettled;
      const mayAckEarly = isStored && !result?.nacked && delivery.commitPart !== undefined;
      // That batch is not parked during an attempt.
      const isBehindRetry = this.inFlight.parked.batches > 0;
      if (mayAckEarly && (isBehindRetry || plan.responds || !(await within(this.clock, SLICE_MS, queued))))
        await this.commitPart(delivery, result?.dispositions ?? new Array<Disposition>(length).fill(ACK));
      await queued;
    }
    try {
      if (!isStored) this.commitFailed = true;
      // Commit nothing behind a failed commit if a later position would cover that batch too, or if its redelivery would
      // replace the newer messages of an ordered route.
      const waitsForFailed = commitsInOrder || plan.order.scope !== "none";
      const skip = !isStored || this.phase.isDone || (waitsForFailed && this.commitFailed);
      if (!skip) await this.commitAndTrack(unsettled);
    } catch (error) {
      this.failCommit(error);
    }
    if (commitsInOrder) this.commitOrder.leave(sequence);
    this.inFlight.remove(unsettled.length - unsettled.settledEarly, unsettled.bytes);
    health.batchSettled();
    this.phase.finishIfSettled();
  }

  private async commitPart(delivery: Unsettled["delivery"], dispositions: readonly (Disposition | undefined)[]) {
    try {
      if (!this.phase.isDone && !this.commitFailed) await delivery.commitPart?.(dispositions);
    } catch (error) {
      this.failCommit(error);
    }
  }

  private failCommit(error: unknown): void {
    this.commitFailed = true;
    const end = connectionEndOf(error);
    this.stop(end.reason === "end" ? { ...end, reason: "connection" } : end);
  }

  /** A log delivers everything after a nack again, including the messages that have passed the failed one. */
  private rememberSettled(batch: MessageBatch, dispositions: BatchResult["dispositions"]): void {
    const { policy, finishedWork } = this.context;
    const readsAgain = this.phase.readsAgain;
    if (!policy.remembersSettled || !batch.locate || !readsAgain) return;

    for (let index = 0; index < batch.length; index++) {
      if (dispositions?.[index]?.type !== "nack") finishedWork?.remember(batch, index, "settled");
    }
  }

  /** Resolves with `false` if the sink has lost the messages. They stay in flight until the source closes and requeues them. */
  private async untilStored({ stored, result, length }: Unsettled): Promise<boolean> {
    const failure = await stored;
    this.inFlight.held -= 1;
    if (!failure) {
      this.context.accounting.settle("delivered", result?.accepted ?? length);
      return true;
    }
    const { error } = failure;
    const route = connectionEndOf(error).reason === "failed" ? "fail" : "reconnect";
    this.phase.failStorage({ route, error });
    return false;
  }

  private async commitAndTrack({ delivery, sequence, length, result, tracked }: Unsettled): Promise<void> {
    const { accounting, health, lag, onProgress } = this.context;
    const published = length > 0;
    const { acks } = accounting.source;
    // Recorded before the commit, so that the reader already backs off while the nack is in flight.
    let advances = published && this.recordResult(sequence, result);
    if (tracked) lag.settled(tracked, result?.delivered ?? length, result?.nacked ?? 0);
    if (delivery.batch && this.progress.isRewound(sequence)) this.rememberSettled(delivery.batch, result?.dispositions);
    await delivery.commit(result?.dispositions);
    const { recyclesBuffers } = this.context.policy;
    if (recyclesBuffers && !result?.dispositions && !result?.hadFailures) delivery.unsafeRecycle?.();
    // An empty batch is progress only if its commit acked messages that a middleware removed.
    if (!published && accounting.source.acks > acks) advances = this.recordResult(sequence, undefined);
    if (!advances || (result?.ending && result.delivered === 0)) return;

    // A batch that was in flight when the connection failed is no evidence of recovery.
    if (!this.phase.isEnding) {
      health.progressed(published);
      if (!result?.nacked) lag.clearWaiting();
    }
    onProgress(!this.phase.isEnding);
  }

  private recordResult(sequence: number, result: BatchResult | undefined): boolean {
    const advances = this.progress.record(sequence, this.inFlight.nextSequence, result);
    const { attemptsWithoutProgress: attempts, lastError: error } = this.progress;
    // Messages that are returned at a rebalance have not failed.
    if (error === undefined) return advances;

    const maxAttempts = Math.max(DEFAULT_MAX_ATTEMPTS, this.options.maxAttempts);
    if (attempts >= UNHEALTHY_ATTEMPTS) this.context.health.deliveryFailed(error);
    if (attempts >= maxAttempts && this.context.policy.givesUp) this.phase.failSink({ route: "fail", error });
    return advances;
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

import { setMaxListeners } from "node:events";
import type { RoutePlan } from "../config/check-route.ts";
import type { RouteOptions } from "../config/route-options.ts";
import { sleep } from "../contract/abort.ts";
import type { Clock } from "../contract/clock.ts";
import { failed, type Outcome } from "../contract/disposition.ts";
import { isEndOfInput } from "../contract/end-of-input.ts";
import type { Consumer, Delivery, Publisher } from "../contract/endpoint.ts";
import type { Logger } from "../contract/log.ts";
import { coreErrors } from "../errors/errors.ts";
import { asError, kindOf } from "../errors/mqb-error.ts";
import type { MessageBatch } from "../message/batch.ts";
import type { Accounting } from "./accounting.ts";
import type { Handled, HandlerRunner } from "./handler.ts";
import type { HealthMonitor } from "./health.ts";
import { ProgressTracker } from "./progress.ts";
import { type BatchResult, classifyOutcomes, nackAll, publishUpTo } from "./publish.ts";
import { Sequencer } from "./sequencer.ts";
import { RECEIVE_GRACE_MS } from "./until-idle.ts";
import { Yielder } from "./yielder.ts";

/** Why a pump stopped. */
export type PumpEnd =
  | { readonly reason: "drained" | "limit" | "stopped" }
  /** The source finished or the sink accepts no more (a closed pipe). Not a failure. */
  | { readonly reason: "end"; readonly error: unknown }
  | { readonly reason: "connection" | "failed"; readonly error: unknown };

/**
 * running ⇄ flushing → stopping → settling → done
 * - `flushing`: nothing can be read until the batches in flight settle, so the sink must not wait for more.
 * - `stopping`: the end is decided; waiting for the pending `receive`.
 * - `settling`: waiting for the batches in flight.
 * - `done`: late results are ignored. `abort` skips to this state.
 */
type PumpState =
  | { readonly phase: "running" | "flushing"; readonly end?: undefined }
  | { readonly phase: "stopping" | "settling" | "done"; readonly end: PumpEnd };

export interface PumpSettings {
  readonly plan: RoutePlan;
  readonly bridge: { readonly clock: Clock; readonly log: Logger };
  readonly handler: HandlerRunner | undefined;
  /** Whether the buffers of a fully acked batch may be recycled. */
  readonly recycleBuffers: boolean;
  /** Returns how many more messages the route's `limit` allows. */
  readonly remaining: () => number;
  /** While this returns `true`, no further batch is requested. Call `wake` when it changes. */
  readonly isPaused?: () => boolean;
  /** Whether the route fails instead of retrying indefinitely. */
  readonly limitsRetries: () => boolean;
  /** Called with each non-empty batch that the input delivers. Must not throw. */
  readonly onBatch?: (batch: MessageBatch) => void;
  /** Called after a commit advances the source. */
  readonly onProgress: () => void;
  readonly accounting: Accounting;
  readonly health: HealthMonitor;
}

/** Attempts without progress after which a route is unhealthy, and after which a drain fails. */
const UNHEALTHY_ATTEMPTS = 3;
const MAX_DRAIN_ATTEMPTS = 10;
/** Grace period for sends and commits in flight after an endpoint fails. */
const FAILURE_GRACE_MS = 5000;
/** Grace period for `send` to settle after its signal aborts. */
const SEND_GRACE_MS = 250;
const OVERDUE_MS = 60_000;
const OVERDUE = `send pending for more than ${OVERDUE_MS / 1000} s`;

/**
 * Moves batches from an open consumer to an open publisher: reads while there is capacity, publishes up to `concurrency`
 * batches at a time, and commits each after the sink has responded. The caller closes the endpoints.
 */
export class Pump {
  readonly progress: ProgressTracker;
  private readonly settings: PumpSettings;
  private readonly clock: Clock;
  private readonly options: RouteOptions;
  private readonly consumer: Consumer;
  private readonly publisher: Publisher;
  private readonly sendOrder = new Sequencer();
  private readonly commitOrder = new Sequencer();
  private readonly reading = new AbortController();
  private readonly sending = new AbortController();
  private readonly timers = new Set<() => void>();
  /** `publishing` counts the batches in the handler or the sink; the others are waiting for their commit. */
  private readonly inFlight = { batches: 0, messages: 0, bytes: 0, publishing: 0, overdue: 0 };
  private readonly nextSequence = { commit: 0, send: 0 };
  private state: PumpState = { phase: "running" };
  private sinkFailure: { readonly error: unknown } | undefined;
  private commitFailed = false;
  private wakeReader: (() => void) | undefined;
  private onDone: ((end: PumpEnd) => void) | undefined;

  constructor(consumer: Consumer, publisher: Publisher, settings: PumpSettings) {
    this.consumer = consumer;
    this.publisher = publisher;
    this.settings = settings;
    this.clock = settings.bridge.clock;
    this.options = settings.plan.options;
    this.progress = new ProgressTracker(settings.plan.input.input!.orderedCommit);
    // Every concurrent send adds a listener, and Node warns above ten.
    setMaxListeners(0, this.sending.signal);
  }

  /** The unsettled batches and their payload bytes. */
  get load(): { readonly batches: number; readonly bytes: number } {
    return { batches: this.inFlight.batches, bytes: this.inFlight.bytes };
  }

  /** Set while a batch has been in the handler or the sink for too long. */
  get problem(): string | undefined {
    return this.inFlight.overdue > 0 ? OVERDUE : undefined;
  }

  /** Runs until the pump is done. Never rejects. */
  run(): Promise<PumpEnd> {
    return new Promise((resolve) => {
      this.onDone = resolve;
      void this.readLoop();
    });
  }

  /** Stops reading and lets the batches in flight finish. The first `end` wins. */
  stop(end: PumpEnd = { reason: "stopped" }): void {
    if (this.state.end) return;
    this.state = { phase: "stopping", end };
    this.settings.accounting.beginClosing();
    this.reading.abort();
    this.wakeReader?.();
    this.startTimer(RECEIVE_GRACE_MS, () => this.readerFinished());
    if (isFailure(end)) {
      this.settings.health.connectionFailed(end.error);
      this.startTimer(FAILURE_GRACE_MS, () => this.abort(end.error));
    } else this.flushPendingSends();
  }

  wake(): void {
    this.wakeReader?.();
  }

  /** Aborts pending sends and, after a short grace period, abandons the batches in flight. */
  abort(reason: unknown): void {
    if (this.state.phase === "done") return;
    this.stop();
    this.sending.abort(reason);
    this.startTimer(SEND_GRACE_MS, () => this.finish());
  }

  private readerFinished(): void {
    if (this.state.phase === "stopping") this.state = { phase: "settling", end: this.state.end };
    this.finishIfSettled();
  }

  private finishIfSettled(): void {
    if (this.state.phase === "settling" && this.inFlight.batches === 0) this.finish();
  }

  private finish(): void {
    const end = this.state.end!;
    this.state = { phase: "done", end };
    for (const cancel of this.timers) cancel();
    this.onDone?.(end);
  }

  private async readLoop(): Promise<void> {
    const yielder = new Yielder();
    while (!this.state.end) {
      const allowed = this.settings.remaining() - this.inFlight.messages;
      if (allowed <= 0 && this.inFlight.batches === 0) this.stop({ reason: "limit" });
      else if (allowed > 0 && this.hasCapacity() && !this.settings.isPaused?.()) await this.read(allowed);
      else {
        if (allowed <= 0) this.beginFlushing();
        await this.nextSettlement();
      }
      const pause = yielder.yieldIfDue();
      if (pause) await pause;
    }
    this.readerFinished();
  }

  private async read(allowed: number): Promise<void> {
    const { signal } = this.reading;
    const { backoffMs } = this.progress;
    if (backoffMs > 0 && !(await sleep(this.clock, backoffMs, signal))) return;
    const { source } = this.settings.accounting;
    const { reads } = source;
    const sequence = this.nextSequence.commit++;
    try {
      const delivery = await this.consumer.receive(Math.min(this.options.batchSize, allowed), signal);
      if (this.state.phase === "done") return;
      this.dispatch(delivery, sequence, allowed);
      // No delay if the transport had messages and a middleware removed or buffered them.
      if (delivery.batch.length === 0 && source.reads === reads)
        await sleep(this.clock, this.options.emptyBatchDelayMs, signal);
    } catch (error) {
      if (!isEndOfInput(error)) return this.stop(toPumpEnd(error));
      this.nextSequence.commit = sequence;
      await this.handleEndOfInput();
    }
  }

  private async handleEndOfInput(): Promise<void> {
    this.beginFlushing();
    while (this.inFlight.batches > 0 && !this.state.end) await this.nextSettlement();
    if (this.state.end) return;
    if (this.progress.confirmEnd(this.settings.accounting.source.rereads)) this.stop({ reason: "drained" });
    else this.state = { phase: "running" };
  }

  private dispatch(delivery: Delivery, sequence: number, allowed: number): void {
    const { batch } = delivery;
    const { plan, accounting } = this.settings;
    this.inFlight.bytes += batch.byteLength;
    this.inFlight.messages += batch.length;
    this.inFlight.batches += 1;
    // With middlewares, `countingConsumer` has already counted them.
    if (plan.input.middlewares.length === 0) accounting.receive(batch.length);
    if (batch.length === 0) return void this.commit(delivery, sequence, undefined);
    this.settings.onBatch?.(batch);
    this.process(delivery, sequence, allowed).catch((error: unknown) => this.stop(toPumpEnd(error)));
  }

  private async process(delivery: Delivery, sequence: number, allowed: number): Promise<void> {
    const { batch } = delivery;
    const { plan, accounting, handler } = this.settings;
    const { ordered } = plan.output.output!;
    const { signal } = this.sending;
    const sendSequence = this.nextSequence.send++;
    this.inFlight.publishing += 1;
    const stopWatchdog = this.startWatchdog();
    const withinLimit = batch.length <= allowed;
    const handled = handler && withinLimit ? await handler.run(batch, signal) : undefined;
    const queued = ordered ? this.sendOrder.enter(sendSequence) : undefined;
    if (queued && withinLimit && !handled && !this.state.end) this.publisher.unsafePrepareSend?.(batch);
    if (queued) await queued;
    const publishPart = async (part: MessageBatch) => this.publish(part, await handler?.run(part, signal));
    const result = await (withinLimit
      ? this.publish(batch, handled)
      : publishUpTo(allowed, batch, accounting, publishPart));
    stopWatchdog();
    // Fail before the next batch may send, so that it cannot overtake the nacked messages.
    if (result?.fatal) this.failSink(result.fatal);
    if (ordered) this.sendOrder.leave(sendSequence);
    this.inFlight.publishing -= 1;
    this.wakeReader?.();
    void this.commit(delivery, sequence, result);
  }

  /** Resolves with `undefined` if every message was delivered. */
  private async publish(batch: MessageBatch, handled: Handled | undefined): Promise<BatchResult | undefined> {
    const { accounting, plan } = this.settings;
    try {
      const sent = await this.send(handled ? handled.publish : batch);
      const outcomes = handled ? handled.outcomes(sent) : sent;
      if (outcomes) return classifyOutcomes(batch, outcomes, plan.input.input!.redelivery !== "none", accounting);
      accounting.settle("delivered", batch.length);
      return undefined;
    } catch (error) {
      // The connector returned malformed outcomes.
      return nackAll(batch, error, accounting);
    }
  }

  private async send(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    const { signal } = this.sending;
    try {
      if (batch.length === 0) return undefined;
      signal.throwIfAborted();
      if (this.sinkFailure) throw this.sinkFailure.error;
      const pending = this.publisher.send(batch, signal);
      const { phase, end } = this.state;
      if (phase === "flushing" || (end && !isFailure(end))) this.flushPendingSends();
      const outcomes = await pending;
      if (!outcomes || outcomes.length === batch.length) return outcomes;
      const endpoint = this.settings.plan.output.type;
      throw coreErrors.OUTCOME_COUNT({ endpoint, sent: batch.length, got: outcomes.length });
    } catch (error) {
      return new Array<Outcome>(batch.length).fill(failed(error));
    }
  }

  private failSink({ error, kind }: NonNullable<BatchResult["fatal"]>): void {
    if (this.sinkFailure || this.state.phase === "done") return;
    this.sinkFailure = { error };
    if (kind !== "end") this.settings.health.deliveryFailed(error);
    this.stop({ reason: kind === "config" ? "failed" : kind, error });
  }

  private async commit(delivery: Delivery, sequence: number, result: BatchResult | undefined): Promise<void> {
    const { batch } = delivery;
    const { plan, health } = this.settings;
    const { orderedCommit } = plan.input.input!;
    const queued = orderedCommit ? this.commitOrder.enter(sequence) : undefined;
    if (queued) await queued;
    try {
      // After a failed commit, a later cumulative position would cover the failed batch too.
      const skip = this.state.phase === "done" || (orderedCommit && this.commitFailed);
      if (!skip) await this.commitAndTrack(delivery, sequence, result);
    } catch (error) {
      this.commitFailed = true;
      const end = toPumpEnd(error);
      this.stop(end.reason === "end" ? { ...end, reason: "connection" } : end);
    }
    if (orderedCommit) this.commitOrder.leave(sequence);
    this.inFlight.batches -= 1;
    this.inFlight.bytes -= batch.byteLength;
    this.inFlight.messages -= batch.length;
    health.batchSettled();
    this.wakeReader?.();
    this.finishIfSettled();
  }

  private async commitAndTrack(delivery: Delivery, sequence: number, result: BatchResult | undefined): Promise<void> {
    const { accounting, health, recycleBuffers, onProgress } = this.settings;
    const published = delivery.batch.length > 0;
    const { acks } = accounting.source;
    // Recorded before the commit, so that the reader already backs off while the nack is in flight.
    let advances = published && this.recordResult(sequence, result);
    await delivery.commit(result?.dispositions);
    if (recycleBuffers && !result?.dispositions) delivery.unsafeRecycle?.();
    // An empty batch is progress only if its commit acked messages that a middleware removed.
    if (!published && accounting.source.acks > acks) advances = this.recordResult(sequence, undefined);
    if (!advances || (result?.fatal && result.delivered === 0)) return;
    onProgress();
    // A batch that was in flight when the connection failed is no evidence of recovery.
    if (!this.state.end) health.progressed(published);
  }

  private recordResult(sequence: number, result: BatchResult | undefined): boolean {
    const advances = this.progress.record(sequence, this.nextSequence.commit, result);
    const { attemptsWithoutProgress: attempts, lastError: error } = this.progress;
    if (attempts >= UNHEALTHY_ATTEMPTS) this.settings.health.deliveryFailed(error);
    if (attempts >= MAX_DRAIN_ATTEMPTS && this.settings.limitsRetries()) this.failSink({ error, kind: "config" });
    return advances;
  }

  private hasCapacity(): boolean {
    const { batches, publishing, bytes } = this.inFlight;
    const { concurrency, commitConcurrencyLimit, maxInFlightBytes } = this.options;
    return publishing < concurrency && batches - publishing < commitConcurrencyLimit && bytes < maxInFlightBytes;
  }

  private nextSettlement(): Promise<void> {
    return new Promise((resolve) => {
      this.wakeReader = () => {
        this.wakeReader = undefined;
        resolve();
      };
    });
  }

  private beginFlushing(): void {
    if (this.state.phase !== "running") return;
    this.state = { phase: "flushing" };
    this.flushPendingSends();
  }

  private flushPendingSends(): void {
    // A failure is reported by the sends that were waiting for the flush.
    if (this.inFlight.publishing > 0) (async () => await this.publisher.flush?.())().catch(() => {});
  }

  /** Reports a batch as overdue unless the returned function is called in time. */
  private startWatchdog(): () => void {
    const { plan, bridge } = this.settings;
    let overdue = false;
    const cancel = this.startTimer(OVERDUE_MS, () => {
      overdue = true;
      if (this.inFlight.overdue++ === 0) bridge.log.warn(`route ${plan.name}: ${OVERDUE}`, { route: plan.name });
    });
    return () => {
      cancel();
      this.timers.delete(cancel);
      if (overdue) this.inFlight.overdue -= 1;
    };
  }

  /** Starts a timer that is canceled when the pump is done. */
  private startTimer(ms: number, callback: () => void): () => void {
    const cancel = this.clock.timer(ms, callback);
    this.timers.add(cancel);
    return cancel;
  }
}

export function isFailure(end: PumpEnd): end is Extract<PumpEnd, { reason: "connection" | "failed" }> {
  return end.reason === "connection" || end.reason === "failed";
}

/** Classifies an error from a source or from opening an endpoint. */
export function toPumpEnd(thrown: unknown): PumpEnd {
  const kind = kindOf(thrown, "connection");
  const error = asError(thrown);
  if (kind === "end") return { reason: "end", error };
  return { reason: kind === "permanent" || kind === "config" ? "failed" : "connection", error };
}

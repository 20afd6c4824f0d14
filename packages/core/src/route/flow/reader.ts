import { setImmediate as nextTurn } from "node:timers/promises";
import { sleep } from "../../contract/abort.ts";
import { isEndOfInput } from "../../contract/end-of-input.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import { connectionEndOf } from "../failure/interpret.ts";
import type { Receipt } from "../state/in-flight.ts";
import type { FlowContext } from "./context.ts";
import type { Dispatcher } from "./dispatcher.ts";
import type { Output } from "./output.ts";

/**
 * The first stage: receives batches while there is capacity, and passes each to the dispatcher without waiting for it.
 *
 * It is always in one of three states: receiving, waiting for capacity, or waiting at the end of input for the batches in flight.
 *
 * Invariants:
 * - Calls of `receive` never overlap, and none starts once the connection is ending.
 * - Every delivery that arrives before the connection is done is dispatched, also during a stop.
 * - The end of input counts only when nothing is in flight and nothing was nacked since the previous one.
 */
export class Reader {
  /** Set if the source was told to stop receiving, so that its end of input completes a stop and not a drain. */
  isUnsubscribed = false;
  private readonly consumer: Consumer;
  private readonly dispatcher: Dispatcher;
  private readonly output: Output;
  private readonly context: FlowContext;
  private readonly reading = new AbortController();
  private hasLoggedMemoryLimit = false;

  constructor(consumer: Consumer, dispatcher: Dispatcher, output: Output, context: FlowContext) {
    this.consumer = consumer;
    this.dispatcher = dispatcher;
    this.output = output;
    this.context = context;
  }

  /** Reads until the connection is ending. Never rejects. */
  async run(): Promise<void> {
    const { inFlight, phase, remaining, yielder } = this.context;

    while (!phase.isEnding) {
      const allowed = remaining() - inFlight.messages;
      if (allowed <= 0 && inFlight.batches === 0) phase.end({ reason: "limit" });
      else if (allowed <= 0 || !this.mayRead) await this.waitForCapacity(allowed);
      else if (inFlight.mayPrefetch) await this.prefetch(allowed);
      else await this.read(allowed);

      const pause = yielder.yieldIfDue();
      if (pause) await pause;
    }
    phase.readerFinished();
  }

  /** Ends the pending `receive` or wait, so that `run` notices that the connection is ending. */
  interrupt(): void {
    const { inFlight } = this.context;
    this.reading.abort();
    inFlight.lookahead.finishPeeks();
    inFlight.notify();
  }

  private get mayRead(): boolean {
    const { attempts, handler, inFlight, isPaused, plan } = this.context;
    if (!inFlight.hasCapacity || isPaused()) return false;
    if (!handler) return true;

    // Pause while all calls are busy, which leaves the messages to other readers. An ordered route also
    // pauses during a retry, or the calls with later messages would overtake the failed one.
    const waitsForRetry = plan.order.scope === "all" && attempts.isRetrying;
    return !handler.isSaturated && !waitsForRetry;
  }

  /** Reads the next batch, once the pending send has had the chance to reach the network. */
  private async prefetch(allowed: number): Promise<void> {
    const { inFlight, phase } = this.context;
    inFlight.lookahead.isUsed = true;
    await nextTurn();
    if (!phase.isEnding && this.mayRead) await this.read(allowed);
  }

  /** @param allowed How many more messages the route's `limit` allows. */
  private async read(allowed: number): Promise<void> {
    const { accounting, attempts, clock, inFlight, pacer, phase, plan, progress } = this.context;
    const { signal } = this.reading;

    // Back off while the source keeps getting nacks, or a server has asked for a pause.
    const backoffMs = Math.max(progress.backoffMs, attempts.pausedUntil - clock.monotonic());
    if (backoffMs > 0 && !(await sleep(clock, backoffMs, signal))) return;

    const { source } = accounting;
    const { reads: readsBefore, bytes: bytesBefore } = source;
    const sequence = inFlight.nextSequence++;
    try {
      const max = Math.min(plan.options.batchSize, allowed, pacer.readSize(accounting.get("received")));
      const delivery = await this.consumer.receive(max, signal);
      if (phase.isDone) return;
      this.dispatcher.dispatch(this.receiptFor(delivery, sequence, source.bytes - bytesBefore), allowed);

      // Slow down on an idle source. It is not idle if a middleware has removed or buffered its messages.
      const isIdle = delivery.batch.length === 0 && source.reads === readsBefore;
      if (isIdle) await sleep(clock, plan.options.emptyBatchDelayMs, signal);
    } catch (error) {
      if (inFlight.lookahead.isUsed) await this.waitForReadAhead();
      if (!isEndOfInput(error)) return phase.end(connectionEndOf(error));

      // Reuse the number, because the order of commits allows no gaps.
      inFlight.nextSequence = sequence;
      await this.handleEndOfInput();
    }
  }

  /** Enters a delivery in the route's lag, and describes it for the later stages. */
  private receiptFor(delivery: Delivery, sequence: number, sourceBytes: number): Receipt {
    const { accounting, lag } = this.context;
    const { source } = accounting;
    const { batch } = delivery;

    source.onInMiddlewares?.(false);
    const tracked = batch.length > 0 ? lag.received(source.timeMs ?? batch.sourceTimeMs) : undefined;
    source.timeMs = undefined;

    return { delivery, sequence, bytes: batch.unsafeHeldBytes ?? batch.byteLength, sourceBytes, tracked };
  }

  /**
   * Waits until a batch makes room. It first releases a sink that is itself waiting for more messages, which would be a
   * deadlock.
   */
  private waitForCapacity(allowed: number): Promise<void> {
    const { inFlight } = this.context;

    inFlight.lookahead.finishPeeks();
    if (allowed <= 0 && inFlight.lookahead.queued === 0) this.beginFlushing();
    else if (inFlight.held > 0 && inFlight.isMemoryFull) this.demandDeferredAcks();

    return inFlight.changed();
  }

  /** Waits until the sink has reached the batches that were read ahead. An end of input or an error takes effect only then. */
  private async waitForReadAhead(): Promise<void> {
    const { inFlight, phase } = this.context;

    inFlight.lookahead.finishPeeks();
    while (!phase.isEnding && !inFlight.hasFreeSlot) {
      await inFlight.changed();
      inFlight.lookahead.finishPeeks();
    }
  }

  /** Waits for the batches in flight. It then ends the connection, unless one of them has given the source more to deliver. */
  private async handleEndOfInput(): Promise<void> {
    const { accounting, inFlight, phase, progress } = this.context;

    this.beginFlushing();
    while (inFlight.batches > 0 && !phase.isEnding) await inFlight.changed();
    if (phase.isEnding) return;

    const isConfirmed = progress.confirmEnd(accounting.source.rereads);
    if (isConfirmed) phase.end({ reason: this.isUnsubscribed ? "stopped" : "drained" });
    else phase.setFlushing(false);
  }

  /** Tells the sink that no further batch will arrive until it has finished those that it has. */
  private beginFlushing(): void {
    const { gate, phase } = this.context;
    if (!phase.isRunning) return;

    phase.setFlushing(true);
    gate?.demand();
    this.output.flush();
  }

  /** Makes the sink store what it has accepted, because those messages have used up `max_in_flight_bytes`. */
  private demandDeferredAcks(): void {
    const { gate, log } = this.context;
    gate?.demand();
    if (this.hasLoggedMemoryLimit || gate?.isBrief) return;

    this.hasLoggedMemoryLimit = true;
    log.info(
      "the target completes its files early, because the source keeps unacknowledged messages in memory; raise max_in_flight_bytes for larger files",
    );
  }
}

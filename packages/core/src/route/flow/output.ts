import { failed, type Outcome } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { interpretSend, isSuccess, type SendOutcome } from "../failure/interpret.ts";
import { isUnfinished } from "../open/ordering.ts";
import type { FlowContext } from "./context.ts";

/**
 * The route's only access to its open publisher while batches flow. It sends, flushes, and tells the pacer how long a
 * send took.
 */
export class Output {
  private readonly publisher: Publisher;
  private readonly context: FlowContext;

  constructor(publisher: Publisher, context: FlowContext) {
    this.publisher = publisher;
    this.context = context;
  }

  /** Lets the sink encode a batch that is waiting for its turn. */
  prepare(batch: MessageBatch): void {
    this.publisher.unsafePrepareSend?.(batch);
  }

  /**
   * Sends a batch once. If the send rejects, or returns the wrong number of outcomes, every message fails with that error.
   * @returns One outcome per message, or `undefined` if all were accepted.
   * @throws If an entry of the sink's result is not an outcome.
   */
  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly SendOutcome[] | undefined> {
    const { plan, phase, inFlight, injector, watchdog } = this.context;
    const startedAt = watchdog.sendStarted();
    const recordTiming = this.startTiming();
    let outcomes: readonly Outcome[] | undefined;
    let hasRejected = false;

    inFlight.sends += 1;
    try {
      const pending = this.publisher.send(batch, signal);
      if (phase.needsFlush) this.flush();
      outcomes = await pending;

      if (outcomes && outcomes.length !== batch.length)
        throw coreErrors.OUTCOME_COUNT({ endpoint: plan.output.type, sent: batch.length, got: outcomes.length });
    } catch (error) {
      outcomes = new Array<Outcome>(batch.length).fill(failed(error));
      hasRejected = true;
    }
    inFlight.sends -= 1;

    if (!outcomes?.every(isUndelivered)) watchdog.sendSucceeded();
    else watchdog.sendFailed(startedAt, outcomes.every(isUnfinished), injector?.isInjected(batch) === true);

    recordTiming(batch, outcomes);
    return outcomes ? interpretSend(outcomes, hasRejected) : undefined;
  }

  /** Makes a sink that collects messages write them now. If that fails, the sends that were waiting for it report the error. */
  flush(): void {
    if (this.context.inFlight.publishing === 0) return;

    const flush = async (): Promise<void> => await this.publisher.flush?.();
    flush().catch(() => {});
  }

  /** Returns a function that tells the pacer how much of the time since this call the slow steps have used or reserved. */
  private startTiming(): (batch: MessageBatch, outcomes: readonly Outcome[] | undefined) => void {
    const { clock, pacer } = this.context;
    const startedAt = clock.monotonic();
    const { busyMs: busyBefore, reservedMs: reservedBefore } = pacer;

    return (batch, outcomes) => {
      // Overlapping sends add to the same total, so limit it to the duration of this one.
      const busyMs = Math.min(clock.monotonic() - startedAt, pacer.busyMs - busyBefore);
      const slowMs = Math.max(busyMs, pacer.reservedMs - reservedBefore);
      const succeeded = slowMs > 0 && outcomes ? outcomes.filter(isSuccess).length : batch.length;
      pacer.measured("output", succeeded, slowMs);
    };
  }
}

function isUndelivered({ type }: Outcome): boolean {
  return type === "failed" || type === "dead_lettered";
}

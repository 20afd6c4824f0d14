import {
  ACK,
  type Consumer,
  type Disposition,
  EMPTY_BATCH,
  type EndpointStatus,
  errors as commonErrors,
  failed,
  type InputCapabilities,
  kindOf,
  type Logger,
  type MessageBatch,
  type MiddlewareContext,
  nack,
  type OpenContext,
  once,
  orAborted,
  type Outcome,
  type OutputCapabilities,
  outputStage,
  type Publisher,
  type Rejection,
  sleep,
  type Stage,
  type StageCall,
  type StageResult,
  wrapPublisher,
} from "@mqb/sdk";
import { asError, backoffDelay, type OnError, settleNacked, stageConsumer } from "@mqb/sdk/unstable";
import type { CountedBatch, Counter } from "./counter.ts";
import { errors } from "./errors.ts";
import type { Receipt } from "./redeliveries/redeliveries.ts";
import type { Result } from "./result.ts";

type InputContext = MiddlewareContext<InputCapabilities>;

const BACKOFF = { initialMs: 10, maxMs: 1000 };
/** A drain fails after this many consecutive attempts without progress. */
const MAX_DRAIN_ATTEMPTS = 10;
const NO_MESSAGES: StageResult = { batch: EMPTY_BATCH, origins: new Uint32Array(0) };

/** The route is unhealthy after this many attempts without progress. */
const UNHEALTHY_ATTEMPTS = 3;

/**
 * Whether invalid messages are nacked while the route continues, as REFERENCE specifies for `on_error: fail` with a broker.
 * A bounded source would never get past them, so there the route stops.
 */
export function requeuesInvalid(onError: OnError | undefined, { below, hasDeadLetter }: InputContext): boolean {
  if (hasDeadLetter) return false;
  return onError === "fail" && below.redelivery !== "none" && !below.bounded && !below.listener;
}

export function aggregateInput(
  inner: Consumer,
  counter: Counter,
  onError: OnError | undefined,
  context: InputContext,
): Consumer {
  const stage = new AggregateInput(counter, onError, context);
  const consumer = stageConsumer(inner, stage, context);
  return {
    ...consumer,
    async receive(max, signal) {
      const delivery = await consumer.receive(max, signal);
      const receipt = stage.receipts.get(delivery.batch);
      if (!receipt) return delivery;

      const commitFailed = (error: unknown): never => {
        receipt.commitFailed();
        throw error;
      };
      return {
        ...delivery,
        commit: (dispositions) => counter.redeliveries!.confirm(delivery.commit(dispositions).catch(commitFailed)),
      };
    },
    // A source knows its final position only when it has closed.
    close: once(() => consumer.close().finally(() => counter.close())),
  };
}

export async function aggregateOutput(
  inner: Publisher,
  counter: Counter,
  context: MiddlewareContext<OutputCapabilities>,
): Promise<Publisher> {
  const publisher = await outputStage(() => sendingStage(counter, context))(inner, undefined, context);
  const { redeliveries } = counter;
  if (!redeliveries) return publisher;

  return wrapPublisher(publisher, {
    ...(publisher.flush && { flush: () => redeliveries.confirm(publisher.flush!()) }),
    // The stage does not see the retry of a failed message, because its result is kept for it.
    async send(batch, signal) {
      let hasFailed = (_index: number): boolean => true;
      try {
        const outcomes = await publisher.send(batch, signal);
        hasFailed = (index) => mayBeRepeated(outcomes?.[index], context);
        return outcomes;
      } finally {
        redeliveries.sent(batch, hasFailed);
      }
    },
  });
}

/**
 * Aggregates received messages, and acks them once their states are stored.
 *
 * It backs off before each read while `attemptsWithoutProgress` is positive. Reads are numbered, and a nack or an ack changes
 * that count only if its read began after the last counted nack, so deliveries that were in flight together are one attempt.
 */
class AggregateInput implements Stage {
  readonly uninterruptible = true;
  /** By the batch that the route gets. */
  readonly receipts = new WeakMap<MessageBatch, Receipt>();
  private readonly counter: Counter;
  private readonly onError: OnError | undefined;
  private readonly context: InputContext;
  private readonly reporter: Reporter;
  private attemptsWithoutProgress = 0;
  private reads = 0;
  /** The number of reads at the time of the last counted nack. */
  private readsAtNack = 0;
  /** The cause of the last nack. */
  private lastError = "";

  constructor(counter: Counter, onError: OnError | undefined, context: InputContext) {
    this.counter = counter;
    this.onError = onError;
    this.context = context;
    this.reporter = new Reporter(context.log);
  }

  beforeRead(call: StageCall): number | Promise<number> {
    return this.attemptsWithoutProgress > 0 ? this.backOff(call) : this.beginRead(call.max);
  }

  async process(batch: MessageBatch): Promise<StageResult> {
    const read = this.reads - 1;
    let aggregated: CountedBatch;
    try {
      aggregated = await this.counter.run(batch);
    } catch (error) {
      return await this.nackAll(batch, read, asError(error));
    }
    this.reporter.report(aggregated);
    const { rejected, stored, receipt } = aggregated;
    if (receipt) this.receipts.set(aggregated.batch, receipt);
    const requeues = rejected.length > 0 && requeuesInvalid(this.onError, this.context);
    if (requeues) {
      this.context.accounting.settle("nacked", rejected.length);
      this.reporter.requeued(aggregated);
    }
    const finish = async (dispositions: readonly Disposition[] | undefined) => {
      try {
        if (stored) await stored;
      } catch (error) {
        this.reporter.failed(asError(error), batch.length, this.recordNoProgress(read, asError(error).message));
        return new Array<Disposition>(batch.length).fill(nack(error));
      }
      if (requeues) return this.requeue(rejected, dispositions ?? new Array(batch.length).fill(ACK), read);
      if (read >= this.readsAtNack) this.attemptsWithoutProgress = 0;
      return dispositions;
    };
    return {
      batch: aggregated.batch,
      origins: aggregated.kept,
      rejected: requeues ? undefined : rejectionsOf(aggregated, this.onError),
      counted: requeues,
      unsafeRelease: aggregated.release,
      onCommitPart: async (dispositions) => {
        try {
          await stored;
        } catch {
          // `onCommit` reports the failure and nacks the batch.
          return dispositions.map(() => undefined);
        }
        receipt?.acknowledge((index) => dispositions[index] !== undefined);
        const finished = dispositions.slice();
        if (requeues) for (const { index } of rejected) finished[index] = undefined;
        return finished;
      },
      onCommit: async (dispositions) => {
        const final = await finish(dispositions);
        receipt?.settle((index) => final?.[index]?.type === "nack");
        return final;
      },
    };
  }

  /** A commit may be waiting for the write in progress. */
  beforeClose(): Promise<void> {
    return this.counter.finish();
  }

  status(inner: EndpointStatus): EndpointStatus {
    if (this.attemptsWithoutProgress < UNHEALTHY_ATTEMPTS) return inner;
    return { ...inner, healthy: false, error: this.lastError };
  }

  private beginRead(max: number): number {
    this.reads += 1;
    return max;
  }

  private async backOff({ max, signal }: StageCall): Promise<number> {
    const { clock, drain } = this.context;
    const attempts = this.attemptsWithoutProgress;
    if (drain && attempts >= MAX_DRAIN_ATTEMPTS) throw errors.NO_PROGRESS({ times: attempts, reason: this.lastError });
    return (await sleep(clock, backoffDelay(BACKOFF, attempts - 1), signal)) ? this.beginRead(max) : 0;
  }

  /** Nacks the invalid messages, and backs off if the source does not advance. */
  private requeue(invalid: Result["rejected"], others: readonly Disposition[], read: number): Disposition[] {
    const { reason } = invalid[0]!;
    const nacked = nack(errors.INVALID_MESSAGE({ reason }));
    const dispositions = others.slice();
    for (const { index } of invalid) dispositions[index] = nacked;
    const noProgress = this.context.below.orderedCommit
      ? dispositions[0]!.type === "nack"
      : dispositions.every(({ type }) => type === "nack");
    if (noProgress) this.recordNoProgress(read, reason);
    else this.attemptsWithoutProgress = 0;
    return dispositions;
  }

  /** Records a delivery without progress. Returns true if it counts as a new attempt. */
  private recordNoProgress(read: number, reason: string): boolean {
    this.lastError = reason;
    if (read < this.readsAtNack) return false;
    this.readsAtNack = this.reads;
    this.attemptsWithoutProgress += 1;
    return true;
  }

  /** Nacks the whole batch after a store failure. */
  private async nackAll(batch: MessageBatch, read: number, error: Error): Promise<StageResult> {
    const { length } = batch;
    // The route handles failed drains and unreadable states.
    if (kindOf(error, "permanent") !== "retryable") throw error;
    if (this.context.drain)
      throw commonErrors.UNAVAILABLE({ target: "the state store of aggregate" }, { cause: error });
    const isNew = this.recordNoProgress(read, error.message);
    await settleNacked(batch, error, this.context);
    this.reporter.failed(error, length, isNew);
    return { ...NO_MESSAGES, counted: true, onCommit: () => new Array<Disposition>(length).fill(nack(error)) };
  }
}

/**
 * Aggregates messages before they are sent, and reports their outcomes once their states are stored. Those that cannot be
 * aggregated fail permanently, so that a `dlq` receives them.
 */
function sendingStage(counter: Counter, context: OpenContext): Stage {
  const reporter = new Reporter(context.log);
  return {
    async process(batch, { signal }) {
      const allFailed = (error: unknown): Outcome[] => new Array<Outcome>(batch.length).fill(failed(error));
      let aggregated: CountedBatch;
      try {
        aggregated = await orAborted(counter.run(batch, signal), signal);
      } catch (error) {
        // Retrying does not fix an unreadable state.
        if (signal.aborted || kindOf(error, "permanent") !== "retryable") throw error;
        return { ...NO_MESSAGES, onSent: () => allFailed(error) };
      }
      reporter.report(aggregated);
      const { stored, receipt } = aggregated;
      return {
        batch: aggregated.batch,
        origins: aggregated.kept,
        rejected: rejectionsOf(aggregated),
        unsafeRelease: aggregated.release,
        async onSent(outcomes, sending) {
          try {
            if (stored) await orAborted(stored, sending);
            receipt?.settle((index) => mayBeRepeated(outcomes?.[index], context));
            return outcomes;
          } catch (error) {
            receipt?.settle(() => true);
            if (sending.aborted) throw error;
            reporter.failed(asError(error), batch.length);
            return allFailed(error);
          }
        },
      };
    },
    beforeClose: () => counter.finish(),
    close: () => counter.close(),
  };
}

/** An invalid message is not sent again, unless it stops the route and so stays at its source. */
function mayBeRepeated(outcome: Outcome | undefined, { stopsAtFailure }: OpenContext): boolean {
  if (outcome?.type !== "failed") return false;
  return stopsAtFailure === true || kindOf(outcome.error, "retryable") !== "permanent";
}

function rejectionsOf({ rejected }: Result, onError?: OnError): Rejection[] {
  return rejected.map(({ index, reason }) => ({ index, error: errors.INVALID_MESSAGE({ reason }), onError }));
}

/** Logs late, skipped and rejected messages. Conditions that can affect every message are warned about once. */
class Reporter {
  private readonly log: Logger;
  private warnedLate = false;
  private warnedSkipped = false;

  constructor(log: Logger) {
    this.log = log;
  }

  report({ late, skipped, reasons }: Result): void {
    const { log } = this;
    if (late !== undefined && !this.warnedLate) {
      this.warnedLate = true;
      log.warn(
        `messages arrive out of order; aggregate weights them by their lateness and marks them with mqb.aggregate.late, first for ${late}`,
      );
    }
    if (skipped !== undefined && !this.warnedSkipped) {
      this.warnedSkipped = true;
      log.warn(
        `messages pass without entries that aggregate cannot compute, marked with mqb.aggregate.skipped, first without ${skipped}: ${reasons[0]}`,
      );
    }
    for (const reason of reasons) log.debug(`aggregate skipped entries of a message: ${reason}`);
  }

  requeued({ rejected }: Result): void {
    const [first] = rejected;
    this.log.warn(
      `aggregate cannot process ${rejected.length} message(s); they are nacked. The first one: ${first!.reason}`,
    );
  }

  /** `isNew` is false for further batches that the same failure nacks. */
  failed(error: Error, length: number, isNew = true): void {
    this.log[isNew ? "warn" : "debug"](`aggregate nacked ${length} message(s): ${error.message}`, {
      error,
    });
  }
}

import {
  ACK,
  asError,
  batchOf,
  type Consumer,
  errors as commonErrors,
  type Delivery,
  DeliveryMapper,
  type Disposition,
  type EndpointStatus,
  type InputCapabilities,
  kindOf,
  type MiddlewareContext,
  nack,
  type OnError,
  scatter,
  sleep,
} from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { AggregatedBatch, Mode } from "./modes/mode.ts";
import { Reporter } from "./reporter.ts";

export type AggregateContext = Pick<
  MiddlewareContext<InputCapabilities>,
  "accounting" | "below" | "clock" | "draining" | "log" | "route"
>;

const MAX_BACKOFF_MS = 1000;
/** A drain fails after this many consecutive attempts without progress. */
const MAX_DRAIN_ATTEMPTS = 10;
const EMPTY_BATCH = batchOf([]);

/**
 * Whether invalid messages are nacked while the route continues, as REFERENCE specifies for `on_error: fail` with a broker.
 * A bounded source would never get past them, so there the route stops.
 */
export function requeuesInvalid(onError: OnError | undefined, { below }: Pick<AggregateContext, "below">): boolean {
  return onError === "fail" && below.redelivery !== "none" && !below.bounded && !below.listener;
}

/** Aggregates the messages of a consumer, and backs off after a nack. */
export class AggregateConsumer implements Consumer {
  private readonly inner: Consumer;
  private readonly mode: Mode;
  private readonly onError: OnError | undefined;
  private readonly mapper: DeliveryMapper;
  private readonly context: AggregateContext;
  private readonly reporter: Reporter;
  private readonly closing = new AbortController();
  readonly status?: () => EndpointStatus;
  /** Consecutive attempts without progress. Deliveries that were in flight together count as one attempt. */
  private attemptsWithoutProgress = 0;
  private receiveCount = 0;
  /** Deliveries below this number were already requested at the time of the last nack. */
  private requestedAtNack = 0;
  /** The cause of the last nack. */
  private lastError = "";

  constructor(inner: Consumer, mode: Mode, onError: OnError | undefined, context: AggregateContext) {
    this.inner = inner;
    this.mode = mode;
    this.onError = onError;
    this.mapper = new DeliveryMapper(context.accounting);
    this.context = context;
    this.reporter = new Reporter(context.log, context.route);
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    this.mapper.throwIfStopped();
    if (this.attemptsWithoutProgress > 0 && !(await this.backOff(signal)))
      return { batch: EMPTY_BATCH, commit: async () => {} };
    const sequence = this.receiveCount++;
    const delivery = await this.inner.receive(max, signal);
    if (delivery.batch.length === 0) return delivery;
    let aggregated: AggregatedBatch;
    try {
      aggregated = await this.mode.run(delivery.batch);
    } catch (error) {
      return this.nackAll(delivery, sequence, asError(error));
    }
    this.reporter.report(aggregated);
    return this.wrapDelivery(delivery, sequence, aggregated);
  }

  async close(): Promise<void> {
    this.closing.abort();
    try {
      await this.mode.close();
    } finally {
      await this.inner.close();
    }
  }

  private wrapDelivery(delivery: Delivery, sequence: number, aggregated: AggregatedBatch): Delivery {
    const { rejected, stored } = aggregated;
    const { length } = delivery.batch;
    const requeues = rejected.length > 0 && requeuesInvalid(this.onError, this.context);
    const commit = async (dispositions?: readonly Disposition[]): Promise<void> => {
      try {
        if (stored) await stored;
      } catch (error) {
        this.reporter.failed(asError(error), length, this.recordNoProgress(sequence, asError(error).message));
        return delivery.commit(new Array<Disposition>(length).fill(nack(error)));
      }
      if (requeues) this.onNacked(dispositions!, sequence, rejected[0]!.reason);
      else if (sequence >= this.requestedAtNack) this.attemptsWithoutProgress = 0;
      return delivery.commit(dispositions);
    };
    const received = { batch: delivery.batch, commit };
    if (requeues) return this.requeueInvalid(received, aggregated);
    const { onError } = this;
    const invalid = rejected.map(({ index, reason }) => ({
      index,
      error: errors.INVALID_MESSAGE({ reason }),
      onError,
    }));
    return this.mapper.map(received, { batch: aggregated.batch, origins: aggregated.kept, invalid });
  }

  private requeueInvalid(delivery: Delivery, aggregated: AggregatedBatch): Delivery {
    const { batch, kept, rejected } = aggregated;
    this.context.accounting.settle("nacked", rejected.length);
    this.reporter.requeued(aggregated);
    const invalid = nack(errors.INVALID_MESSAGE({ reason: rejected[0]!.reason }));
    return {
      batch,
      commit: (dispositions) => delivery.commit(scatter(delivery.batch.length, kept!, dispositions, ACK, invalid)),
    };
  }

  /** Backs off if messages were nacked and will be redelivered. */
  private onNacked(dispositions: readonly Disposition[], sequence: number, reason: string): void {
    const { redelivery, orderedCommit } = this.context.below;
    const noProgress = orderedCommit
      ? dispositions[0]!.type === "nack"
      : dispositions.every((disposition) => disposition.type === "nack");
    if (redelivery !== "none" && noProgress) this.recordNoProgress(sequence, reason);
    else {
      this.lastError = reason;
      this.attemptsWithoutProgress = 0;
    }
  }

  /** Records a delivery without progress. Returns true if it counts as a new attempt. */
  private recordNoProgress(sequence: number, reason: string): boolean {
    this.lastError = reason;
    if (sequence < this.requestedAtNack) return false;
    this.requestedAtNack = this.receiveCount;
    this.attemptsWithoutProgress += 1;
    return true;
  }

  /** Nacks the whole batch after a store failure. */
  private nackAll(delivery: Delivery, sequence: number, error: Error): Delivery {
    const { accounting, below, draining } = this.context;
    const { length } = delivery.batch;
    // The route handles failed drains and unreadable states.
    if (kindOf(error, "permanent") !== "retryable") throw error;
    if (draining) throw commonErrors.UNAVAILABLE({ target: "the state store of aggregate" }, { cause: error });
    const isNew = this.recordNoProgress(sequence, error.message);
    const redelivers = below.redelivery !== "none";
    accounting.settle(redelivers ? "nacked" : "dropped", length);
    this.reporter.failed(error, length, isNew);
    const dispositions = new Array<Disposition>(length).fill(nack(error));
    return { batch: EMPTY_BATCH, commit: () => delivery.commit(dispositions) };
  }

  /** Resolves with false if aborted. */
  private async backOff(signal: AbortSignal): Promise<boolean> {
    const { clock, draining } = this.context;
    if (draining && this.attemptsWithoutProgress >= MAX_DRAIN_ATTEMPTS)
      throw errors.NO_PROGRESS({ times: this.attemptsWithoutProgress, reason: this.lastError });
    const ms = Math.min(MAX_BACKOFF_MS, 10 * 2 ** Math.min(this.attemptsWithoutProgress - 1, 10));
    return sleep(clock, ms, AbortSignal.any([signal, this.closing.signal]));
  }
}

import {
  ACK,
  asError,
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  type EndpointStatus,
  type InputCapabilities,
  kindOf,
  type MiddlewareContext,
  nack,
  scatter,
  sleep,
} from "@mqb/core/plugin";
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
const NOTHING = batchOf([]);

/** Aggregates the messages of a consumer, and backs off after a nack. */
export class AggregateConsumer implements Consumer {
  private readonly inner: Consumer;
  private readonly mode: Mode;
  private readonly onError: "drop" | "fail" | "skip";
  private readonly context: AggregateContext;
  private readonly reporter: Reporter;
  private readonly closing = new AbortController();
  readonly status?: () => EndpointStatus;
  /** Consecutive attempts without progress. Deliveries that were in flight together count as one attempt. */
  private attemptsWithoutProgress = 0;
  private asked = 0;
  /** Deliveries below this number were already requested at the time of the last nack. */
  private requestedAtNack = 0;
  /** The cause of the last nack. */
  private lastError = "";

  constructor(inner: Consumer, mode: Mode, onError: "drop" | "fail" | "skip", context: AggregateContext) {
    this.inner = inner;
    this.mode = mode;
    this.onError = onError;
    this.context = context;
    this.reporter = new Reporter(context.log, context.route);
    if (inner.status) this.status = () => inner.status!();
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.attemptsWithoutProgress > 0 && !(await this.pause(signal)))
      return { batch: NOTHING, commit: async () => {} };
    const number = this.asked++;
    const delivery = await this.inner.receive(max, signal);
    if (delivery.batch.length === 0) return delivery;
    let aggregated: AggregatedBatch;
    try {
      aggregated = await this.mode.run(delivery.batch);
    } catch (error) {
      return this.returned(delivery, number, asError(error));
    }
    this.reporter.of(aggregated);
    return this.folded(delivery, number, aggregated);
  }

  async close(): Promise<void> {
    this.closing.abort();
    try {
      await this.mode.close();
    } finally {
      await this.inner.close();
    }
  }

  private folded(delivery: Delivery, number: number, aggregated: AggregatedBatch): Delivery {
    const { batch, kept, rejected, stored } = aggregated;
    const { length } = delivery.batch;
    const given = rejected.length > 0 ? this.settleRejected(delivery, aggregated) : undefined;
    const all = (own: readonly Disposition[] | undefined): readonly Disposition[] | undefined => {
      if (!kept || (!own && !given)) return own;
      const dispositions = scatter<Disposition>(length, kept, own, ACK, ACK);
      if (given) for (const { index } of rejected) dispositions[index] = given;
      return dispositions;
    };
    const commit = async (own?: readonly Disposition[]): Promise<void> => {
      const dispositions = all(own);
      try {
        if (stored) await stored;
      } catch (error) {
        this.reporter.failed(asError(error), length, this.recordNoProgress(number, asError(error).message));
        return delivery.commit(new Array<Disposition>(length).fill(nack(error)));
      }
      if (given) this.onNacked(dispositions!, number, rejected[0]!.reason);
      else if (number >= this.requestedAtNack) this.attemptsWithoutProgress = 0;
      return delivery.commit(dispositions);
    };
    return { batch, commit };
  }

  /** Counts the rejected messages and returns their disposition, or undefined to ack them. */
  private settleRejected(delivery: Delivery, aggregated: AggregatedBatch): Disposition | undefined {
    const { accounting, below } = this.context;
    const { length } = aggregated.rejected;
    const redelivers = below.redelivery !== "none";
    if (this.onError !== "fail") {
      const { index, reason } = aggregated.rejected[0]!;
      accounting.reject(length, delivery.batch.id(index), errors.CANNOT_FOLD({ reason }), { log: false });
      this.reporter.rejected(aggregated, "they are acked and dropped");
      return undefined;
    }
    if (redelivers && below.bounded) {
      // The source would redeliver the same records forever.
      this.drop(delivery, aggregated);
      this.reporter.rejected(aggregated, "a drain cannot nack them, so they are dropped");
      return undefined;
    }
    if (redelivers) accounting.settle("nacked", length);
    else this.drop(delivery, aggregated);
    this.reporter.rejected(aggregated, "they are nacked");
    return nack(errors.CANNOT_FOLD({ reason: aggregated.rejected[0]!.reason }));
  }

  /** Counts them as dropped, which fails a drain. */
  private drop({ batch }: Delivery, { rejected }: AggregatedBatch): void {
    const [{ index, reason }] = rejected as readonly [AggregatedBatch["rejected"][number]];
    this.context.accounting.drop(rejected.length, batch.id(index), errors.CANNOT_FOLD({ reason }));
  }

  /** Backs off if messages were nacked and will be redelivered. */
  private onNacked(dispositions: readonly Disposition[], number: number, reason: string): void {
    const { redelivery, orderedCommit } = this.context.below;
    const stays = orderedCommit
      ? dispositions[0]!.type === "nack"
      : dispositions.every((disposition) => disposition.type === "nack");
    if (redelivery !== "none" && stays) this.recordNoProgress(number, reason);
    else {
      this.lastError = reason;
      this.attemptsWithoutProgress = 0;
    }
  }

  /** Records a delivery without progress. Returns true if it counts as a new attempt. */
  private recordNoProgress(number: number, reason: string): boolean {
    this.lastError = reason;
    if (number < this.requestedAtNack) return false;
    this.requestedAtNack = this.asked;
    this.attemptsWithoutProgress += 1;
    return true;
  }

  /** Nacks the whole batch after a store failure. */
  private returned(delivery: Delivery, number: number, error: Error): Delivery {
    const { accounting, below, draining } = this.context;
    const { length } = delivery.batch;
    // The route handles failed drains and unreadable states.
    if (kindOf(error, "permanent") !== "retryable") throw error;
    if (draining) throw errors.STORE_GONE({}, { cause: error });
    const isNew = this.recordNoProgress(number, error.message);
    const redelivers = below.redelivery !== "none";
    accounting.settle(redelivers ? "nacked" : "dropped", length);
    this.reporter.failed(error, length, isNew);
    const dispositions = new Array<Disposition>(length).fill(nack(error));
    return { batch: NOTHING, commit: () => delivery.commit(dispositions) };
  }

  /** Resolves with false if aborted. */
  private async pause(signal: AbortSignal): Promise<boolean> {
    const { clock, draining } = this.context;
    if (draining && this.attemptsWithoutProgress >= MAX_DRAIN_ATTEMPTS)
      throw errors.CAME_BACK({ times: this.attemptsWithoutProgress, reason: this.lastError });
    const ms = Math.min(MAX_BACKOFF_MS, 10 * 2 ** Math.min(this.attemptsWithoutProgress - 1, 10));
    return sleep(clock, ms, AbortSignal.any([signal, this.closing.signal]));
  }
}

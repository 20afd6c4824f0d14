import {
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  errors,
  Notifier,
  type OpenContext,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { RecordQueue, type Records } from "./record-queue.ts";

/** The records of followed files, or of a stream. */
export interface RecordSource {
  /** Whether the consumer is resumed after a reconnect, because the records cannot be read again. */
  readonly isResumable: boolean;
  /** Waits for up to `max` records. Returns `undefined` at the end of the input. Calls never overlap. */
  next(max: number): Promise<Records | undefined>;
  /** Called after the acked prefix has grown. The commit resolves when this does. */
  onAcked?(unackedBatches: number): Promise<void>;
  /** Called when the input of a continuous route has ended, but some of its records are not settled. */
  onUnsettledEnd?(): void;
  describe(): Promise<TableDescription[]>;
  status(): EndpointStatus;
  close(): Promise<void>;
}

/**
 * Delivers the records of a `RecordSource`, one batch ahead: `source` → `queue` → the route.
 *
 * It is idle, `isReading` or `hasEnded`. `failure` is final, and is thrown after the records that precede it.
 * `isClosed` is final too, except that `resume` reopens a stream.
 */
export class FileConsumer implements Consumer {
  private readonly source: RecordSource;
  private readonly isDraining: boolean;
  private readonly queue: RecordQueue;
  /** Ends the wait of a pending `receive`. */
  private readonly changed: Notifier;
  private isReading = false;
  private hasEnded = false;
  private isClosed = false;
  private failure: unknown;
  private isPreparing = false;
  private lastMax = 0;

  constructor(source: RecordSource, { clock, drain }: Pick<OpenContext, "clock" | "drain">) {
    this.source = source;
    this.isDraining = drain !== undefined;
    this.changed = new Notifier(clock);
    this.queue = new RecordQueue({
      onAdvance: async (unackedBatches) => {
        if (!this.isClosed) await source.onAcked?.(unackedBatches);
      },
      onSettled: () => this.changed.notify(),
    });
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    while (!this.isClosed && !signal.aborted) {
      const delivery = this.queue.next(max);
      if (delivery) {
        this.prepareNext(max);
        return delivery;
      }

      if (this.failure) throw this.failure;
      if (this.hasEnded) this.throwIfFinished();
      else void this.read(max);
      await this.changed.wait(signal);
    }
    return EMPTY_DELIVERY;
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    this.changed.notify();
    try {
      await this.source.close();
    } finally {
      if (!this.source.isResumable) this.queue.releaseQueued();
    }
  }

  /** Reopens a closed stream consumer. Unacked records are redelivered first. */
  resume(): void {
    this.queue.requeueInFlight();
    this.isClosed = false;
  }

  describe(): Promise<TableDescription[]> {
    return this.source.describe();
  }

  status(): EndpointStatus {
    const status = this.source.status();
    return this.failure ? { ...status, healthy: false } : status;
  }

  /** Moves the next records into the queue, unless a read is pending. Never rejects. */
  private async read(max: number): Promise<void> {
    if (this.isReading || this.hasEnded || this.failure) return;

    this.isReading = true;
    try {
      const records = await this.source.next(max);
      if (records) await this.queue.add(records);
      else this.hasEnded = true;
    } catch (error) {
      this.failure = error;
    }
    this.isReading = false;
    this.changed.notify();
  }

  /** Decodes the next batch while the sink writes this one, if the requested size is constant. */
  private prepareNext(max: number): void {
    const isSteady = max === this.lastMax;
    this.lastMax = max;
    if (!isSteady || this.isPreparing || this.queue.hasQueued) return;

    this.isPreparing = true;
    setImmediate(() => {
      this.isPreparing = false;
      if (!this.isClosed && !this.queue.hasQueued) void this.read(max);
    });
  }

  /** A continuous route ends only when all records are settled, because they may be nacked. */
  private throwIfFinished(): void {
    if (this.isDraining) throw endOfInput();
    if (this.queue.isEmpty) throw errors.FINISHED({ target: this.source.status().target });
    this.source.onUnsettledEnd?.();
  }
}

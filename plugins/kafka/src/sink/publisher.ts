import {
  type Clock,
  describeError,
  type EndpointStatus,
  errors,
  kindOf,
  type Logger,
  type MessageBatch,
  Notifier,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { bestEffort } from "@mqb/sdk/unstable";
import { Outcomes } from "./outcomes.ts";

/** Writes batches to the brokers. */
export interface BatchWriter {
  readonly clock: Clock;
  /** The broker addresses, without credentials. */
  readonly target: string;
  /** Maximum unconfirmed bytes with `delayed_ack`. */
  readonly queuedBytes: number;
  /** The cause of the current retries, if any. */
  readonly retryCause: string | undefined;
  /** Encodes a batch that will probably be written next. */
  prepare(batch: MessageBatch): void;
  /** Writes a batch and records every message's outcome. Never rejects. */
  write(batch: MessageBatch, outcomes: Outcomes): Promise<void>;
}

export interface PublisherSettings {
  readonly topic: string;
  readonly delayedAck: boolean;
  /** The route is reconnecting after a failure. */
  readonly isReopened: boolean;
  readonly log: Logger;
  /** Releases the producer. */
  readonly release: () => Promise<void>;
}

const CLOSE_TIMEOUT_MS = 1500;

/** Writes batches to a topic. Waits for the brokers' confirmation unless `delayed_ack` is set. */
export class KafkaPublisher implements Publisher {
  private readonly writer: BatchWriter;
  private readonly settings: PublisherSettings;
  /** Sends in flight, with their message counts. */
  private readonly pending = new Map<Promise<unknown>, number>();
  private queuedBytes = 0;
  private lost = 0;
  private lastError: string | undefined;
  private closing: Promise<void> | undefined;
  /** Set once `close` no longer waits for the pending writes. */
  private isAbandoned = false;
  private readonly changed: Notifier;
  /** Suspends `delayed_ack` until a write succeeds, so that an outage does not consume the source. */
  private isFailing: boolean;

  constructor(writer: BatchWriter, settings: PublisherSettings) {
    this.writer = writer;
    this.changed = new Notifier(writer.clock);
    this.settings = settings;
    this.isFailing = settings.isReopened;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) throw errors.CLOSED({ target: "the Kafka output" });
    if (this.settings.delayedAck) {
      await this.waitForCapacity(batch.byteLength, signal);
      if (!this.isFailing && this.writer.retryCause === undefined) return this.sendDelayed(batch);
    }
    const outcomes = new Outcomes(batch.length);
    const work = this.writer.write(batch, outcomes);
    this.track(work, batch.length);
    await this.wait(work, signal);
    if (!outcomes.isComplete) {
      const { topic } = this.settings;
      outcomes.fail(
        this.closing
          ? errors.CLOSED({ target: "the Kafka output" })
          : errors.ABORTED({ target: `the topic "${topic}"`, reason: "the message may have been written" }),
      );
    }
    const result = outcomes.result();
    // Only a connection failure makes the endpoint unhealthy; the route reports failed messages.
    const failure = result && outcomes.failures().error;
    if (!failure || kindOf(failure, "retryable") === "connection")
      this.lastError = failure ? describeError(failure) : undefined;
    this.isFailing = isOutage(failure);
    return result;
  }

  unsafePrepareSend(batch: MessageBatch): void {
    this.writer.prepare(batch);
  }

  async flush(): Promise<void> {
    while (this.pending.size > 0) await Promise.allSettled(this.pending.keys());
  }

  close(): Promise<void> {
    return (this.closing ??= this.shutdown());
  }

  status(): EndpointStatus {
    let pending = 0;
    for (const count of this.pending.values()) pending += count;
    const error = this.lastError ?? this.writer.retryCause;
    return {
      healthy: !this.closing && error === undefined,
      target: this.settings.topic,
      pending,
      ...(error === undefined ? {} : { error }),
      details: { brokers: this.writer.target, ...(this.lost > 0 ? { lost: this.lost } : {}) },
    };
  }

  /** Resolves when `work` settles, `signal` aborts or the output closes. */
  private wait(work: Promise<unknown>, signal: AbortSignal): Promise<unknown> {
    return this.changed.until(() => !this.pending.has(work) || this.isAbandoned, signal);
  }

  private async waitForCapacity(bytes: number, signal: AbortSignal): Promise<void> {
    for (const work of this.pending.keys()) {
      if (this.queuedBytes + bytes <= this.writer.queuedBytes) return;
      await this.wait(work, signal);
      signal.throwIfAborted();
      if (this.closing) throw errors.CLOSED({ target: "the Kafka output" });
    }
  }

  private sendDelayed(batch: MessageBatch): undefined {
    const bytes = batch.byteLength;
    this.queuedBytes += bytes;
    const outcomes = new Outcomes(batch.length);
    const work = this.writer.write(batch, outcomes).then(() => {
      this.queuedBytes -= bytes;
      this.reportLost(outcomes);
    });
    this.track(work, batch.length);
    return undefined;
  }

  private reportLost(outcomes: Outcomes): void {
    const { count, error } = outcomes.failures();
    if (count === 0) {
      this.lastError = undefined;
      return;
    }
    this.isFailing ||= isOutage(error);
    this.lost += count;
    this.lastError = error instanceof Error ? error.message : String(error);
    const { topic, log } = this.settings;
    log.error(`${count} message(s) for the topic "${topic}" are lost: ${this.lastError}`, { lost: this.lost });
  }

  private track(work: Promise<void>, count: number): void {
    this.pending.set(work, count);
    const done = (): void => {
      this.pending.delete(work);
      this.changed.notify();
    };
    work.then(done, done);
  }

  private async shutdown(): Promise<void> {
    // With `delayed_ack`, accepted messages may still be unwritten.
    if (this.settings.delayedAck && this.pending.size > 0)
      await bestEffort(this.writer.clock, CLOSE_TIMEOUT_MS, () => this.flush());
    this.isAbandoned = true;
    this.changed.notify();
    await this.settings.release();
  }
}

function isOutage(error: unknown): boolean {
  return error !== undefined && kindOf(error, "retryable") !== "permanent";
}

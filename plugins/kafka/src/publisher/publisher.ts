import {
  type Clock,
  describeError,
  type EndpointStatus,
  kindOf,
  type Logger,
  type MessageBatch,
  type Outcome,
  type Publisher,
  sleep,
} from "@mqb/core/plugin";
import { kafkaErrors } from "../errors.ts";
import { Outcomes } from "./outcomes.ts";

/** What brings batches to the brokers. */
export interface BatchWriter {
  readonly clock: Clock;
  /** The brokers, without a login. */
  readonly target: string;
  /** Bytes that may be unconfirmed where nobody waits for the brokers. */
  readonly queuedBytes: number;
  /** Why something is written again and again at the moment. */
  readonly trouble: string | undefined;
  /** Writes a batch and tells of every message what became of it. Never rejects. */
  write(batch: MessageBatch, outcomes: Outcomes): Promise<void>;
}

export interface PublisherSettings {
  readonly topic: string;
  readonly delayedAck: boolean;
  /** The route is reconnecting after a failure. */
  readonly isReopened: boolean;
  readonly route: string;
  readonly log: Logger;
  /** Gives the producer back. */
  readonly release: () => Promise<void>;
}

const CLOSE_LIMIT_MS = 1500;

/** Writes batches to a topic and waits until the brokers have them, unless it is told not to. */
export class KafkaPublisher implements Publisher {
  private readonly writer: BatchWriter;
  private readonly settings: PublisherSettings;
  /** Sends that are under way, each with its messages. */
  private readonly pending = new Map<Promise<unknown>, number>();
  private queuedBytes = 0;
  private lost = 0;
  private lastError: string | undefined;
  private closing: Promise<void> | undefined;
  /** Ends the wait of each pending `send`. */
  private readonly cancels = new Set<() => void>();
  /** Suspends `delayed_ack` until a write succeeds, so that an outage does not consume the source. */
  private isFailing: boolean;

  constructor(writer: BatchWriter, settings: PublisherSettings) {
    this.writer = writer;
    this.settings = settings;
    this.isFailing = settings.isReopened;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) throw kafkaErrors.CLOSED({ what: "output" });
    if (this.settings.delayedAck) {
      await this.waitForCapacity(batch.byteLength, signal);
      if (!this.isFailing && this.writer.trouble === undefined) return this.sendDelayed(batch);
    }
    const outcomes = new Outcomes(batch.length);
    const work = this.writer.write(batch, outcomes);
    this.track(work, batch.length);
    await this.wait(work, signal);
    if (!outcomes.isComplete) {
      const { topic } = this.settings;
      outcomes.fail(this.closing ? kafkaErrors.CLOSED({ what: "output" }) : kafkaErrors.GIVEN_UP({ topic }));
    }
    const result = outcomes.result();
    // Trouble with single messages is the route's; a lost connection is the output's own state.
    const failure = result && outcomes.failures().error;
    if (!failure || kindOf(failure, "retryable") === "connection")
      this.lastError = failure ? describeError(failure) : undefined;
    this.isFailing = isOutage(failure);
    return result;
  }

  async flush(): Promise<void> {
    while (this.pending.size > 0) await Promise.allSettled(this.pending.keys());
  }

  close(): Promise<void> {
    return (this.closing ??= this.shut());
  }

  status(): EndpointStatus {
    let pending = 0;
    for (const count of this.pending.values()) pending += count;
    const error = this.lastError ?? this.writer.trouble;
    return {
      healthy: !this.closing && error === undefined,
      target: this.settings.topic,
      pending,
      ...(error === undefined ? {} : { error }),
      details: { brokers: this.writer.target, ...(this.lost > 0 ? { lost: this.lost } : {}) },
    };
  }

  /** Resolves when `work` settles, `signal` aborts or the output closes. */
  private wait(work: Promise<unknown>, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.cancels.delete(done);
        signal.removeEventListener("abort", done);
        resolve();
      };
      this.cancels.add(done);
      signal.addEventListener("abort", done);
      work.then(done, done);
      if (signal.aborted) done();
    });
  }

  private async waitForCapacity(bytes: number, signal: AbortSignal): Promise<void> {
    for (const work of this.pending.keys()) {
      if (this.queuedBytes + bytes <= this.writer.queuedBytes) return;
      await this.wait(work, signal);
      signal.throwIfAborted();
      if (this.closing) throw kafkaErrors.CLOSED({ what: "output" });
    }
  }

  private sendDelayed(batch: MessageBatch): undefined {
    const bytes = batch.byteLength;
    this.queuedBytes += bytes;
    const outcomes = new Outcomes(batch.length);
    const work = this.writer.write(batch, outcomes).then(() => {
      this.queuedBytes -= bytes;
      this.lose(outcomes);
    });
    this.track(work, batch.length);
    return undefined;
  }

  private lose(outcomes: Outcomes): void {
    const { count, error } = outcomes.failures();
    if (count === 0) {
      this.lastError = undefined;
      return;
    }
    this.isFailing ||= isOutage(error);
    this.lost += count;
    this.lastError = error instanceof Error ? error.message : String(error);
    const { topic, log, route } = this.settings;
    log.error(`${count} message(s) for the topic "${topic}" are lost: ${this.lastError}`, { route, lost: this.lost });
  }

  private track(work: Promise<void>, count: number): void {
    this.pending.set(work, count);
    const done = (): void => {
      this.pending.delete(work);
    };
    work.then(done, done);
  }

  private async shut(): Promise<void> {
    // With `delayed_ack` what was taken is still to be written.
    if (this.settings.delayedAck && this.pending.size > 0) {
      const enough = new AbortController();
      await Promise.race([this.flush(), sleep(this.writer.clock, CLOSE_LIMIT_MS, enough.signal)]);
      enough.abort();
    }
    for (const cancel of this.cancels) cancel();
    await this.settings.release();
  }
}

function isOutage(error: unknown): boolean {
  return error !== undefined && kindOf(error, "retryable") !== "permanent";
}

import { type EndpointStatus, errors, kindOf, type OpenContext, once, sessionKey } from "@mqb/sdk";
import type { LatestWriter } from "./checkpoint.ts";
import type { FieldOptions } from "./fields.ts";
import { ChangeLog, type PartialTransaction } from "./log.ts";
import { type ChangeFilter, type CommitResult, LogConsumer } from "./log-consumer.ts";

/** The last acked position, where the stream resumes after a reconnect. */
export const ACKED = sessionKey<bigint>("acked position");
/** Like `ACKED`, but it also advances past the changes of other tables. It serves only to measure the backlog. */
export const CONFIRMED = sessionKey<bigint>("confirmed position");
/** The acked rows of the transaction after `ACKED`. */
export const PARTIAL_TRANSACTION = sessionKey<PartialTransaction | undefined>("acked part of a transaction");

const DRAIN_POLL_MS = 20;
const SAVE_RETRY_MS = 5000;

/**
 * The database's part of a change stream: a connection to its log and a decoder that appends to `StreamHost.log`. It
 * stops reading while that log is full, and detects a silent connection by its own heartbeats.
 */
export interface LogReader {
  /** Decoding waits for a catalog query, so a drain cannot end yet. */
  readonly isResolving: boolean;
  /** Resolves when the server has accepted the stream. Rejects with a classified error, and `close` is not called. */
  start(): Promise<void>;
  /** The log may have capacity again. */
  resume(): void;
  /** Called repeatedly while a drain waits. For a server that reports its position only on request. */
  requestPosition?(): void;
  /** `log.confirmed` has advanced by an ack. For a server that stores the position. */
  confirm?(): void;
  /** Converts an error that was passed to `StreamHost.fail`. */
  classify(error: unknown): Error;
  status(): Pick<EndpointStatus, "target" | "details">;
  /** Stops reading and cancels all timers after a failure. `close` follows. */
  stop(): void;
  /** @param isSettled The stream has not failed, and every delivered or ready change is acked. */
  close(isSettled: boolean): Promise<void>;
}

/** The consumer, as its `LogReader` sees it. */
export interface StreamHost {
  readonly log: ChangeLog;
  /** The stream has failed or is closed. Nothing may be decoded any more. */
  readonly isStopped: boolean;
  /** Call after rows became ready or the position advanced. */
  decoded(): void;
  /** Ends the stream with an error. Ignored once it has stopped. */
  fail(error: unknown): void;
  /** Resolves when `log` has capacity or the stream has stopped. */
  waitForCapacity(): Promise<void>;
  /** Stores `log.confirmed` if the last write failed, or if it has advanced, as when other tables change. Never rejects. */
  savePosition(): Promise<void>;
}

export interface StreamSetup {
  readonly target: string;
  /** The stream has the changes after this position. */
  readonly position: bigint;
  /** For a drain: the end of the server's log when the stream was opened. */
  readonly end: bigint | undefined;
  readonly fields: Omit<FieldOptions, "isSnapshot">;
  readonly skips?: ChangeFilter | undefined;
  readonly checkpointer: LatestWriter<bigint> | undefined;
  readonly context: Pick<OpenContext, "clock" | "acks" | "session">;
  /** The last step of `close`. */
  release(): Promise<void>;
}

/**
 * Delivers the changes that a `LogReader` decodes, and records the position of the acked ones.
 *
 * States: streaming → failed → closed, or streaming → closed. `receive` throws the first failure, or `MQB_CLOSED`. A
 * drain stays in streaming, and `receive` throws `endOfInput()` whenever no row is ready, no transaction is open and the
 * reader has reached `end`; a later nack makes rows ready again.
 *
 * Invariants:
 * - The session, the server and the checkpoint only ever receive `log.confirmed`, so none of them is ahead of an unacked
 *   change.
 * - An ack that ends inside a transaction is kept only in the session. A reconnect skips those rows; a restart repeats them.
 * - A nack redelivers from memory and does not involve the server.
 */
export class StreamConsumer extends LogConsumer implements StreamHost {
  private readonly setup: StreamSetup;
  private readonly reader: LogReader;
  private failure: Error | undefined;
  /** The last position that was passed to the checkpointer. */
  private saved: bigint;
  private cancelSaveRetry: (() => void) | undefined;
  private saving: Promise<void> | undefined;
  /** The last commit contained a nack. */
  private hasNacked = false;
  /** The route was told to return its deliveries. */
  private hasReleased = false;

  private constructor(setup: StreamSetup, createReader: (host: StreamHost) => LogReader) {
    const { position, fields, skips, context } = setup;
    const log = new ChangeLog(position, context.session.get(PARTIAL_TRANSACTION));
    log.keepsOldRows = fields.oldRows === true;
    super(log, { ...fields, isSnapshot: false }, context.clock, skips);
    this.setup = setup;
    this.saved = position;
    context.session.set(CONFIRMED, position);
    this.reader = createReader(this);
  }

  static async open(setup: StreamSetup, createReader: (host: StreamHost) => LogReader): Promise<StreamConsumer> {
    const consumer = new StreamConsumer(setup, createReader);
    await consumer.reader.start();
    return consumer;
  }

  readonly close: () => Promise<void> = once(async () => {
    const { target, checkpointer } = this.setup;
    this.stop(errors.CLOSED({ target }));
    this.cancelSaveRetry?.();
    // A mirror that is switching to a copy continues without this stream.
    if (this.hasReleased && !this.hasDeliveries) this.setup.context.acks.ownership?.resume();
    await this.reader.close(!this.failure && this.log.unsettled === 0 && !this.hasNacked);
    await checkpointer?.settled();
    await this.setup.release();
  });

  status(): EndpointStatus {
    const { target, details } = this.reader.status();
    return {
      healthy: !this.isStopped,
      target,
      ...(this.failure && { error: this.failure.message }),
      details: { mode: "stream", ...details, unsettled: this.log.unsettled },
    };
  }

  decoded(): void {
    if (this.log.hasReady || this.isFinished) this.rows.notify();
  }

  fail(error: unknown): void {
    if (this.isStopped) return;
    this.failure = this.reader.classify(error);
    this.stop(this.failure);
    this.reader.stop();

    // A standby may take over now, and a route that waits at a failed message does not call `receive`.
    this.hasReleased = this.hasDeliveries && kindOf(this.failure, "connection") === "connection";
    if (this.hasReleased) this.setup.context.acks.ownership?.release();
  }

  async savePosition(): Promise<void> {
    if (this.log.confirmed > this.saved || this.setup.checkpointer?.hasFailed) {
      this.saved = this.log.confirmed;
      this.setup.context.session.set(CONFIRMED, this.saved);
      this.saving = this.setup.checkpointer?.save(this.saved);
    }
    await this.saving;

    // An idle stream has no next commit, and would stay unhealthy after the store has recovered.
    this.cancelSaveRetry?.();
    if (this.setup.checkpointer?.hasFailed && !this.isStopped)
      this.cancelSaveRetry = this.setup.context.clock.timer(SAVE_RETRY_MS, () => void this.savePosition());
  }

  protected get isFinished(): boolean {
    const { end } = this.setup;
    const { log } = this;
    return end !== undefined && !log.isOpen && !this.reader.isResolving && log.position >= end;
  }

  protected override async waitForRows(signal: AbortSignal): Promise<void> {
    if (this.setup.end === undefined || !this.reader.requestPosition) return this.rows.wait(signal);
    await this.rows.wait(signal, DRAIN_POLL_MS);
    const isWaiting = !signal.aborted && !this.isStopped && !this.log.hasReady && !this.isFinished;
    if (isWaiting) this.reader.requestPosition();
  }

  protected override onCapacity(): void {
    super.onCapacity();
    this.reader.resume();
  }

  protected async onCommit({ last, hasNacked, hasAdvanced }: CommitResult): Promise<void> {
    const { session } = this.setup.context;
    if (last) session.set(PARTIAL_TRANSACTION, this.log.partialTransactionAt(last.chunk, last.row));
    this.hasNacked = hasNacked;
    if (!hasAdvanced) return;
    session.set(ACKED, this.log.confirmed);
    this.reader.confirm?.();
    await this.savePosition();
  }
}

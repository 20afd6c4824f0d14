import {
  ACCEPTED,
  batchOf,
  bisect,
  type Bisection,
  type EndpointStatus,
  failed,
  isNotAttempted,
  type MaybePromise,
  type MessageBatch,
  type MqbError,
  type OpenContext,
  orAborted,
  outageOf,
  type Outcome,
  type Publisher,
  type SlowStep,
} from "@mqb/core/plugin";
import { bestEffort, once } from "../async.ts";
import { CLOSE_STEP_MS, openWith } from "../connector/connection.ts";
import { StatusReporter } from "../connector/status.ts";
import type { Connection, ConnectorContext, Sink, StatusHandlers } from "../connector/types.ts";
import { errors } from "../errors.ts";
import type { MessageEditor } from "./message-options.ts";

/** The limits of one `write`. All are optional. */
export interface WriteLimits {
  readonly messages?: number | undefined;
  /** The total size of the records. A single larger record is written alone. */
  readonly bytes?: number | undefined;
  /** A larger record fails with `MESSAGE_TOO_LARGE` and is not sent. */
  readonly messageBytes?: number | undefined;
}

/** An open sink. */
export interface Writer<Item> extends StatusHandlers {
  /**
   * Loads what `toRecord` needs for a batch, such as the input's descriptions.
   * @throws To fail the whole batch before anything is written.
   */
  beforeBatch?(batch: MessageBatch, signal: AbortSignal): Promise<void>;
  /** Applied to each message before `toRecord`. See `messageEditor`. */
  readonly edit?: MessageEditor | undefined;
  /**
   * Converts one message.
   * @throws `errors.REJECTED` if the message is invalid; the rest of the batch is still written.
   */
  toRecord(batch: MessageBatch, index: number): Item;
  /**
   * Writes records in order and resolves when the server has confirmed them.
   * @returns One outcome per record, or nothing if all were accepted. The SDK classifies the errors of failed outcomes.
   * With `context.stopsAtFailure`, fail the records after an invalid one with `errors.NOT_ATTEMPTED` instead of writing them.
   * @throws To fail all records. If the error is permanent, the SDK bisects the records to isolate the invalid ones.
   */
  write(records: readonly Item[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> | Promise<void>;
  readonly limits?: WriteLimits | undefined;
  /** The number of concurrent writes per batch. Above 1, their order is not preserved. Default: 1. */
  readonly concurrency?: number | undefined;
  /** From `context.slowStep`, if each record takes time, as a request does. No write starts after its slice is over. */
  readonly slowStep?: SlowStep | undefined;
  /** The size of a record for `limits`. Default: the length of the message's payload. */
  sizeOf?(record: Item): number;
  /** Records with different keys, such as table names, go to separate writes. The order within a key is preserved. */
  groupBy?(record: Item): string;
  flush?(): Promise<void>;
  /** Limited to 900 ms. */
  close?(): unknown;
}

export interface BatchSinkOptions<Config, Client, Item> extends Pick<Sink<Config, Client>, "capabilities" | "hints"> {
  open(context: ConnectorContext<Config, Client>): MaybePromise<Writer<Item>>;
}

/**
 * Creates a sink that converts messages to records and writes them in chunks. After a transient failure the remaining
 * chunks are not written, so that they cannot overtake the records that will be retried.
 *
 * @example
 * batchSink<Config, Client, Uint8Array>({
 *   capabilities: () => ({ confirms: true }),
 *   open: ({ client, config }) => ({
 *     limits: { messages: 500 },
 *     toRecord: (batch, index) => batch.payload(index),
 *     write: (records) => client.publish(config.queue, records),
 *   }),
 * });
 */
export function batchSink<Config, Client, Item>(options: BatchSinkOptions<Config, Client, Item>): Sink<Config, Client> {
  return {
    ...options,
    open: (_config, context, connect) =>
      openWith(
        connect,
        context,
        async (opened, connection) => new BatchPublisher(await options.open(opened), connection, context),
        (late) => late.close(),
      ),
  };
}

/** The records of one write, and their indices in the batch. */
interface Chunk<Item> {
  readonly records: Item[];
  readonly indices: number[];
}

/** The outcomes of one `send`. */
class SendResult {
  /** Allocated on the first outcome other than `accepted`. */
  outcomes: Outcome[] | undefined;
  /** The first failure that is not the message's fault. */
  transient: MqbError | undefined;
  /** The index of the first message that failed with `transient`. */
  firstTransient = Infinity;
  /** The lowest index of an invalid message. */
  firstInvalid = Infinity;
  /** The outcome of the messages that were not attempted. */
  skipped: Outcome | undefined;
  private readonly size: number;

  constructor(size: number) {
    this.size = size;
  }

  set(index: number, outcome: Outcome): void {
    if (outcome.type !== "accepted") (this.outcomes ??= new Array<Outcome>(this.size).fill(ACCEPTED))[index] = outcome;
  }

  fail(indices: readonly number[], error: MqbError): void {
    if (error.kind === "permanent") this.firstInvalid = Math.min(this.firstInvalid, indices[0]!);
    else if (!this.transient) {
      this.transient = error;
      this.firstTransient = indices[0]!;
    }
    const outcome = failed(error);
    for (const index of indices) this.set(index, outcome);
  }
}

class BatchPublisher<Item> implements Publisher {
  private readonly writer: Writer<Item>;
  private readonly connection: Connection<unknown, unknown>;
  private readonly context: OpenContext;
  private readonly reporter: StatusReporter;
  /** Rejects the writes in flight. Clients often never settle them after a disconnect. */
  private readonly pending = new Set<(error: MqbError) => void>();
  private failure: MqbError | undefined;
  private hasLoggedDuplicate = false;
  /** A client without a persistent connection learns of an outage only from a write. */
  private lastSendError: MqbError | undefined;

  constructor(writer: Writer<Item>, connection: Connection<unknown, unknown>, context: OpenContext) {
    this.writer = writer;
    this.connection = connection;
    this.context = context;
    this.reporter = new StatusReporter(writer, connection.target, context.clock);
    connection.onFailure((error) => this.fail(error));
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const result = new SendResult(batch.length);
    try {
      if (this.writer.beforeBatch) await orAborted(this.writer.beforeBatch(batch, signal), signal);
    } catch (cause) {
      const { connection } = this;
      const error = signal.aborted
        ? errors.ABORTED({ target: connection.target }, { cause })
        : connection.classify(cause);
      return new Array<Outcome>(batch.length).fill(failed(error));
    }
    const chunks = this.split(batch, result);
    const queue = chunks.values();
    const { stopsAtFailure } = this.context;
    const bisection: Bisection<Item> = {
      write: (records, indices) => this.writeChunk(records, indices, result, signal),
      reject: (index, error) => result.fail([index], this.connection.classify(error)),
      // After a transient failure, `writeChunk` fails every remaining record with that error instead.
      stopIndex: () => (stopsAtFailure && !result.transient && !this.failure ? result.firstInvalid : Infinity),
      skip: (indices) => this.skip(indices, result),
    };

    const slice = this.writer.slowStep?.begin();
    let started = 0;
    const work = async (): Promise<void> => {
      for (const { records, indices } of queue) {
        if (slice?.isOver(started)) {
          this.skip(indices, result);
          continue;
        }
        started += records.length;
        await bisect(records, indices, bisection);
      }
    };
    const workers = Math.min(this.writer.concurrency ?? 1, chunks.length);
    await (workers > 1 ? Promise.all(Array.from({ length: workers }, work)) : work());
    slice?.end();

    this.lastSendError = result.transient?.kind === "connection" ? result.transient : undefined;
    this.logDuplicates(batch, result.outcomes);
    return result.outcomes;
  }

  async flush(): Promise<void> {
    try {
      await this.writer.flush?.();
    } catch (error) {
      throw this.connection.classify(error);
    }
  }

  readonly close = once(async () => {
    await bestEffort(this.context.clock, CLOSE_STEP_MS, () => this.writer.close?.());
    this.fail(errors.CLOSED({ target: this.connection.target }));
    await this.connection.release();
  });

  status(): EndpointStatus {
    const status = this.reporter.status(this.failure ?? this.lastSendError);
    if (!this.failure) return status;

    // The last known depth of a queue must not be mistaken for messages that this publisher has yet to write.
    const { pending: _pending, ...withoutBacklog } = status;
    return withoutBacklog;
  }

  /** Logs the first duplicate. The route counts all of them. */
  private logDuplicates(batch: MessageBatch, outcomes: readonly Outcome[] | undefined): void {
    const index = this.hasLoggedDuplicate ? -1 : (outcomes?.findIndex(({ type }) => type === "deduplicated") ?? -1);
    if (index < 0) return;
    this.hasLoggedDuplicate = true;
    const { log } = this.context;
    const text = `${this.connection.target} discarded message ${batch.id(index)} as a duplicate`;
    log.warn(`${text}; such messages are counted as deduplicated`);
  }

  private toRecord(batch: MessageBatch, index: number): Item {
    const { writer } = this;
    return writer.edit ? writer.toRecord(batchOf([writer.edit(batch, index)]), 0) : writer.toRecord(batch, index);
  }

  private split(batch: MessageBatch, result: SendResult): Chunk<Item>[] {
    const { writer, connection } = this;
    const { messages = Infinity, bytes = Infinity, messageBytes = Infinity } = writer.limits ?? {};
    const measures = bytes < Infinity || messageBytes < Infinity;
    const chunks: Chunk<Item>[] = [];
    const open = new Map<string | undefined, Chunk<Item> & { bytes: number }>();
    for (let index = 0; index < batch.length; index++) {
      if (index > result.firstInvalid && this.context.stopsAtFailure) {
        this.skip([index], result);
        continue;
      }
      try {
        const record = this.toRecord(batch, index);
        const size = measures ? (writer.sizeOf?.(record) ?? batch.payload(index).length) : 0;
        if (size > messageBytes) {
          const reason = `it has ${size} bytes and the limit is ${messageBytes}`;
          throw errors.MESSAGE_TOO_LARGE({ target: connection.target, reason });
        }
        const key = writer.groupBy?.(record);
        let chunk = open.get(key);
        if (!chunk || chunk.records.length >= messages || chunk.bytes + size > bytes) {
          chunk = { records: [], indices: [], bytes: 0 };
          open.set(key, chunk);
          chunks.push(chunk);
        }
        chunk.records.push(record);
        chunk.indices.push(index);
        chunk.bytes += size;
      } catch (error) {
        result.fail([index], connection.classify(error));
      }
    }
    return chunks;
  }

  /** See `Bisection.write`. */
  private async writeChunk(
    records: readonly Item[],
    indices: readonly number[],
    result: SendResult,
    signal: AbortSignal,
  ): Promise<{ readonly error: MqbError } | undefined> {
    const blocker = result.transient ?? this.failure;
    if (blocker) {
      // An outage would fail these messages too. The failure of an earlier message must not use up their attempts.
      const isOfEarlierMessage =
        blocker.kind === "retryable" && !outageOf(blocker) && indices[0]! > result.firstTransient;
      if (isOfEarlierMessage && this.context.retries) this.skip(indices, result);
      else result.fail(indices, blocker);
      return undefined;
    }
    const { connection } = this;
    try {
      const outcomes = await this.write(records, signal);
      for (const [i, outcome] of outcomes?.entries() ?? []) {
        if (outcome.type === "failed" && !isNotAttempted(outcome.error))
          result.fail([indices[i]!], connection.classify(outcome.error));
        else result.set(indices[i]!, outcome);
      }
    } catch (cause) {
      const error = signal.aborted
        ? errors.ABORTED({ target: connection.target }, { cause })
        : connection.classify(cause);
      if (error.kind === "permanent") return { error };
      result.fail(indices, error);
    }
    return undefined;
  }

  /** Leaves messages to the route without writing them. */
  private skip(indices: readonly number[], result: SendResult): void {
    result.skipped ??= failed(errors.NOT_ATTEMPTED({ target: this.connection.target }));
    for (const index of indices) result.set(index, result.skipped);
  }

  private async write(records: readonly Item[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    signal.throwIfAborted();
    let cancel!: (error: MqbError) => void;
    const writing = new Promise<readonly Outcome[] | undefined>((resolve, reject) => {
      this.pending.add((cancel = reject));
      this.writer.write(records, signal).then((outcomes) => resolve(outcomes ?? undefined), reject);
    });
    try {
      const outcomes = await orAborted(writing, signal);
      if (!outcomes || outcomes.length === records.length) return outcomes;
      throw new TypeError(`the connector returned ${outcomes.length} outcomes for ${records.length} records`);
    } finally {
      this.pending.delete(cancel);
    }
  }

  private fail(error: MqbError): void {
    this.failure ??= error;
    // Deferred, so that a write can first report the outcomes that the server confirmed before the failure.
    for (const cancel of this.pending) setImmediate(cancel, error);
  }
}

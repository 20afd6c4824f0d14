import {
  Backoff,
  type Clock,
  type Consumer,
  errors as commonErrors,
  type Delivery,
  type EndpointStatus,
  failed,
  isEndOfInput,
  isMqbError,
  kindOf,
  Message,
  type MessageBatch,
  type Outcome,
  type Publisher,
  replied,
} from "@mqb/sdk";
import { errors } from "../errors.ts";
import { Sleeper } from "../sleeper.ts";

/** Reply metadata key for the id of the message that was read. */
const READ_ID = "mqb.reader.message_id";
/** Backoff between reads of an idle source. */
const BACKOFF_MS = { initial: 10, max: 500 };

export interface ReaderSetup {
  readonly source: Consumer;
  readonly path: string;
  /** Increases when the source delivers messages, even if its middlewares remove them. */
  readonly reads: () => number;
  readonly clock: Clock;
}

/** Replies to each message with the next message of a source, ignoring the request's content. */
export class ReaderPublisher implements Publisher {
  private readonly setup: ReaderSetup;
  private readonly sleeper: Sleeper;
  /** Serializes reads of the source. */
  private mutex: Promise<unknown> = Promise.resolve();
  /** Messages that were read but not returned yet: a surplus, or the result of an aborted send. */
  private buffered: { readonly delivery: Delivery; next: number } | undefined;
  private closed = false;

  constructor(setup: ReaderSetup) {
    this.setup = setup;
    this.sleeper = new Sleeper(setup.clock);
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (batch.length === 0) return Promise.resolve(undefined);
    const result = this.mutex.then(() => this.replyAll(batch, signal));
    this.mutex = result.catch(() => {});
    return result;
  }

  async close(): Promise<void> {
    this.closed = true;
    this.sleeper.close();
    await this.setup.source.close();
  }

  status(): EndpointStatus {
    return this.setup.source.status?.() ?? { healthy: true, target: "reader" };
  }

  private async replyAll(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[]> {
    this.buffered ??= await this.read(batch.length, signal);
    const outcomes = new Array<Outcome>(batch.length).fill(failed(errors.READER_EMPTY({ path: this.setup.path })));
    if (!this.buffered || signal.aborted) return outcomes;
    const { delivery, next } = this.buffered;
    const count = Math.min(delivery.batch.length - next, batch.length);
    for (let index = 0; index < count; index++) {
      outcomes[index] = replied(replyTo(batch.at(index), delivery.batch.at(next + index)));
    }
    this.buffered.next += count;
    // The commit precedes the reply, so a crash in between loses the message.
    if (this.buffered.next === delivery.batch.length) {
      this.buffered = undefined;
      await delivery.commit();
    }
    return outcomes;
  }

  /** Reads the next delivery. Returns undefined if the signal aborts first. */
  private async read(max: number, signal: AbortSignal): Promise<{ delivery: Delivery; next: number } | undefined> {
    const { source, path } = this.setup;
    const backoff = new Backoff({ initialMs: BACKOFF_MS.initial, maxMs: BACKOFF_MS.max });
    while (!signal.aborted && !this.closed) {
      const reads = this.setup.reads();
      const delivery = await source.receive(max, signal).catch((error: unknown) => {
        if (isEndOfInput(error)) return undefined;
        throw toSinkError(error, path);
      });
      if (!delivery) return undefined;
      if (delivery.batch.length > 0) return { delivery, next: 0 };
      await delivery.commit();
      if (this.setup.reads() !== reads) continue;
      if (!(await this.sleeper.sleep(backoff.next(), signal))) return undefined;
    }
    return undefined;
  }
}

/** The reply carries the request's id for correlation. */
function replyTo(request: Message, read: Message): Message {
  return new Message(read.payload, new Map([...read.metadata, [READ_ID, read.id]]), request.id);
}

/** Converts a source error, so that it stops or reconnects the route instead of dropping the request. */
function toSinkError(error: unknown, path: string): unknown {
  const kind = kindOf(error, "connection");
  if (kind === "permanent") return errors.READER_FAILED({ path }, { cause: error });
  return isMqbError(error) && kind !== "retryable"
    ? error
    : commonErrors.UNAVAILABLE({ target: path }, { cause: error });
}

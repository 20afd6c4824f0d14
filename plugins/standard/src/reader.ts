import {
  AbortScope,
  Backoff,
  type Clock,
  type Consumer,
  errors as commonErrors,
  type Delivery,
  defineEndpoint,
  type EndpointConfig,
  type EndpointStatus,
  isEndOfInput,
  isMqbError,
  kindOf,
  Message,
  type MessageBatch,
  Mutex,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  replied,
  sleep,
} from "@mqb/sdk";
import { allFailed, endpointField, probeComposite } from "./composite.ts";
import { errors } from "./errors.ts";

const readerSchema = endpointField("input", {
  description: "The endpoint to read, with its own middlewares.",
  examples: [{ memory: { topic: "queue" } }],
});

export type ReaderConfig = EndpointConfig<"input">;

export const reader = defineEndpoint({
  description: "Replies to each message with the next message of a source, which is acknowledged immediately",
  schema: readerSchema,
  structural: true,
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: true,
      replyOnly: true,
      ordered: false,
      idempotent: false,
    }),
    async open(endpoint, context) {
      // In a drain, an unbounded source must end too.
      const source = await context.nested.openConsumer(endpoint, "", { draining: context.drain !== undefined });
      const { clock, path } = context;
      return new ReaderPublisher({
        source,
        reads: () => context.accounting.source.reads,
        clock,
        path: `${path}.reader`,
      });
    },
  },
  commands: { traits: () => ({ replies: true }), probe: probeComposite },
  children: (endpoint) => [{ path: "", side: "input", endpoint }],
});

/** Reply metadata key for the id of the message that was read. */
const READ_ID = "mqb.reader.message_id";
/** Backoff between reads of an idle source. */
const IDLE_BACKOFF = { initialMs: 10, maxMs: 500 };

interface ReaderSetup {
  readonly source: Consumer;
  readonly path: string;
  /** Increases when the source delivers messages, even if its middlewares remove them. */
  readonly reads: () => number;
  readonly clock: Clock;
}

/** Replies to each message with the next message of a source, ignoring the request's content. */
class ReaderPublisher implements Publisher {
  private readonly setup: ReaderSetup;
  private readonly closing = new AbortScope();
  /** Serializes reads of the source. */
  private readonly mutex = new Mutex();
  /** Messages that were read but not returned yet: a surplus, or the result of an aborted send. */
  private buffered: { readonly delivery: Delivery; next: number } | undefined;

  constructor(setup: ReaderSetup) {
    this.setup = setup;
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (batch.length === 0) return Promise.resolve(undefined);
    return this.mutex.run(() => this.replyAll(batch, signal));
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.setup.source.close();
  }

  status(): EndpointStatus {
    return this.setup.source.status?.() ?? { healthy: true, target: "reader" };
  }

  private async replyAll(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[]> {
    this.buffered ??= await this.read(batch.length, signal);
    const outcomes = allFailed(batch, errors.READER_EMPTY({ path: this.setup.path }));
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
    const { source, path, clock } = this.setup;
    const backoff = new Backoff(IDLE_BACKOFF);
    while (!signal.aborted && !this.closing.signal.aborted) {
      const reads = this.setup.reads();
      const delivery = await source.receive(max, signal).catch((error: unknown) => {
        if (isEndOfInput(error)) return undefined;
        throw toSinkError(error, path);
      });
      if (!delivery) return undefined;
      if (delivery.batch.length > 0) return { delivery, next: 0 };
      await delivery.commit();
      if (this.setup.reads() !== reads) continue;
      if (!(await sleep(clock, backoff.next(), signal, this.closing.signal))) return undefined;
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

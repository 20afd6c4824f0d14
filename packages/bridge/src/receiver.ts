import type { Bridge } from "@mqb/core";
import {
  AbortScope,
  ACK,
  type Clock,
  type Consumer,
  type Delivery,
  type Disposition,
  type DispositionLike,
  EMPTY_DELIVERY,
  type EndpointConfig,
  type EndpointStatus,
  kindOf,
  type Message,
  NACK,
  nack,
  sleep,
  systemClock,
  toDispositions,
  type UriConfig,
} from "@mqb/core/plugin";
import { errors } from "./errors.ts";

export interface ReceiveOptions {
  /** Maximum batch size. Default: 512. */
  readonly max?: number;
  /** Timeout for the first message. Default: none. */
  readonly timeoutMs?: number;
  /** Aborts the wait. */
  readonly signal?: AbortSignal;
}

export interface IterateOptions {
  /** Maximum batch size. Default: 512. */
  readonly max?: number;
  /** Ends the iteration after this idle time. Default: never. */
  readonly idleMs?: number;
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
}

const DEFAULT_MAX = 512;
/** Avoids a busy loop if an idle source returns immediately. */
const IDLE_BACKOFF_MS = 10;

/** Opens a source, including its middlewares, for reading from application code. */
export async function openReceiver(
  bridge: Pick<Bridge, "openConsumer">,
  endpoint: EndpointConfig<"input"> | UriConfig,
  { clock = systemClock }: { readonly clock?: Clock } = {},
): Promise<Receiver> {
  return new Receiver(await bridge.openConsumer(endpoint), clock);
}

/**
 * An open source, to be read by one call or loop at a time. It does not reconnect; use a route with a handler for that.
 */
export class Receiver {
  private readonly consumer: Consumer;
  private readonly clock: Clock;
  private busy = false;
  private closed = false;

  /** Use `openReceiver`. */
  constructor(consumer: Consumer, clock: Clock) {
    this.consumer = consumer;
    this.clock = clock;
  }

  /** Receives the next batch, which is empty on timeout, on abort, or if the source is idle. */
  async receive({ max = DEFAULT_MAX, timeoutMs, signal }: ReceiveOptions = {}): Promise<ReceivedBatch> {
    if (this.closed) throw errors.CLOSED({ what: "receiver" });
    if (this.busy) throw new TypeError("a receiver is read by one call at a time");
    this.busy = true;
    const stop = new AbortScope(signal);
    if (timeoutMs !== undefined) stop.abortAfter(this.clock, timeoutMs);
    try {
      const delivery = await this.consumer.receive(max, stop.signal);
      // The caller has nothing to settle.
      if (delivery.batch.length === 0) await delivery.commit();
      return new ReceivedBatch(delivery);
    } catch (error) {
      if (stop.signal.aborted && (error === stop.signal.reason || isAbort(error)))
        return new ReceivedBatch(EMPTY_DELIVERY);
      throw error;
    } finally {
      stop.release();
      this.busy = false;
    }
  }

  /** Yields batches until the source ends. The caller must settle each one. */
  async *batches({ max, idleMs, signal }: IterateOptions = {}): AsyncGenerator<ReceivedBatch, void, undefined> {
    let idleSince = this.clock.monotonic();
    while (!signal?.aborted && !this.closed) {
      let batch: ReceivedBatch;
      try {
        const remainingMs = idleMs === undefined ? undefined : Math.max(0, idleSince + idleMs - this.clock.monotonic());
        batch = await this.receive({
          ...(max === undefined ? {} : { max }),
          ...(remainingMs === undefined ? {} : { timeoutMs: remainingMs }),
          ...(signal ? { signal } : {}),
        });
      } catch (error) {
        if (this.closed || kindOf(error, "connection") === "end") return;
        throw error;
      }
      if (batch.length > 0) {
        yield batch;
        idleSince = this.clock.monotonic();
      } else if (idleMs !== undefined && this.clock.monotonic() - idleSince >= idleMs) {
        return;
      } else if (!signal?.aborted) {
        await sleep(this.clock, IDLE_BACKOFF_MS);
      }
    }
  }

  /**
   * Yields messages until the source ends. A message is acknowledged when the loop requests the next one. On `break` or
   * a throw, the current message and the rest of its batch are nacked.
   */
  async *messages(options: IterateOptions = {}): AsyncGenerator<Message, void, undefined> {
    for await (const batch of this.batches(options)) {
      let done = 0;
      try {
        for (const message of batch) {
          yield message;
          done++;
        }
      } finally {
        if (done === batch.length) await batch.ack();
        else await batch.commit(Array.from({ length: batch.length }, (_, i) => (i < done ? ACK : NACK)));
      }
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<Message, void, undefined> {
    return this.messages();
  }

  status(): EndpointStatus | undefined {
    return this.consumer.status?.();
  }

  /** Aborts pending reads and returns unsettled messages to the source. Idempotent. */
  async close(): Promise<void> {
    this.closed = true;
    await this.consumer.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** A source may reject with an abort error of its own instead of the signal's reason. */
function isAbort(error: unknown): boolean {
  return (error as { readonly name?: unknown } | null | undefined)?.name === "AbortError";
}

/** Messages that were received together. They are settled once, by `ack`, `nack` or `commit`. */
export class ReceivedBatch implements Iterable<Message> {
  private readonly delivery: Delivery;
  private settled: Promise<void> | undefined;

  constructor(delivery: Delivery) {
    this.delivery = delivery;
    if (delivery.batch.length === 0) this.settled = Promise.resolve();
  }

  get length(): number {
    return this.delivery.batch.length;
  }

  get messages(): readonly Message[] {
    return [...this.delivery.batch];
  }

  /** Acknowledges all messages. Resolves when the source has committed them. */
  ack(): Promise<void> {
    return this.commit();
  }

  /** Nacks all messages. */
  nack(error?: unknown): Promise<void> {
    return this.commit(new Array<Disposition>(this.length).fill(error === undefined ? NACK : nack(error)));
  }

  /**
   * Commits one disposition per message; by default, acknowledges all. Later calls have no effect.
   * @param dispositions `"ack"`, `"nack"` (redeliver), `"reject"` (drop, or dead-letter at the broker) or `reply(message)`.
   * @throws A `TypeError` for a wrong length or an unknown entry. Nothing is settled then.
   */
  commit(dispositions?: readonly DispositionLike[]): Promise<void> {
    const checked = toDispositions(dispositions, this.length);
    return (this.settled ??= this.delivery.commit(checked));
  }

  [Symbol.iterator](): Iterator<Message> {
    return this.delivery.batch[Symbol.iterator]();
  }
}

import {
  AbortScope,
  type Clock,
  type Consumer,
  type Delivery,
  defineMiddleware,
  type EndpointStatus,
  errors,
  type InputCapabilities,
  integer,
  type MessageBatch,
  type MiddlewareContext,
  milliseconds,
  type Outcome,
  onAbort,
  type Publisher,
  sleep,
  wrapConsumer,
} from "@mqb/sdk";
import * as z from "zod";
import { joinBatches, joinDeliveries } from "./batch/join.ts";
import { ReadAhead } from "./batch/read-ahead.ts";
import { statusWith } from "./composite.ts";

const bufferSchema = z
  .strictObject({
    max_messages: integer(1).meta({
      description: "Number of messages that triggers a flush. An output does not split a larger batch.",
      examples: [500],
    }),
    max_delay_ms: milliseconds().meta({
      description:
        "Maximum wait before a flush. With 0, an output only collects messages while the previous batch is in flight.",
      examples: [20],
      "x-mqb-send-delay": true,
    }),
  })
  .meta({
    "x-mqb-sequential": "batches may reach the destination in another order than they were read in",
    "x-mqb-order": [
      {
        side: "output",
        others: ["pack"],
        handles: "before",
        consequence: "each packed message contains only the messages of one send",
      },
    ],
  });

export type BufferConfig = z.input<typeof bufferSchema>;
export type BufferSettings = z.output<typeof bufferSchema>;

export const buffer = defineMiddleware({
  description: "Combines small batches into larger ones",
  schema: bufferSchema,
  readOnly: true,
  effects: () => ({ keepsBatches: true }),
  preservesPayload: true,
  input: (inner, settings, context) => bufferedConsumer(inner, settings, context),
  output: (inner, settings, { clock }) => new BufferedPublisher(inner, settings, clock),
});

type ConsumerContext = Pick<MiddlewareContext<InputCapabilities>, "accounting" | "clock" | "below">;

/** Poll interval for an idle source. */
const POLL_MS = 10;

/** Waits for more messages after the first ones. A read that completes at the deadline is included in the batch. */
function bufferedConsumer(inner: Consumer, settings: BufferSettings, context: ConsumerContext): Consumer {
  const { accounting, clock, below } = context;
  const readAhead = new ReadAhead(inner, clock, below);
  const closing = new AbortController();

  /** Appends deliveries to `parts` until the deadline or the end of input. */
  const collect = async (parts: Delivery[], limit: number, signal: AbortSignal): Promise<void> => {
    const deadline = clock.monotonic() + settings.max_delay_ms;
    let remaining = limit - parts[0]!.batch.length;
    while (remaining > 0) {
      const remainingMs = deadline - clock.monotonic();
      if (remainingMs <= 0) break;
      const { reads } = accounting.source;
      const next = await readAhead.receiveWithin(remainingMs, remaining, signal);
      if (!next) break;
      parts.push(next);
      remaining -= next.batch.length;
      // The source is not idle if an inner middleware removed its messages.
      if (next.batch.length > 0 || accounting.source.reads !== reads) continue;
      if (!(await sleep(clock, Math.min(POLL_MS, deadline - clock.monotonic()), signal, closing.signal))) break;
    }
  };

  return wrapConsumer(inner, {
    async receive(max, signal) {
      const limit = Math.min(max, settings.max_messages);
      const first = await readAhead.receive(limit, signal);
      if (first.batch.length === 0 || first.batch.length >= limit || settings.max_delay_ms === 0) return first;
      const parts = [first];
      try {
        await collect(parts, limit, signal);
      } catch (error) {
        // Deliver the collected messages first; the next read reports the error.
        readAhead.failNext(error);
      }
      return joinDeliveries(parts);
    },
    close() {
      closing.abort();
      readAhead.close();
      return inner.close();
    },
  });
}

type Outcomes = readonly Outcome[] | undefined;

/**
 * Combines concurrent sends into one batch, with one batch in flight at a time. Each caller receives the outcomes of
 * its own messages. Memory is bounded because callers wait for their outcomes.
 */
export class BufferedPublisher implements Publisher {
  private readonly inner: Publisher;
  private readonly settings: BufferSettings;
  private readonly clock: Clock;
  /** In arrival order. */
  private waiting: PendingSend[] = [];
  private messages = 0;
  /** The batch in flight. Never rejects. */
  private inFlight: Promise<void> | undefined;
  /** Whether waiting calls skip the remaining delay. */
  private flushRequested = false;
  private cancelTimer: (() => void) | undefined;
  private closed = false;

  constructor(inner: Publisher, settings: BufferSettings, clock: Clock) {
    this.inner = inner;
    this.settings = settings;
    this.clock = clock;
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<Outcomes> {
    if (batch.length === 0) return Promise.resolve(undefined);
    if (this.closed) return Promise.reject(closedError());
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    let removeListener = (): void => {};
    return new Promise<Outcomes>((resolve, reject) => {
      const call: PendingSend = { batch, signal, enqueuedAt: this.clock.monotonic(), resolve, reject };
      removeListener = onAbort(signal, () => this.abort(call));
      this.waiting.push(call);
      this.messages += batch.length;
      this.schedule();
    }).finally(() => removeListener());
  }

  /** Sends all waiting calls without further delay. */
  async flush(): Promise<void> {
    const last = this.waiting.at(-1);
    while (last && this.waiting.includes(last)) {
      this.flushRequested = true;
      this.schedule();
      await this.inFlight;
    }
    await this.inFlight;
    await this.inner.flush?.();
  }

  async close(): Promise<void> {
    this.closed = true;
    this.clearTimer();
    for (const call of this.waiting.splice(0)) call.reject(closedError());
    this.messages = 0;
    await this.inner.close();
  }

  status(): EndpointStatus {
    return statusWith(this.inner, { buffered: this.messages });
  }

  private schedule(): void {
    const [oldest] = this.waiting;
    if (this.inFlight || !oldest) return;
    const { max_messages: limit, max_delay_ms: ms } = this.settings;
    const remainingMs = oldest.enqueuedAt + ms - this.clock.monotonic();
    if (!this.flushRequested && remainingMs > 0 && this.messages < limit) {
      this.cancelTimer ??= this.clock.timer(remainingMs, () => {
        this.cancelTimer = undefined;
        this.schedule();
      });
      return;
    }
    this.inFlight = this.sendBatch(this.dequeue(limit)).finally(() => {
      this.inFlight = undefined;
      this.schedule();
    });
  }

  /** Takes complete calls up to the message limit, and at least one call. */
  private dequeue(limit: number): PendingSend[] {
    let count = 0;
    let calls = 0;
    for (const { batch } of this.waiting) {
      if (calls > 0 && count + batch.length > limit) break;
      count += batch.length;
      calls += 1;
    }
    const dequeued = this.waiting.splice(0, calls);
    this.messages -= count;
    this.flushRequested = false;
    this.clearTimer();
    return dequeued;
  }

  private async sendBatch(calls: readonly PendingSend[]): Promise<void> {
    const controller = new AbortScope();
    for (const call of calls) call.joined = { calls, controller };
    try {
      const outcomes = await this.inner.send(joinBatches(calls.map(({ batch }) => batch)), controller.signal);
      let from = 0;
      for (const call of calls) {
        const to = from + call.batch.length;
        call.resolve(outcomes?.slice(from, to));
        from = to;
      }
    } catch (error) {
      for (const call of calls) call.reject(error);
    }
  }

  /** A batch in flight is aborted only when all of its callers have aborted. They then receive the sink's result. */
  private abort(call: PendingSend): void {
    const { joined, signal } = call;
    if (joined?.calls.every((other) => other.signal.aborted)) {
      joined.controller.abort(signal.reason);
      return;
    }
    call.reject(signal.reason);
    const at = this.waiting.indexOf(call);
    if (at < 0) return;
    this.waiting.splice(at, 1);
    this.messages -= call.batch.length;
    if (this.waiting.length === 0) this.clearTimer();
  }

  private clearTimer(): void {
    this.cancelTimer?.();
    this.cancelTimer = undefined;
  }
}

/** A pending `send` call. It settles once; later results are ignored. */
interface PendingSend {
  readonly batch: MessageBatch;
  readonly signal: AbortSignal;
  /** Arrival time on the monotonic clock. */
  readonly enqueuedAt: number;
  readonly resolve: (outcomes: Outcomes) => void;
  readonly reject: (error: unknown) => void;
  /** Set once the call is part of a batch in flight. */
  joined?: { readonly calls: readonly PendingSend[]; readonly controller: AbortController };
}

function closedError(): Error {
  return errors.ABORTED({ target: "the buffer middleware", reason: "it was closed before it had sent the messages" });
}

import {
  AbortScope,
  type Clock,
  type EndpointStatus,
  type MessageBatch,
  type Outcome,
  onAbort,
  type Publisher,
} from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import { joinBatches } from "../stage/join-batches.ts";

type Outcomes = readonly Outcome[] | undefined;

/** The options of the `buffer` middleware. */
interface BufferLimits {
  readonly max_messages: number;
  readonly max_delay_ms: number;
}

/**
 * Combines concurrent sends into one batch, with one batch in flight at a time. Each caller receives the outcomes of
 * its own messages. Memory is bounded because callers wait for their outcomes.
 */
export class BufferedPublisher implements Publisher {
  readonly unsafeCombinesSends = true;
  private readonly inner: Publisher;
  private readonly settings: BufferLimits;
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

  constructor(inner: Publisher, settings: BufferLimits, clock: Clock) {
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
    const status = this.inner.status?.() ?? { healthy: true, target: "" };
    return { ...status, details: { ...status.details, buffered: this.messages } };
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
  return errors.ABORTED({ target: "the buffer step", reason: "it was closed before it had sent the messages" });
}

import type { Clock, EndpointStatus, MessageBatch, Outcome, Publisher } from "@mqb/sdk";
import { joinBatches } from "../batch/join.ts";
import { errors } from "../errors.ts";
import type { BufferSettings } from "./config.ts";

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
    if (this.closed) return Promise.reject(errors.BUFFER_CLOSED({}));
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    return new Promise((resolve, reject) => {
      const enqueuedAt = this.clock.monotonic();
      const call = new PendingSend({ batch, signal, enqueuedAt, resolve, reject, onAbort: () => this.remove(call) });
      this.waiting.push(call);
      this.messages += batch.length;
      this.schedule();
    });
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
    for (const call of this.waiting.splice(0)) call.fail(errors.BUFFER_CLOSED({}));
    this.messages = 0;
    await this.inner.close();
  }

  status(): EndpointStatus {
    const inner = this.inner.status?.() ?? { healthy: true, target: "" };
    return { ...inner, details: { ...inner.details, buffered: this.messages } };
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
    const controller = new AbortController();
    for (const call of calls) {
      call.onAbort = () => {
        // Abort the batch only when all of its callers have aborted.
        if (calls.every(({ signal }) => signal.aborted)) controller.abort(call.signal.reason);
        else call.fail(call.signal.reason);
      };
    }
    try {
      const outcomes = await this.inner.send(joinBatches(calls.map(({ batch }) => batch)), controller.signal);
      let from = 0;
      for (const call of calls) {
        const to = from + call.batch.length;
        call.finish(outcomes?.slice(from, to));
        from = to;
      }
    } catch (error) {
      for (const call of calls) call.fail(error);
    }
  }

  private remove(call: PendingSend): void {
    const at = this.waiting.indexOf(call);
    if (at < 0) return;
    this.waiting.splice(at, 1);
    this.messages -= call.batch.length;
    if (this.waiting.length === 0) this.clearTimer();
    call.fail(call.signal.reason);
  }

  private clearTimer(): void {
    this.cancelTimer?.();
    this.cancelTimer = undefined;
  }
}

export interface PendingSendOptions {
  readonly batch: MessageBatch;
  readonly signal: AbortSignal;
  /** Arrival time on the monotonic clock. */
  readonly enqueuedAt: number;
  readonly resolve: (outcomes: Outcomes) => void;
  readonly reject: (error: unknown) => void;
  readonly onAbort: () => void;
}

/** A pending `send` call. It settles once; later results are ignored. */
class PendingSend {
  readonly batch: MessageBatch;
  readonly signal: AbortSignal;
  readonly enqueuedAt: number;
  /** The current handler for an abort of the caller's signal. */
  onAbort: () => void;
  private readonly options: PendingSendOptions;
  private readonly aborted = (): void => this.onAbort();

  constructor(options: PendingSendOptions) {
    this.batch = options.batch;
    this.signal = options.signal;
    this.enqueuedAt = options.enqueuedAt;
    this.onAbort = options.onAbort;
    this.options = options;
    options.signal.addEventListener("abort", this.aborted, { once: true });
  }

  finish(outcomes: Outcomes): void {
    this.signal.removeEventListener("abort", this.aborted);
    this.options.resolve(outcomes);
  }

  fail(error: unknown): void {
    this.signal.removeEventListener("abort", this.aborted);
    this.options.reject(error);
  }
}

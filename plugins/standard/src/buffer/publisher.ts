import type { Clock, EndpointStatus, MessageBatch, Outcome, Publisher } from "@mqb/core/plugin";
import { joinBatches } from "../batch/join.ts";
import { errors } from "../errors.ts";
import { Call } from "./call.ts";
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
  private waiting: Call[] = [];
  private messages = 0;
  /** The batch in flight. Never rejects. */
  private inFlight: Promise<void> | undefined;
  /** Whether waiting calls skip the remaining delay. */
  private flushRequested = false;
  private disarm: (() => void) | undefined;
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
      const since = this.clock.monotonic();
      const call = new Call({ batch, signal, since, resolve, reject, onAbort: () => this.forget(call) });
      this.waiting.push(call);
      this.messages += batch.length;
      this.consider();
    });
  }

  /** Sends all waiting calls without further delay. */
  async flush(): Promise<void> {
    const last = this.waiting.at(-1);
    while (last && this.waiting.includes(last)) {
      this.flushRequested = true;
      this.consider();
      await this.inFlight;
    }
    await this.inFlight;
    await this.inner.flush?.();
  }

  async close(): Promise<void> {
    this.closed = true;
    this.noTimer();
    for (const call of this.waiting.splice(0)) call.fail(errors.BUFFER_CLOSED({}));
    this.messages = 0;
    await this.inner.close();
  }

  status(): EndpointStatus {
    const inner = this.inner.status?.() ?? { healthy: true, target: "" };
    return { ...inner, details: { ...inner.details, buffered: this.messages } };
  }

  private consider(): void {
    const [oldest] = this.waiting;
    if (this.inFlight || !oldest) return;
    const { max_messages: most, max_delay_ms: ms } = this.settings;
    const left = oldest.since + ms - this.clock.monotonic();
    if (!this.flushRequested && left > 0 && this.messages < most) {
      this.disarm ??= this.clock.timer(left, () => {
        this.disarm = undefined;
        this.consider();
      });
      return;
    }
    this.inFlight = this.sendOne(this.take(most)).finally(() => {
      this.inFlight = undefined;
      this.consider();
    });
  }

  /** Takes complete calls up to the message limit, and at least one call. */
  private take(most: number): Call[] {
    let count = 0;
    let calls = 0;
    for (const { batch } of this.waiting) {
      if (calls > 0 && count + batch.length > most) break;
      count += batch.length;
      calls += 1;
    }
    const taken = this.waiting.splice(0, calls);
    this.messages -= count;
    this.flushRequested = false;
    this.noTimer();
    return taken;
  }

  private async sendOne(calls: readonly Call[]): Promise<void> {
    const stop = new AbortController();
    for (const call of calls) {
      call.onAbort = () => {
        // Abort the batch only when all of its callers have aborted.
        if (calls.every(({ signal }) => signal.aborted)) stop.abort(call.signal.reason);
        else call.fail(call.signal.reason);
      };
    }
    try {
      const outcomes = await this.inner.send(joinBatches(calls.map(({ batch }) => batch)), stop.signal);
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

  private forget(call: Call): void {
    const at = this.waiting.indexOf(call);
    if (at < 0) return;
    this.waiting.splice(at, 1);
    this.messages -= call.batch.length;
    if (this.waiting.length === 0) this.noTimer();
    call.fail(call.signal.reason);
  }

  private noTimer(): void {
    this.disarm?.();
    this.disarm = undefined;
  }
}

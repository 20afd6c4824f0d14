import type { Request, Response } from "@mqb/net/http-listener";
import type { Clock, Consumer, Delivery, EndpointStatus } from "@mqb/sdk";
import { errors } from "@mqb/sdk";
import { httpErrors } from "../errors.ts";
import { Admission } from "./admission.ts";
import type { SourceContext } from "./context.ts";
import { EMPTY_DELIVERY, HttpDelivery } from "./delivery.ts";
import type { Entry, EntryQueue } from "./entry.ts";

/** The source's registration on a listener. */
export interface Registration {
  readonly target: string;
  readonly address: string;
  /** Stops accepting requests. */
  release(): Promise<void>;
}

/** Delivers buffered requests as batches, and responds to them when they are committed. */
export class HttpConsumer implements Consumer, EntryQueue {
  private readonly context: SourceContext;
  private readonly clock: Clock;
  private readonly admission: Admission;
  private registration: Registration | undefined;
  private target = "";
  /** Complete requests. Those beyond `bufferSize` are waiting for capacity. */
  private queue: Entry[] = [];
  private accepted = 0;
  private readonly delivered = new Set<HttpDelivery>();
  private waiting: ((delivery: Delivery) => void) | undefined;
  private rejectWaiting: ((error: unknown) => void) | undefined;
  private max = 0;
  private signal: AbortSignal | undefined;
  private gathering: NodeJS.Immediate | undefined;
  private failure: unknown;
  private closing: Promise<void> | undefined;

  constructor(context: SourceContext) {
    this.context = context;
    this.clock = context.clock;
    this.admission = new Admission(context, this);
  }

  /** Must be called once, before the first request. */
  attach(registration: Registration): void {
    this.registration = registration;
    this.target = registration.target;
  }

  readonly handle = (request: Request, response: Response, expectsContinue: boolean): void => {
    this.admission.handle(request, response, expectsContinue);
  };

  /** Called when the listener fails. */
  readonly failed = (error: unknown): void => {
    this.failure = httpErrors.LISTENER_FAILED({ address: this.target, reason: String(error) }, { cause: error });
    this.stopWaiting(this.failure);
  };

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.closing) return Promise.reject(errors.CLOSED({ target: `the http endpoint ${this.target}` }));
    if (this.failure !== undefined) return Promise.reject(this.failure);
    this.max = max;
    const delivery = this.gather();
    if (delivery) return Promise.resolve(delivery);
    if (signal.aborted) return Promise.resolve(EMPTY_DELIVERY);
    this.watch(signal);
    return new Promise((resolve, reject) => {
      this.waiting = resolve;
      this.rejectWaiting = reject;
    });
  }

  enqueue(entry: Entry): void {
    if (this.closing) {
      entry.reject(503, "The route is stopping");
      entry.discarded();
      return;
    }
    entry.since = this.clock.monotonic();
    this.queue.push(entry);
    this.acceptQueued();
    // Requests that arrive in the same event loop iteration form one batch.
    if (this.waiting && !this.gathering) this.gathering = setImmediate(this.wake);
  }

  /** Called periodically while requests are open. */
  expire(now: number): void {
    const { timeoutMs, queueTimeoutMs, bufferSize } = this.context.settings;
    const { length } = this.queue;
    for (let i = 0; i < length; i++) {
      const entry = this.queue[i]!;
      if (entry.isStreamed) continue;
      if (i >= bufferSize && now - entry.since > queueTimeoutMs)
        entry.reject(503, "The route has too many requests waiting");
      else if (now - entry.since > timeoutMs) entry.reject(504, "No reply in time");
    }
    this.removeCanceled();
  }

  close(): Promise<void> {
    return (this.closing ??= this.shutdown());
  }

  status(): EndpointStatus {
    const healthy = !this.closing && this.failure === undefined;
    return {
      healthy,
      target: this.target,
      pending: this.queue.length,
      capacity: this.context.settings.bufferSize,
      ...(this.failure !== undefined && !this.closing ? { error: String(this.failure) } : {}),
      details: {
        bound_addr: this.registration?.address ?? "",
        requests: this.admission.count,
        buffered_bytes: this.context.budget.used,
        ...this.context.dropped.details,
      },
    };
  }

  private async shutdown(): Promise<void> {
    this.watch(undefined);
    this.stopWaiting(undefined);
    const text = "The route is stopping";
    if (this.context.settings.fireAndForget && this.accepted > 0) this.context.lost(this.accepted);
    for (const entry of [...this.queue, ...[...this.delivered].flatMap(({ entries }) => entries)]) {
      entry.reject(503, text);
      entry.discarded();
    }
    this.queue = [];
    this.delivered.clear();
    this.admission.close(text);
    await this.registration?.release();
  }

  private gather(): HttpDelivery | undefined {
    if (this.queue.length === 0) return undefined;
    this.removeCanceled();
    const entries = this.queue.splice(0, this.max);
    if (entries.length === 0) return undefined;
    this.accepted = Math.max(0, this.accepted - entries.length);
    this.acceptQueued();
    const delivery = new HttpDelivery(entries, this.settled);
    this.delivered.add(delivery);
    return delivery;
  }

  /** Removes requests that were rejected or whose clients have disconnected. */
  private removeCanceled(): void {
    if (!this.queue.some((entry) => entry.isCanceled)) return;
    for (const entry of this.queue) if (entry.isCanceled) entry.discarded();
    this.queue = this.queue.filter((entry) => !entry.isCanceled);
    this.accepted = Math.min(this.accepted, this.queue.length);
    this.acceptQueued();
  }

  private acceptQueued(): void {
    const { bufferSize } = this.context.settings;
    while (this.accepted < bufferSize && this.accepted < this.queue.length) this.queue[this.accepted++]!.accepted();
  }

  private readonly settled = (delivery: HttpDelivery): boolean => this.delivered.delete(delivery);

  private readonly wake = (): void => {
    this.gathering = undefined;
    const resolve = this.waiting;
    const delivery = resolve && this.gather();
    if (!delivery) return;
    this.waiting = undefined;
    resolve(delivery);
  };

  private stopWaiting(error: unknown): void {
    const { waiting, rejectWaiting } = this;
    this.waiting = undefined;
    this.rejectWaiting = undefined;
    if (this.gathering) clearImmediate(this.gathering);
    this.gathering = undefined;
    if (error === undefined) waiting?.(EMPTY_DELIVERY);
    else rejectWaiting?.(error);
  }

  /** A route passes the same signal to every call, so one listener is enough. */
  private watch(signal: AbortSignal | undefined): void {
    if (signal === this.signal) return;
    this.signal?.removeEventListener("abort", this.aborted);
    signal?.addEventListener("abort", this.aborted, { once: true });
    this.signal = signal;
  }

  private readonly aborted = (): void => {
    this.stopWaiting(undefined);
  };
}

import type { Request, Response } from "@mqb/net/http-listener";
import {
  batchOf,
  type Clock,
  type Consumer,
  type Delivery,
  type Disposition,
  describeError,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  errors,
  type MessageBatch,
  Notifier,
} from "@mqb/sdk";
import { Admission } from "./admission.ts";
import type { SourceContext } from "./context.ts";
import type { Entry, EntryQueue } from "./entry.ts";

/** In a handover, how long a request can take to arrive completely, while new ones wait; and how often that is checked. */
const HANDOVER_MS = 5000;
const HANDOVER_CHECK_MS = 10;
const STOPPING = "The route is stopping";

/** The source's registration on a listener. */
export interface Registration {
  readonly target: string;
  readonly address: string;
  /** Lets new requests wait for the next route. */
  hold(successor: Promise<void>): void;
  /** Stops accepting requests. */
  release(): Promise<void>;
}

/**
 * Delivers buffered requests as batches, and responds to them when they are committed.
 *
 * A complete request is in `queue`, then in a delivery of `delivered`, and gets one response: at the commit, when it times out,
 * or 503 when the consumer closes. The first `accepted` entries of the queue are within `bufferSize`; with `fire_and_forget`
 * they already have their response, so a route that stops reads them first, and any that remain at the close become dead letters.
 * After the listener fails, every `receive` rejects.
 */
export class HttpConsumer implements Consumer, EntryQueue {
  readonly stopReceiving?: () => Promise<void>;
  private readonly context: SourceContext;
  private readonly clock: Clock;
  private readonly admission: Admission;
  private registration: Registration | undefined;
  private target = "";
  /** Complete requests. Those beyond `bufferSize` are waiting for capacity. */
  private queue: Entry[] = [];
  private accepted = 0;
  private readonly delivered = new Set<HttpDelivery>();
  private readonly changed: Notifier;
  private gathering: NodeJS.Immediate | undefined;
  private failure: unknown;
  private handedOverAt: number | undefined;
  private hasStopped = false;
  private closing: Promise<void> | undefined;

  constructor(context: SourceContext) {
    this.context = context;
    this.clock = context.clock;
    this.changed = new Notifier(context.clock);
    this.admission = new Admission(context, this);
    if (context.settings.fireAndForget) this.stopReceiving = async () => this.rejectNewRequests();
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
    this.failure = errors.UNAVAILABLE({ target: `the listener on ${this.target}` }, { cause: error });
    this.changed.notify();
  };

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.closing) throw errors.CLOSED({ target: `the http endpoint ${this.target}` });
    while (this.failure === undefined) {
      const delivery = this.gather(max);
      if (delivery) return delivery;
      if (this.hasStopped || this.isHandoverDone()) throw endOfInput();
      await this.changed.wait(signal, this.handedOverAt === undefined ? undefined : HANDOVER_CHECK_MS);
      if (signal.aborted || this.closing) return EMPTY_DELIVERY;
    }
    throw this.failure;
  }

  handOver(successor: Promise<void>): void {
    this.handedOverAt = this.clock.monotonic();
    this.registration?.hold(successor);
    this.changed.notify();
  }

  enqueue(entry: Entry): void {
    if (this.closing) {
      entry.reject(503, STOPPING);
      entry.discarded();
      return;
    }
    entry.since = this.clock.monotonic();
    this.queue.push(entry);
    this.acceptQueued();
    // Requests that arrive in the same event loop iteration form one batch.
    this.gathering ??= setImmediate(this.wake);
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
      ...(this.failure !== undefined && !this.closing ? { error: describeError(this.failure) } : {}),
      details: {
        bound_addr: this.registration?.address ?? "",
        requests: this.admission.count,
        buffered_bytes: this.context.budget.used,
        ...this.context.dropped.details,
      },
    };
  }

  /** A drain calls `stopReceiving` too, but a listener has no backlog, so its drain ends only when it is idle. */
  private rejectNewRequests(): void {
    if (!this.context.isStopping()) return;

    this.hasStopped = true;
    this.admission.close(STOPPING);
    this.changed.notify();
  }

  private async shutdown(): Promise<void> {
    this.changed.notify();
    const confirmed = this.context.settings.fireAndForget ? this.queue.slice(0, this.accepted) : [];
    const unread = confirmed.filter((entry) => !entry.isCanceled).map((entry) => entry.message);
    for (const entry of [...this.queue, ...[...this.delivered].flatMap(({ entries }) => entries)]) {
      entry.reject(503, STOPPING);
      entry.discarded();
    }
    this.queue = [];
    this.delivered.clear();
    this.admission.close(STOPPING);
    await Promise.all([this.context.settleUnread(unread, this.target), this.registration?.release()]);
  }

  /** Whether no open request will be queued any more. */
  private isHandoverDone(): boolean {
    if (this.handedOverAt === undefined || this.admission.hasWaiting) return false;
    if (this.clock.monotonic() - this.handedOverAt > HANDOVER_MS) return true;
    return this.admission.areAllIn(new Set([...this.delivered].flatMap(({ entries }) => entries)));
  }

  private gather(max: number): HttpDelivery | undefined {
    if (this.queue.length === 0) return undefined;
    this.removeCanceled();
    const entries = this.queue.splice(0, max);
    if (entries.length === 0) return undefined;
    this.accepted = Math.max(0, this.accepted - entries.length);
    this.acceptQueued();
    const delivery = new HttpDelivery(entries, this.delivered);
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

  private readonly wake = (): void => {
    this.gathering = undefined;
    this.changed.notify();
  };
}

/** A batch of requests. Committing it, or a part of it, sends their responses. */
export class HttpDelivery implements Delivery {
  readonly batch: MessageBatch;
  /** By index. A request is removed when it gets its response. */
  private readonly unanswered: (Entry | undefined)[];
  private readonly delivered: Set<HttpDelivery>;

  /** @param delivered The uncommitted deliveries. The source empties it when it closes. */
  constructor(entries: readonly Entry[], delivered: Set<HttpDelivery>) {
    this.unanswered = [...entries];
    this.batch = batchOf(entries.map((entry) => entry.message));
    this.delivered = delivered;
  }

  /** The requests that have no response yet. */
  get entries(): readonly Entry[] {
    return this.unanswered.filter((entry) => entry !== undefined);
  }

  commit(dispositions?: readonly Disposition[]): Promise<void> {
    const { length } = this.batch;
    if (dispositions && dispositions.length !== length) {
      return Promise.reject(new TypeError(`${dispositions.length} dispositions for a batch of ${length}`));
    }
    return this.delivered.delete(this) ? this.respond(dispositions) : rejectClosed();
  }

  commitPart(dispositions: readonly (Disposition | undefined)[]): Promise<void> {
    return this.delivered.has(this) ? this.respond(dispositions) : rejectClosed();
  }

  private respond(dispositions: readonly (Disposition | undefined)[] | undefined): Promise<void> {
    const writing: Promise<void>[] = [];
    for (const [index, entry] of this.unanswered.entries()) {
      if (!entry || (dispositions && !dispositions[index])) continue;

      this.unanswered[index] = undefined;
      const pending = settle(entry, dispositions?.[index]);
      if (pending) writing.push(pending);
    }
    return writing.length > 0 ? Promise.all(writing).then(() => undefined) : DONE;
  }
}

function rejectClosed(): Promise<never> {
  const reason = "the requests of this batch were already rejected";
  return Promise.reject(errors.CLOSED({ target: "the listener", reason }));
}

/** A response that cannot be written must not prevent the others. */
function settle(entry: Entry, disposition: Disposition | undefined): Promise<void> | undefined {
  try {
    return entry.settle(disposition)?.catch(() => entry.abort());
  } catch {
    entry.abort();
    return undefined;
  }
}

const DONE = Promise.resolve();

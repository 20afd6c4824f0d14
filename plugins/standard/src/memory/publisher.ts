import type { EndpointStatus, MessageBatch, OpenContext, Outcome, Publisher } from "@mqb/sdk";
import { errors as commonErrors } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { DONE } from "./delivery.ts";
import type { BlockedSend, Topic } from "./topic.ts";

/** Above this number of watched signals, the unused ones are released. */
const MAX_SIGNALS = 16;
/** Delay before warning that the topic has no consumer. */
const STALL_WARNING_MS = 5000;

/** Sends batches to a topic, blocking while it is full. */
export class MemoryPublisher implements Publisher {
  readonly topic: Topic;
  private readonly waiting = new Set<WaitingSend>();
  /** A route reuses its signal, so the listener is registered once instead of per send. */
  private readonly signals = new Set<AbortSignal>();
  private readonly context: Pick<OpenContext, "clock" | "log" | "route">;
  private cancelStallWarning: (() => void) | undefined;
  private warned = false;
  private closed = false;

  constructor(topic: Topic, context: Pick<OpenContext, "clock" | "log" | "route">) {
    this.topic = topic;
    this.context = context;
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closed) return Promise.reject(commonErrors.CLOSED({ target: `the memory topic "${this.topic.name}"` }));
    if (batch.length === 0 || this.topic.offer(batch)) return DONE;
    if (signal.aborted) return Promise.reject(this.fullError());
    this.watch(signal);
    return new Promise((resolve, reject) => {
      const send = new WaitingSend(batch, signal, this.waiting, resolve, reject);
      this.waiting.add(send);
      this.topic.block(send);
      this.scheduleStallWarning();
    });
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.cancelStallWarning?.();
    for (const signal of this.signals) this.unwatch(signal);
    for (const send of this.waiting)
      this.abortSend(send, commonErrors.CLOSED({ target: `the memory topic "${this.topic.name}"` }));
  }

  status(): EndpointStatus {
    const { name, pending, capacity, mode } = this.topic;
    return { healthy: !this.closed, target: name, pending, capacity, details: { mode } };
  }

  private readonly aborted = (): void => {
    for (const send of this.waiting) if (send.signal.aborted) this.abortSend(send, this.fullError());
  };

  /** Schedules a warning, because a full topic without a consumer blocks the route without an error. */
  private scheduleStallWarning(): void {
    if (this.warned || this.cancelStallWarning) return;
    this.cancelStallWarning = this.context.clock.timer(STALL_WARNING_MS, () => {
      this.cancelStallWarning = undefined;
      if (this.waiting.size === 0) return;
      if (this.topic.readers > 0) return this.scheduleStallWarning();
      this.warned = true;
      const { name, capacity } = this.topic;
      this.context.log.warn(
        `the memory topic ${name} is full (${capacity} batches), and no route of this process reads it: waiting`,
        { route: this.context.route },
      );
    });
  }

  /** Rejects a blocked send without enqueuing its batch. */
  private abortSend(send: WaitingSend, error: Error): void {
    this.topic.unblock(send);
    this.waiting.delete(send);
    send.reject(error);
  }

  private watch(signal: AbortSignal): void {
    if (this.signals.has(signal)) return;
    if (this.signals.size >= MAX_SIGNALS) {
      const used = new Set(Array.from(this.waiting, (send) => send.signal));
      for (const old of this.signals) if (!used.has(old)) this.unwatch(old);
    }
    this.signals.add(signal);
    signal.addEventListener("abort", this.aborted, { once: true });
  }

  private unwatch(signal: AbortSignal): void {
    this.signals.delete(signal);
    signal.removeEventListener("abort", this.aborted);
  }

  private fullError(): Error {
    return errors.MEMORY_FULL({ topic: this.topic.name, capacity: this.topic.capacity });
  }
}

class WaitingSend implements BlockedSend {
  readonly batch: MessageBatch;
  readonly signal: AbortSignal;
  readonly reject: (error: Error) => void;
  private readonly waiting: Set<WaitingSend>;
  private readonly resolve: (outcomes: undefined) => void;

  constructor(
    batch: MessageBatch,
    signal: AbortSignal,
    waiting: Set<WaitingSend>,
    resolve: (outcomes: undefined) => void,
    reject: (error: Error) => void,
  ) {
    this.batch = batch;
    this.signal = signal;
    this.waiting = waiting;
    this.resolve = resolve;
    this.reject = reject;
  }

  accepted(): void {
    this.waiting.delete(this);
    this.resolve(undefined);
  }
}

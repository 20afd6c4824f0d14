import { type Clock, type Consumer, type Delivery, type InputCapabilities, onAbort } from "@mqb/core/plugin";
import { Notifier } from "../async.ts";

interface Read {
  readonly result: Promise<Delivery>;
  readonly controller: AbortController;
  isSettled: boolean;
}

/**
 * Reads from a source with a timeout. If the source redelivers uncommitted messages, a read that times out stays
 * pending and serves the next call. Otherwise it is aborted, because its messages would be lost on a stop or reconnect.
 * The source never sees concurrent reads. Calls must not overlap.
 */
export class ReadAhead {
  private readonly inner: Consumer;
  private readonly settled: Notifier;
  private readonly keepsPendingRead: boolean;
  /** The read whose result no call has returned yet. */
  private pending: Read | undefined;

  constructor(inner: Consumer, clock: Clock, below: Pick<InputCapabilities, "redelivery">) {
    this.inner = inner;
    this.settled = new Notifier(clock);
    this.keepsPendingRead = below.redelivery === "durable";
  }

  /** Returns the result of the pending read, which may exceed `max`, or starts a new read. */
  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    const { pending } = this;
    if (!pending) return this.inner.receive(max, signal);
    const removeListener = onAbort(signal, () => pending.controller.abort(signal.reason));
    try {
      return await pending.result;
    } finally {
      removeListener();
      this.pending = undefined;
    }
  }

  /** Waits up to `ms` for a delivery. Returns undefined on timeout or abort. */
  async receiveWithin(ms: number, max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    if (!signal.aborted) {
      const read = (this.pending ??= this.start(max));
      if (!read.isSettled) await this.settled.wait(signal, ms);
      if (read.isSettled) {
        this.pending = undefined;
        return await read.result;
      }
    }
    return this.keepsPendingRead ? undefined : await this.abortRead();
  }

  /** Ends the wait of `receiveWithin` now, as if it had timed out. */
  endWait(): void {
    this.settled.notify();
  }

  /** The next `receive` rejects with this error. */
  failNext(error: unknown): void {
    const result = Promise.reject<Delivery>(error);
    result.catch(() => {});
    this.pending = { result, controller: new AbortController(), isSettled: true };
  }

  close(): void {
    this.pending?.controller.abort();
  }

  /** Aborts the pending read and returns its result. */
  private async abortRead(): Promise<Delivery | undefined> {
    const { pending } = this;
    if (!pending) return undefined;
    pending.controller.abort();
    try {
      return await pending.result;
    } catch (error) {
      if ((error as { name?: unknown } | null | undefined)?.name !== "AbortError") this.failNext(error);
      return undefined;
    } finally {
      if (this.pending === pending) this.pending = undefined;
    }
  }

  private start(max: number): Read {
    const controller = new AbortController();
    const read = { result: this.inner.receive(max, controller.signal), controller, isSettled: false };
    const settle = (): void => {
      read.isSettled = true;
      this.settled.notify();
    };
    // The next caller receives a rejection.
    read.result.then(settle, settle);
    return read;
  }
}

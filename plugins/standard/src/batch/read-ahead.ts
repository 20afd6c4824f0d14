import type { Clock, Consumer, Delivery, InputCapabilities } from "@mqb/sdk";

/**
 * Reads from a source with a timeout. If the source redelivers uncommitted messages, a read that times out stays
 * pending and serves the next call. Otherwise it is aborted, because its messages would be lost on a stop or reconnect.
 * The source never sees concurrent reads. Calls must not overlap.
 */
export class ReadAhead {
  private readonly inner: Consumer;
  private readonly clock: Clock;
  private readonly keepsPendingRead: boolean;
  /** The pending read. */
  private pending: { readonly result: Promise<Delivery>; readonly controller: AbortController } | undefined;

  constructor(inner: Consumer, clock: Clock, below: Pick<InputCapabilities, "redelivery">) {
    this.inner = inner;
    this.clock = clock;
    this.keepsPendingRead = below.redelivery === "durable";
  }

  /** Returns the result of the pending read, which may exceed `max`, or starts a new read. */
  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    const { pending } = this;
    if (!pending) return this.inner.receive(max, signal);
    const onAbort = (): void => pending.controller.abort(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
    if (signal.aborted) onAbort();
    try {
      return await pending.result;
    } finally {
      signal.removeEventListener("abort", onAbort);
      this.pending = undefined;
    }
  }

  /** Waits up to `ms` for a delivery. Returns undefined on timeout or abort. */
  async receiveWithin(ms: number, max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    const delivery = await this.waitForRead(ms, max, signal);
    if (delivery || this.keepsPendingRead) return delivery;
    return await this.abortRead();
  }

  /** The next `receive` rejects with this error. */
  failNext(error: unknown): void {
    const result = Promise.reject<Delivery>(error);
    result.catch(() => {});
    this.pending = { result, controller: new AbortController() };
  }

  close(): void {
    this.pending?.controller.abort();
  }

  /** Resolves to undefined if the read is still pending. */
  private waitForRead(ms: number, max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    if (signal.aborted) return Promise.resolve(undefined);
    const { result } = (this.pending ??= this.start(max));
    return new Promise((resolve, reject) => {
      let settled = false;
      const settle = (): boolean => {
        if (settled) return false;
        settled = true;
        cancel();
        signal.removeEventListener("abort", onTimeout);
        return true;
      };
      const onTimeout = (): void => {
        if (settle()) resolve(undefined);
      };
      const cancel = this.clock.timer(ms, onTimeout);
      signal.addEventListener("abort", onTimeout, { once: true });
      const complete = (finish: () => void): void => {
        if (!settle()) return;
        this.pending = undefined;
        finish();
      };
      result.then(
        (delivery) => complete(() => resolve(delivery)),
        (error: unknown) => complete(() => reject(error as Error)),
      );
    });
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

  private start(max: number): { readonly result: Promise<Delivery>; readonly controller: AbortController } {
    const controller = new AbortController();
    const result = this.inner.receive(max, controller.signal);
    // Avoids an unhandled rejection; the next caller receives the error.
    result.catch(() => {});
    return { result, controller };
  }
}

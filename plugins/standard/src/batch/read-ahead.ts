import type { Clock, Consumer, Delivery, InputCapabilities } from "@mqb/core/plugin";

/**
 * Reads from a source with a timeout. If the source redelivers uncommitted messages, a read that times out stays
 * pending and serves the next call. Otherwise it is aborted, because its messages would be lost on a stop or reconnect.
 * The source never sees concurrent reads. Calls must not overlap.
 */
export class ReadAhead {
  private readonly inner: Consumer;
  private readonly clock: Clock;
  private readonly keepsReads: boolean;
  /** The pending read. */
  private open: { readonly result: Promise<Delivery>; readonly reading: AbortController } | undefined;

  constructor(inner: Consumer, clock: Clock, below: Pick<InputCapabilities, "redelivery">) {
    this.inner = inner;
    this.clock = clock;
    this.keepsReads = below.redelivery === "durable";
  }

  /** Returns the result of the pending read, which may exceed `max`, or starts a new read. */
  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    const { open } = this;
    if (!open) return this.inner.receive(max, signal);
    const stop = (): void => open.reading.abort(signal.reason);
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
    try {
      return await open.result;
    } finally {
      signal.removeEventListener("abort", stop);
      this.open = undefined;
    }
  }

  /** Waits up to `ms` for a delivery. Returns undefined on timeout or abort. */
  async within(ms: number, max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    const delivery = await this.inTime(ms, max, signal);
    if (delivery || this.keepsReads) return delivery;
    return await this.endRead();
  }

  /** The next `receive` rejects with this error. */
  failNext(error: unknown): void {
    const result = Promise.reject<Delivery>(error);
    result.catch(() => {});
    this.open = { result, reading: new AbortController() };
  }

  close(): void {
    this.open?.reading.abort();
  }

  /** Resolves to undefined if the read is still pending. */
  private inTime(ms: number, max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    if (signal.aborted) return Promise.resolve(undefined);
    const { result } = (this.open ??= this.start(max));
    return new Promise((resolve, reject) => {
      let settled = false;
      const settle = (): boolean => {
        if (settled) return false;
        settled = true;
        cancel();
        signal.removeEventListener("abort", late);
        return true;
      };
      const late = (): void => {
        if (settle()) resolve(undefined);
      };
      const cancel = this.clock.timer(ms, late);
      signal.addEventListener("abort", late, { once: true });
      const came = (then: () => void): void => {
        if (!settle()) return;
        this.open = undefined;
        then();
      };
      result.then(
        (delivery) => came(() => resolve(delivery)),
        (error: unknown) => came(() => reject(error as Error)),
      );
    });
  }

  /** Aborts the pending read and returns its result. */
  private async endRead(): Promise<Delivery | undefined> {
    const { open } = this;
    if (!open) return undefined;
    open.reading.abort();
    try {
      return await open.result;
    } catch (error) {
      if ((error as { name?: unknown } | null | undefined)?.name !== "AbortError") this.failNext(error);
      return undefined;
    } finally {
      if (this.open === open) this.open = undefined;
    }
  }

  private start(max: number): { readonly result: Promise<Delivery>; readonly reading: AbortController } {
    const reading = new AbortController();
    const result = this.inner.receive(max, reading.signal);
    // Avoids an unhandled rejection; the next caller receives the error.
    result.catch(() => {});
    return { result, reading };
  }
}

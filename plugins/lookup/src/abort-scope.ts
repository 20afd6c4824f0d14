import { setMaxListeners } from "node:events";

/** Creates abort signals for work in flight. `end` aborts all current and future ones. */
export class AbortScope {
  private readonly open = new Set<AbortController>();
  private ended = false;

  /** Call the returned `end` when the work is done, because the given signal may live much longer. */
  begin(signal?: AbortSignal): { readonly signal: AbortSignal; end(): void } {
    const stop = new AbortController();
    // Every request in flight adds a listener.
    setMaxListeners(0, stop.signal);
    const abort = (): void => stop.abort(signal?.reason);
    if (this.ended || signal?.aborted) abort();
    signal?.addEventListener("abort", abort, { once: true });
    this.open.add(stop);
    return {
      signal: stop.signal,
      end: () => {
        signal?.removeEventListener("abort", abort);
        this.open.delete(stop);
      },
    };
  }

  /** Idempotent. */
  end(): void {
    this.ended = true;
    for (const stop of this.open) stop.abort();
  }
}

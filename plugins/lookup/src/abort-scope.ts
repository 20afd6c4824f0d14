import { setMaxListeners } from "node:events";

/** Creates abort signals for work in flight. `end` aborts all current and future ones. */
export class AbortScope {
  private readonly controllers = new Set<AbortController>();
  private ended = false;

  /** Call the returned `end` when the work is done, because the given signal may live much longer. */
  begin(signal?: AbortSignal): { readonly signal: AbortSignal; end(): void } {
    const controller = new AbortController();
    // Every request in flight adds a listener.
    setMaxListeners(0, controller.signal);
    const abort = (): void => controller.abort(signal?.reason);
    if (this.ended || signal?.aborted) abort();
    signal?.addEventListener("abort", abort, { once: true });
    this.controllers.add(controller);
    return {
      signal: controller.signal,
      end: () => {
        signal?.removeEventListener("abort", abort);
        this.controllers.delete(controller);
      },
    };
  }

  /** Idempotent. */
  end(): void {
    this.ended = true;
    for (const controller of this.controllers) controller.abort();
  }
}

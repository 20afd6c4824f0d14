import { type Clock, onAbort } from "@mqb/sdk";

/** Interval of the check for a consumer that does not read. */
export const STALL_CHECK_MS = 5_000;
/** Above this number of watched signals, the unused ones are released. */
const MAX_SIGNALS = 16;

export interface WaitingSend {
  readonly signal: AbortSignal;
  readonly reject: (error: Error) => void;
}

export interface WaitingHandlers<T> {
  /** Called with the waiting sends whose signal has aborted. They stay in the set until they are deleted. */
  aborted(sends: readonly T[]): void;
  /**
   * Called every `STALL_CHECK_MS` while a send waits, because a stalled consumer blocks a route without an error.
   * @returns Whether to check again.
   */
  checkStall(): boolean;
}

/**
 * The sends of one publisher that wait for its consumer. Under backpressure every send waits, and a route reuses its
 * signal, so there is one abort listener per signal and one timer in total, instead of one of each per send.
 */
export class WaitingSends<T extends WaitingSend> {
  /** Set by the publisher when the consumer reads, and cleared at the start of each interval. */
  hasProgressed = false;
  private readonly sends = new Set<T>();
  /** The function that removes the listener of each watched signal. */
  private readonly listeners = new Map<AbortSignal, () => void>();
  private readonly clock: Clock;
  private readonly handlers: WaitingHandlers<T>;
  private cancelTimer: (() => void) | undefined;

  constructor(clock: Clock, handlers: WaitingHandlers<T>) {
    this.clock = clock;
    this.handlers = handlers;
  }

  get size(): number {
    return this.sends.size;
  }

  /** The send's signal must not be aborted. */
  add(send: T): void {
    this.sends.add(send);
    if (!this.listeners.has(send.signal)) this.watch(send.signal);
    if (!this.cancelTimer) this.scheduleStallCheck();
  }

  delete(send: T): void {
    this.sends.delete(send);
  }

  /** Removes and returns all sends, and releases the listeners and the timer. */
  clear(): T[] {
    const sends = [...this.sends];
    this.sends.clear();
    this.releaseUnusedSignals();
    this.cancelTimer?.();
    this.cancelTimer = undefined;
    return sends;
  }

  private watch(signal: AbortSignal): void {
    if (this.listeners.size >= MAX_SIGNALS) this.releaseUnusedSignals();
    const removeListener = onAbort(signal, () => {
      const aborted = [...this.sends].filter((send) => send.signal.aborted);
      if (aborted.length > 0) this.handlers.aborted(aborted);
    });
    this.listeners.set(signal, removeListener);
  }

  private releaseUnusedSignals(): void {
    const used = new Set(Array.from(this.sends, (send) => send.signal));
    for (const [signal, removeListener] of this.listeners) {
      if (used.has(signal)) continue;
      removeListener();
      this.listeners.delete(signal);
    }
  }

  private scheduleStallCheck(): void {
    this.hasProgressed = false;
    this.cancelTimer = this.clock.timer(STALL_CHECK_MS, () => {
      this.cancelTimer = undefined;
      if (this.sends.size > 0 && this.handlers.checkStall()) this.scheduleStallCheck();
    });
  }
}

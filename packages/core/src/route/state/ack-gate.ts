import type { Clock } from "../../contract/clock.ts";
import type { DeferredAcks } from "../../contract/deferred-acks.ts";

/** A listener's callers wait for their responses: for a pause in the requests, and at most for `maxMs`. */
const LISTENER = { idleMs: 20, maxMs: 1000 };
/** A drain must end even if its source waits for acks without saying so. */
const DRAIN_IDLE_MS = 5000;

/** Why the messages that a sink had accepted were not stored. */
export interface StoreFailure {
  readonly error: unknown;
}

/**
 * The `DeferredAcks` of one connection. `pending` has the promises of the sinks that have not settled. The first rejection
 * sets `failure`, which is final: no batch that is sent afterward is acknowledged either. A demand covers the batches that
 * were received before it, so it waits for `sendsBeforeDemand` of them.
 */
export class AckGate implements DeferredAcks {
  private readonly clock: Clock;
  private readonly limits: { readonly idleMs?: number; readonly maxMs?: number };
  private readonly pending = new Map<Promise<void>, Promise<void>>();
  private readonly listeners = new Set<() => void>();
  /** Settles with the promises that are in `pending` now. Batches share it until another promise is added. */
  private barrier: Promise<StoreFailure | undefined> | undefined;
  private sending = 0;
  private sendsBeforeDemand = 0;
  private failure: StoreFailure | undefined;
  private cancelIdle: (() => void) | undefined;
  private cancelMax: (() => void) | undefined;

  constructor(clock: Clock, route: { readonly listener: boolean; readonly draining: boolean }) {
    this.clock = clock;
    this.limits = route.listener ? LISTENER : { ...(route.draining && { idleMs: DRAIN_IDLE_MS }) };
  }

  until(durable: Promise<void>): void {
    if (this.pending.has(durable)) return;
    const settled = durable
      .catch((error: unknown) => void (this.failure ??= { error }))
      .then(() => {
        this.pending.delete(durable);
        if (this.pending.size === 0) this.cancelTimers();
      });
    this.pending.set(durable, settled);
    this.barrier = undefined;
  }

  onDemand(complete: () => void): () => void {
    this.listeners.add(complete);
    return () => this.listeners.delete(complete);
  }

  demand(): void {
    this.cancelTimers();
    if (this.sending === 0) this.notify();
    else this.sendsBeforeDemand ||= this.sending;
  }

  /** Called when the route has received a batch. `hold` must follow. */
  enter(): void {
    this.sending += 1;
  }

  /**
   * Called when a send has settled. The promise resolves when its messages are durable, or with the failure.
   * @param isEmpty The batch has no messages, so the source still counts as idle.
   * @returns `undefined` if they are durable already.
   */
  hold(isEmpty: boolean): Promise<StoreFailure | undefined> | undefined {
    const stored = this.stored();
    this.sending -= 1;
    if (this.sendsBeforeDemand > 0 && --this.sendsBeforeDemand === 0) this.notify();
    else if (this.pending.size > 0) this.startTimers(isEmpty);
    return stored;
  }

  private stored(): Promise<StoreFailure | undefined> | undefined {
    if (this.pending.size === 0) return this.failure && Promise.resolve(this.failure);
    return (this.barrier ??= Promise.all(this.pending.values()).then(() => this.failure));
  }

  private notify(): void {
    if (this.pending.size > 0) for (const complete of this.listeners) complete();
  }

  private startTimers(isEmpty: boolean): void {
    const { idleMs, maxMs } = this.limits;
    if (idleMs !== undefined && !isEmpty) {
      this.cancelIdle?.();
      this.awaitIdle(idleMs);
    }
    if (maxMs !== undefined) this.cancelMax ??= this.clock.timer(maxMs, () => this.demand());
  }

  /** A slow send, such as one that uploads a file, does not mean that the source is idle. */
  private awaitIdle(ms: number): void {
    this.cancelIdle = this.clock.timer(ms, () => (this.sending > 0 ? this.awaitIdle(ms) : this.demand()));
  }

  /** Makes everything durable that was sent so far, for a caller that bypasses the pump. Rejects with the sink's error. */
  async complete(): Promise<void> {
    const stored = this.stored();
    this.notify();
    const failure = await stored;
    if (failure) throw failure.error;
  }

  cancelTimers(): void {
    this.cancelIdle?.();
    this.cancelMax?.();
    this.cancelIdle = this.cancelMax = undefined;
  }
}

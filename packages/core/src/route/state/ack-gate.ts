import type { Clock } from "../../util/clock.ts";
import type { DeferredAcks } from "../../contract/deferred-acks.ts";

/**
 * A listener demands its acks after a pause in the requests, and after `maxMs` at the latest, because its callers are
 * waiting.
 */
const LISTENER = { idleMs: 20, maxMs: 1000 };
/** A drain demands its acks after this idle time, so that it ends even if its source waits for them without saying so. */
const DRAIN_IDLE_MS = 5000;

/** Why the messages that a sink had accepted were not stored. */
export interface StoreFailure {
  readonly error: unknown;
}

/**
 * Holds back the acks of one connection until the sinks have stored the messages. It implements `DeferredAcks`.
 *
 * open ⇄ holding → failed
 * - `holding`: `pending` has a promise of a sink that has not settled. Batches wait for all of those.
 * - `failed`: a promise has rejected. This is final, so no batch that is sent afterward is acknowledged either.
 *
 * Invariant: a demand covers the batches that were received before it, so the sinks are told only after those were sent.
 */
export class AckGate implements DeferredAcks {
  /** The sinks only wait for a sync, so a demand does not make their files smaller. */
  readonly isBrief: boolean;
  private readonly clock: Clock;
  private readonly limits: { readonly idleMs?: number; readonly maxMs?: number };
  private readonly pending = new Map<Promise<void>, Promise<void>>();
  private readonly listeners = new Set<() => void>();
  /** Settles with the promises that are in `pending` now. Batches share it until another promise is added. */
  private barrier: Promise<StoreFailure | undefined> | undefined;
  /** The batches between `enter` and `hold`. */
  private sending = 0;
  /** How many of them a pending demand still waits for. */
  private sendsBeforeDemand = 0;
  private failure: StoreFailure | undefined;
  private cancelIdle: (() => void) | undefined;
  private cancelMax: (() => void) | undefined;

  constructor(clock: Clock, route: Readonly<Record<"listener" | "draining" | "isBrief", boolean>>) {
    this.isBrief = route.isBrief;
    this.clock = clock;
    this.limits = route.listener ? LISTENER : { ...(route.draining && { idleMs: DRAIN_IDLE_MS }) };
  }

  get hasFailed(): boolean {
    return this.failure !== undefined;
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

  /**
   * Demands the acks after `ms` without a batch. The timer restarts during a slow send, which does not mean that the
   * source is idle.
   */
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

  /**
   * Stores what was sent so far if that takes only a sync, and returns whether it is durable.
   * A failed sync is reported by the commit of its batch.
   */
  async completeIfBrief(): Promise<boolean> {
    if (!this.isBrief) return false;

    const stored = this.stored();
    this.notify();
    return (await stored) === undefined;
  }

  cancelTimers(): void {
    this.cancelIdle?.();
    this.cancelMax?.();
    this.cancelIdle = this.cancelMax = undefined;
  }
}

import { AbortScope } from "../../contract/abort.ts";
import type { Clock } from "../../util/clock.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import type { Ownership } from "../../contract/ownership.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { Wakeup } from "../../util/async.ts";
import { KeyQueues } from "./key-queues.ts";

/** How long work may still start after a rebalance or a failure, if returning it would lose or repeat other work. */
const FINISH_MS = 4000;

/**
 * The messages that a route owns together: from the start of a connection or the end of a rebalance, until the next stop or
 * rebalance. It decides which work may still start, and which batch may handle or write a key.
 *
 * active → finishing → halted → aborted. States may be skipped, and none is entered twice.
 * - `finishing`: nothing is retried. A message starts only if returning it to the source would lose or repeat work.
 * - `halted`: no message starts. The results of the handler are still published.
 * - `aborted`: nothing is written.
 *
 * Invariant: every change of state wakes all batches, so none keeps waiting for a retry or a key that will never come.
 */
export class Assignment {
  /** Aborts on entering `halted`, and on entering `finishing` unless all messages must be finished. */
  readonly interrupted = new AbortScope();
  readonly halted = new AbortScope();
  /** The signal of sends and handler calls. */
  readonly aborted = new AbortScope();
  /** One entry for each batch in the handler or the output. */
  readonly batches = new Set<Wakeup>();
  readonly keys = new KeyQueues();
  isActive = true;
  /** The lowest sequence number that was returned to the source. On an ordered route, no later message is written. */
  firstReturned = Number.POSITIVE_INFINITY;
  private readonly isCumulative: boolean;
  private lastStarted = -1;

  /** @param isCumulative A finished message can only be acknowledged together with all earlier ones. */
  constructor(isCumulative: boolean) {
    this.isCumulative = isCumulative;
  }

  get isAborted(): boolean {
    return this.aborted.signal.aborted;
  }

  /** Whether the message with this sequence number may be passed to the handler. */
  mayStart(sequence: number): boolean {
    if (this.isActive || !this.interrupted.signal.aborted) return true;

    // Start a message that lies before one that has started. Concurrent calls end out of order, and a
    // cumulative position can pass the finished ones only when the gaps between them are closed.
    const closesGap = this.isCumulative && sequence < Math.min(this.lastStarted, this.firstReturned);
    return closesGap && !this.halted.signal.aborted;
  }

  started(sequence: number): void {
    this.lastStarted = Math.max(this.lastStarted, sequence);
  }

  returned(sequence: number): void {
    this.firstReturned = Math.min(this.firstReturned, sequence);
  }

  /** @param finishesAll Every received message may still start, because the source cannot take it back without loss. */
  finish(finishesAll: boolean): void {
    this.isActive = false;
    if (!finishesAll) this.interrupted.abort();
    for (const batch of this.batches) batch.wake();
  }

  halt(): void {
    this.halted.abort();
    this.finish(false);
  }

  abort(reason: unknown): void {
    this.halt();
    this.aborted.abort(reason);
  }

  /** Removes a batch that has ended. At a stop it wakes the others, which may be waiting for a key that it will never release. */
  leave(batch: Wakeup): void {
    this.batches.delete(batch);
    if (!this.isActive) for (const other of this.batches) other.wakeSoon();
  }
}

/**
 * The successive assignments of one connection. The source starts and ends them through `Ownership`, as at a rebalance.
 *
 * Invariants:
 * - An assignment is aborted before the next one begins, so its messages cannot overwrite newer ones.
 * - After `stop`, no further assignment begins.
 */
export class Assignments implements Ownership {
  /** The assignment of the batches that are received now. */
  current: Assignment;
  private readonly policy: DeliveryPolicy;
  private readonly clock: Clock;
  private cancelHalt: (() => void) | undefined;
  private isStopped = false;

  constructor(policy: DeliveryPolicy, clock: Clock) {
    this.policy = policy;
    this.clock = clock;
    this.current = new Assignment(policy.acksCumulatively);
  }

  signals(): { readonly released: AbortSignal; readonly lost: AbortSignal } {
    return { released: this.current.interrupted.signal, lost: this.current.aborted.signal };
  }

  release(): void {
    this.finish(false, FINISH_MS);
  }

  lose(): void {
    this.current.abort(coreErrors.RETURNED({}));
  }

  resume(): void {
    if (this.isStopped || this.current.isActive) return;

    this.lose();
    this.cancelTimer();
    this.current = new Assignment(this.policy.acksCumulatively);
  }

  /**
   * Ends the last assignment of the connection.
   * @param finishesAll Whether every received message may still start.
   * @param finishMs The time after which no message starts, unless the policy has `finishesReceivedAtStop`.
   */
  stop(finishesAll: boolean, finishMs = FINISH_MS): void {
    this.isStopped = true;
    this.finish(finishesAll, finishMs);
  }

  cancelTimer(): void {
    this.cancelHalt?.();
  }

  private finish(finishesAll: boolean, finishMs: number): void {
    const { current } = this;
    if (!current.isActive) return;

    const { finishesReceivedAtStop, countsMessages } = this.policy;
    current.finish(finishesAll || finishesReceivedAtStop || countsMessages);
    if (!finishesReceivedAtStop) this.cancelHalt = this.clock.timer(finishMs, () => current.halt());
  }
}

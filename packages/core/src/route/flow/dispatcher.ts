import type { RoutePlan } from "../../config/check-route.ts";
import type { Clock } from "../../contract/clock.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import type { Ownership } from "../../contract/ownership.ts";
import { coreErrors } from "../../errors/errors.ts";
import { Semaphore, Sequencer } from "../../util/async.ts";
import { Assignment } from "../state/assignment.ts";

/** How long work may still start after a rebalance or a failure, if returning it would lose or repeat other work. */
export const FINISH_MS = 4000;

/**
 * Coordinates the batches that one connection has in the handler and the output.
 *
 * A batch works in one of `concurrency` slots, and writes in its turn if the route has an order. It is *parked* while it only
 * waits: for its turn after the handler, for a key, or for a retry that later messages may overtake. It then gives up its slot, so
 * that other batches can work, and needs one again to continue.
 */
export class Dispatcher implements Ownership {
  /** The assignment of the batches that are received now. */
  assignment: Assignment;
  /** The number of `slots`. */
  readonly concurrency: number;
  readonly slots: Semaphore;
  readonly parked = { batches: 0, messages: 0 };
  private readonly policy: DeliveryPolicy;
  private readonly clock: Clock;
  private readonly turns = new Sequencer();
  private readonly next = { turn: 0, message: 0 };
  private cancelHalt: (() => void) | undefined;
  private isStopped = false;

  constructor(plan: RoutePlan, clock: Clock) {
    this.policy = plan.delivery;
    this.clock = clock;
    this.concurrency = plan.options.concurrency;
    this.slots = new Semaphore(this.concurrency);
    this.assignment = this.createAssignment();
  }

  /** Returns the sequence number of the first of `count` messages. */
  number(count: number): number {
    this.next.message += count;
    return this.next.message - count;
  }

  /** Call it in the order of receipt. */
  takeTurn(): Turn {
    return this.policy.writesInTurn ? new Turn(this.turns, this.next.turn++) : new Turn(new Sequencer(), 0);
  }

  /** @param messages The unfinished messages of the batch. */
  park(messages: number): void {
    this.parked.batches += 1;
    this.parked.messages += messages;
    this.slots.release();
  }

  async unpark(messages: number): Promise<void> {
    await this.slots.acquire();
    this.parked.batches -= 1;
    this.parked.messages -= messages;
  }

  signals(): { readonly released: AbortSignal; readonly lost: AbortSignal } {
    return { released: this.assignment.interrupted.signal, lost: this.assignment.aborted.signal };
  }

  release(): void {
    this.finish(FINISH_MS, false);
  }

  lose(): void {
    this.assignment.abort(coreErrors.RETURNED({}));
  }

  resume(): void {
    if (this.isStopped || this.assignment.isActive) return;

    // Whatever is left of the old assignment could otherwise overwrite newer messages.
    this.lose();
    this.cancelTimer();
    this.assignment = this.createAssignment();
  }

  /**
   * Ends the assignment permanently.
   * @param finishMs See `FINISH_MS`.
   * @param finishesAll Whether to finish all received messages in that time.
   */
  stop(finishMs: number, finishesAll: boolean): void {
    this.isStopped = true;
    this.finish(finishMs, finishesAll);
  }

  cancelTimer(): void {
    this.cancelHalt?.();
  }

  private finish(finishMs: number, finishesAll: boolean): void {
    const { assignment } = this;
    if (!assignment.isActive) return;

    const { finishesReceivedAtStop, countsMessages } = this.policy;
    assignment.finish(finishesAll || finishesReceivedAtStop || countsMessages);
    if (!finishesReceivedAtStop) this.cancelHalt = this.clock.timer(finishMs, () => assignment.halt());
  }

  private createAssignment(): Assignment {
    return new Assignment(this.policy.acksCumulatively);
  }
}

/** The place of a batch in the order of writes. */
export class Turn {
  /** Set until every earlier batch has left. */
  pending: Promise<void> | undefined;
  private release: (() => void) | undefined;

  constructor(turns: Sequencer, sequence: number) {
    this.pending = turns.enter(sequence)?.then(() => (this.pending = undefined));
    this.release = () => turns.leave(sequence);
  }

  /** Lets the next batch write. Idempotent. */
  leave(): void {
    if (this.pending) void this.pending.then(this.release);
    else this.release?.();
    this.release = undefined;
  }
}

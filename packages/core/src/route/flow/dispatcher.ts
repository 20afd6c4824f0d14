import type { RoutePlan } from "../../config/check-route.ts";
import type { DeliveryPolicy } from "../../contract/delivery-policy.ts";
import { Semaphore, Sequencer } from "../../util/async.ts";

/**
 * Coordinates the batches that one connection has in the handler and the output.
 *
 * A batch works in one of `concurrency` slots, and writes in its turn if the route has an order. It is *parked* while it only
 * waits: for its turn after the handler, for a key, or for a retry that later messages may overtake. It then gives up its slot, so
 * that other batches can work, and needs one again to continue.
 */
export class Dispatcher {
  /** The number of `slots`. */
  readonly concurrency: number;
  readonly slots: Semaphore;
  readonly parked = { batches: 0, messages: 0 };
  private readonly policy: DeliveryPolicy;
  private readonly turns = new Sequencer();
  private readonly next = { turn: 0, message: 0 };

  constructor(plan: RoutePlan) {
    this.policy = plan.delivery;
    this.concurrency = plan.options.concurrency;
    this.slots = new Semaphore(this.concurrency);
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

import type { Wakeup } from "../../util/async.ts";

/** The messages that one batch has of one key. The claims to a key form a list, in the order of receipt. */
export class KeyClaim {
  readonly key: string;
  /** Identifies the batch, and wakes it when it may be able to continue with this key. */
  readonly holder: Wakeup;
  /** The number of its messages that have not passed the handler, and of those that are not settled. */
  unhandled = 0;
  unfinished = 0;
  previous: KeyClaim | undefined;
  next: KeyClaim | undefined;

  constructor(key: string, holder: Wakeup, previous: KeyClaim | undefined) {
    this.key = key;
    this.holder = holder;
    this.previous = previous;
    if (previous) previous.next = this;
  }

  /** Whether the earlier batches have passed all their messages of this key through the handler. */
  get mayCall(): boolean {
    for (let earlier = this.previous; earlier; earlier = earlier.previous) if (earlier.unhandled > 0) return false;
    return true;
  }

  /** Whether the earlier batches have settled all their messages of this key. */
  get mayWrite(): boolean {
    return this.previous === undefined;
  }
}

/**
 * Keeps the order of each key between batches. A batch keeps it among its own messages.
 *
 * A claim is waiting → callable (`mayCall`) → writable (`mayWrite`) → removed. A later batch can therefore call the handler
 * while the results of an earlier one are still being written.
 *
 * Invariant: a key has an entry only while it has an unfinished message, so memory follows the batches in flight.
 */
export class KeyQueues {
  /** The newest claim to each key that has an unfinished message. */
  private readonly newest = new Map<string, KeyClaim>();

  get isEmpty(): boolean {
    return this.newest.size === 0;
  }

  /** Adds one message, and returns its batch's claim. Add all messages of a batch before the next batch. */
  add(key: string, holder: Wakeup): KeyClaim {
    let claim = this.newest.get(key);
    if (claim?.holder !== holder) {
      claim = new KeyClaim(key, holder, claim);
      this.newest.set(key, claim);
    }

    claim.unhandled += 1;
    claim.unfinished += 1;
    return claim;
  }

  /** Records that one message needs no further call. After the last one, the next batch may call the handler. */
  handled(claim: KeyClaim): void {
    claim.unhandled -= 1;
    if (claim.unhandled > 0) return;

    let { next } = claim;
    while (next?.unhandled === 0) next = next.next;
    next?.holder.wakeSoon();
  }

  /** Records that one message is settled. After the last one, the claim ends and the next batch may write. */
  finished(claim: KeyClaim): void {
    claim.unfinished -= 1;
    if (claim.unfinished > 0) return;

    const { key, previous, next } = claim;
    if (previous) previous.next = next;
    else next?.holder.wakeSoon();

    if (next) next.previous = previous;
    else if (previous) this.newest.set(key, previous);
    else this.newest.delete(key);
  }
}

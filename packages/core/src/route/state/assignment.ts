import { AbortScope } from "../../contract/abort.ts";
import { KeyQueues } from "./key-queues.ts";

/** A batch in the handler or the output. */
export interface Member {
  /** Called when it may have to end. */
  wake(): void;
  /** Called when it may be able to continue. */
  wakeSoon(): void;
}

/**
 * The messages that a route owns together: from the start of a connection or the end of a rebalance, until the next stop or
 * rebalance. It decides which work may still start, and which batch may handle or write a key.
 *
 * active → finishing → halted → aborted. States may be skipped.
 * - `finishing`: nothing is retried. A message starts only if returning it to the source would lose or repeat work.
 * - `halted`: no message starts. The results of the handler are still published.
 * - `aborted`: nothing is written.
 */
export class Assignment {
  /** Aborts on entering `halted`, and on entering `finishing` unless all messages must be finished. */
  readonly interrupted = new AbortScope();
  readonly halted = new AbortScope();
  /** The signal of sends. */
  readonly aborted = new AbortScope();
  readonly members = new Set<Member>();
  readonly keys = new KeyQueues<Member>();
  isActive = true;
  /** The lowest sequence number that was returned to the source. On a route that keeps the order, no later one is written. */
  firstReturned = Number.POSITIVE_INFINITY;
  private readonly isCumulative: boolean;
  private lastStarted = -1;

  /** @param isCumulative A finished message can only be acknowledged together with all earlier ones. */
  constructor(isCumulative: boolean) {
    this.isCumulative = isCumulative;
  }

  /** Whether the message with this sequence number may be passed to the handler. */
  mayStart(sequence: number): boolean {
    if (this.isActive || !this.interrupted.signal.aborted) return true;

    // Concurrent calls end out of order. The finished ones count only if the gaps between them are closed.
    const closesGap = this.isCumulative && sequence < Math.min(this.lastStarted, this.firstReturned);
    return closesGap && !this.halted.signal.aborted;
  }

  started(sequence: number): void {
    this.lastStarted = Math.max(this.lastStarted, sequence);
  }

  /** @param finishesAll The source cannot take messages back without loss. */
  finish(finishesAll: boolean): void {
    this.isActive = false;
    if (!finishesAll) this.interrupted.abort();
    for (const member of this.members) member.wake();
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
  leave(member: Member): void {
    this.members.delete(member);
    if (!this.isActive) for (const other of this.members) other.wakeSoon();
  }
}

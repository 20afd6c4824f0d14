import { getOrCreate } from "../bridge/get-or-create.ts";
import { AbortScope } from "../contract/abort.ts";

type Key = string | undefined;

/** A batch in the handler or the output. */
interface Member {
  /** Called when it may be able to continue. */
  wake(): void;
}

/**
 * The messages that a route owns together: from the start of a connection or the end of a rebalance, until the next stop or
 * rebalance. It decides which work may still start, and which batch may handle a key.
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
  isActive = true;
  /** The lowest sequence number that was returned to the source. On a route that keeps the order, no later one is written. */
  firstReturned = Number.POSITIVE_INFINITY;
  private readonly isCumulative: boolean;
  private lastStarted = -1;
  /** For each key, the batches with an unfinished message, in the order of receipt. */
  private readonly keyQueues = new Map<Key, Set<Member>>();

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

  requestKey(key: Key, member: Member): void {
    getOrCreate(this.keyQueues, key, () => new Set()).add(member);
  }

  ownerOf(key: Key): Member | undefined {
    return this.keyQueues.get(key)?.values().next().value;
  }

  releaseKey(key: Key, member: Member): void {
    this.keyQueues.get(key)?.delete(member);
    const next = this.ownerOf(key);
    if (next) next.wake();
    else this.keyQueues.delete(key);
  }
}

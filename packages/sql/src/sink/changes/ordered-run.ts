import type { Change } from "./change-reader.ts";

/** The format of `changeOrder`. Other formats can be long, or contain the row's key, so the journal does not store them. */
const STORABLE_ORDER = /^[\da-f-]{1,100}$/;

/**
 * The latest change events that were applied in source order. It recognizes a replay in the middle of a stream: after a
 * crash, the route that fills a topic appends the events that it had not acknowledged a second time.
 *
 * No event in the run was followed by an older one, so skipping it cannot leave an older value in the table. An event that
 * is older than the run's last one, or that has no order, therefore ends the run. An event without a digest, such as
 * a snapshot row of a table with a key, is never skipped, but it continues the run.
 */
export class OrderedRun {
  private readonly capacity: number;
  private readonly digests = new Set<string>();
  /** The order of the last event; empty if the run is. */
  private last = "";

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  /** Removes the events that the run has, or that repeat an earlier one of `changes`. It does not change the run. */
  withoutRepeats(changes: readonly Change[]): readonly Change[] {
    const remaining: Change[] = [];
    const added = new Set<string>();
    let { last } = this;
    let isRepeating = false;

    for (const [index, change] of changes.entries()) {
      const { digest, order } = change;
      if (order === undefined) return [...remaining, ...changes.slice(index)];

      const isKnown = digest !== undefined && (this.digests.has(digest) || added.has(digest));
      // If two events can have one digest, the last event counts as repeated only if it follows other repeats.
      isRepeating = isKnown && (!change.mayShareDigest || order < last || isRepeating);
      if (isRepeating) continue;
      if (!continues(change, last)) return [...remaining, ...changes.slice(index)];

      remaining.push(change);
      if (digest !== undefined) added.add(digest);
      last = order;
    }
    return remaining;
  }

  /** Returns the order with which the run would end after `changes`, or `undefined` if they do not continue it. */
  endAfter(changes: readonly Change[]): string | undefined {
    let { last } = this;
    for (const change of changes) {
      if (change.order === undefined || !continues(change, last)) return undefined;
      last = change.order;
    }
    return STORABLE_ORDER.test(last) ? last : undefined;
  }

  /** Adds committed events. `end` is the result of `endAfter` for them; without one, the run starts anew. */
  add(digests: readonly string[], end: string | undefined): void {
    this.last = end ?? "";
    if (end === undefined) {
      this.digests.clear();
      return;
    }

    for (const digest of digests) this.digests.add(digest);
    for (const oldest of this.digests) {
      if (this.digests.size <= this.capacity) break;
      this.digests.delete(oldest);
    }
  }
}

/** A truncate that is applied again removes the rows that share its order, so their repeats must not be skipped. */
function continues({ type, order = "" }: Change, last: string): boolean {
  return type === "truncate" ? order > last : order >= last;
}

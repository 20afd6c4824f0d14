/**
 * The keys whose later messages must follow an earlier one. Messages are numbered in the order of receipt, which is also that
 * of their commits.
 *
 * Invariant: a key has an entry only until the last message of its hold is committed, so memory follows the batches in flight.
 */
export class Holds {
  private readonly byKey = new Map<string, { from: number; until: number }>();

  get isEmpty(): boolean {
    return this.byKey.size === 0;
  }

  /** Holds the messages of a key from the number `from` on, at least until the message `until` is committed. */
  add(key: string, from: number, until = from): void {
    const hold = this.byKey.get(key);
    this.byKey.set(key, { from: Math.min(from, hold?.from ?? from), until: Math.max(until, hold?.until ?? until) });
  }

  covers(key: string | undefined, number: number): boolean {
    return key !== undefined && (this.byKey.get(key)?.from ?? Number.POSITIVE_INFINITY) <= number;
  }

  /** Ends the holds that last until this message, or an earlier one. */
  committed(number: number): void {
    for (const [key, { until }] of this.byKey) if (until <= number) this.byKey.delete(key);
  }
}

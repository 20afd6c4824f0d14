export interface SqlQueue {
  /** A claim may include rows of an earlier claim that is not settled. */
  readonly repeats?: true;
  /**
   * Leases the oldest free rows for `leaseMs`.
   * @param inOrder Wait for rows that a transaction has locked, instead of skipping them.
   */
  claim(max: number, leaseMs: number, signal: AbortSignal, inOrder?: boolean): Promise<Claim>;
  /**
   * Returns this queue with `claim`, `peek` and `pending` limited to the ids up to and including `lastId`. Absent if a custom
   * statement selects the rows.
   */
  upTo?(lastId: bigint): SqlQueue;
  /** Returns the rows that `claim` would, and changes nothing. */
  peek(max: number, signal: AbortSignal): Promise<Omit<Claim, "token">>;
  /** Returns the rows after an id, leased or not, and changes nothing. Absent if a custom statement selects the rows. */
  browse?(after: bigint | undefined, max: number): Promise<Omit<Claim, "token">>;
  /** Returns, once, the claims that may have succeeded although `claim` threw. */
  takeUncertain(): readonly Claim[];
  /** Deletes the rows that this claim still holds. */
  remove(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Ends the leases immediately. */
  release(claim: Claim, ids: readonly string[]): Promise<void>;
  /** Extends the leases that this claim still holds, and returns their new token and their number. */
  renew(claim: Claim, ids: readonly string[], leaseMs: number): Promise<{ token: string; count: number }>;
  /**
   * Counts the leases that expire within `withinMs`, and returns their latest expiry. Absent if a custom statement selects
   * the rows.
   */
  leases?(withinMs: number): Promise<{ count: number; expiry: string }>;
  /** Counts the rows without a lease, including locked ones. A drain ends when there are none. */
  pending(): Promise<number>;
}

export interface Claim {
  readonly ids: readonly string[];
  readonly payloads: readonly Uint8Array[];
  /** Distinguishes this lease from a later one on the same rows. */
  readonly token: string;
}

import type { CachedState } from "./cached-state.ts";

/** A bounded cache of one entry's states. */
export class StateCache {
  private readonly cached = new Map<string, CachedState>();
  private readonly max: number;
  private uses = 0;

  /** A `max` of 0 means no limit. */
  constructor(max: number) {
    this.max = max === 0 ? Number.POSITIVE_INFINITY : max;
  }

  find(key: string): CachedState | undefined {
    const found = this.cached.get(key);
    if (found) found.lastUse = ++this.uses;
    return found;
  }

  add(key: string, cached: CachedState): void {
    cached.lastUse = ++this.uses;
    this.cached.set(key, cached);
  }

  clear(): void {
    this.cached.clear();
  }

  /**
   * If the table is over its limit, evicts the least recently used half, except unsaved states. Call it between
   * batches. Returns the number evicted.
   */
  shrink(): number {
    const { size } = this.cached;
    if (size <= this.max) return 0;
    const uses = new Float64Array(size);
    let count = 0;
    for (const { lastUse } of this.cached.values()) uses[count++] = lastUse;
    uses.sort();
    // Use counters are unique. At most `max` states remain, even after a batch with many new keys.
    const last = uses[Math.max(size >> 1, size - this.max) - 1]!;
    for (const [key, { lastUse, unsaved }] of this.cached)
      if (lastUse <= last && unsaved === 0) this.cached.delete(key);
    return size - this.cached.size;
  }
}

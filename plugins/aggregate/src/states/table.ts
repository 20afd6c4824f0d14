import type { CachedState } from "./cached-state.ts";

/** A bounded cache of one entry's states. */
export class Table {
  private readonly held = new Map<string, CachedState>();
  private readonly max: number;
  private uses = 0;

  /** A `max` of 0 means no limit. */
  constructor(max: number) {
    this.max = max === 0 ? Number.POSITIVE_INFINITY : max;
  }

  find(key: string): CachedState | undefined {
    const found = this.held.get(key);
    if (found) found.used = ++this.uses;
    return found;
  }

  add(key: string, held: CachedState): void {
    held.used = ++this.uses;
    this.held.set(key, held);
  }

  clear(): void {
    this.held.clear();
  }

  /**
   * If the table is over its limit, evicts the least recently used half, except unsaved states. Call it between
   * batches. Returns the number evicted.
   */
  shrink(): number {
    const { size } = this.held;
    if (size <= this.max) return 0;
    const uses = new Float64Array(size);
    let count = 0;
    for (const { used } of this.held.values()) uses[count++] = used;
    uses.sort();
    // Use counters are unique. At most `max` states remain, even after a batch with many new keys.
    const last = uses[Math.max(size >> 1, size - this.max) - 1]!;
    for (const [key, { used, unsaved }] of this.held) if (used <= last && unsaved === 0) this.held.delete(key);
    return size - this.held.size;
  }
}

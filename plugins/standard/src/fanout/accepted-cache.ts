import type { Outcome } from "@mqb/sdk";

/** Cache limits. The byte limit includes replies. */
const LIMITS = { entries: 65_536, bytes: 32 * 1024 * 1024, ms: 15 * 60_000 };
const BYTES_PER_ENTRY = 256;

/** The outcome of a message per leg; undefined if the leg has not accepted it. */
export type Legs = readonly (Outcome | undefined)[];

interface Entry {
  readonly legs: Legs;
  readonly bytes: number;
  readonly expiresAt: number;
}

/**
 * Records which legs accepted a message that failed on another leg, so that a retry or redelivery goes only to the
 * remaining legs. Entries expire, and the oldest are evicted when the cache is full.
 */
export class AcceptedCache {
  private readonly entries = new Map<string, Entry>();
  private bytes = 0;

  get size(): number {
    return this.entries.size;
  }

  get(key: string): Legs | undefined {
    return this.entries.get(key)?.legs;
  }

  delete(key: string): void {
    this.bytes -= this.entries.get(key)?.bytes ?? 0;
    this.entries.delete(key);
  }

  /** For identical messages, only the legs that accepted both are recorded. */
  set(key: string, legs: Legs, now: number): void {
    const duplicate = this.entries.get(key)?.legs;
    this.delete(key);
    const cached = duplicate ? legs.map((outcome, index) => duplicate[index] && outcome) : legs;
    const bytes = cached.reduce((sum, item) => sum + (item?.type === "replied" ? item.message.payload.length : 0), 0);
    this.entries.set(key, { legs: cached, bytes: bytes + BYTES_PER_ENTRY, expiresAt: now + LIMITS.ms });
    this.bytes += bytes + BYTES_PER_ENTRY;
    this.evict(now);
  }

  /** Removes expired entries. Evicts in bulk when full, because each single eviction would rescan deleted map slots. */
  evict(now: number): void {
    const fillRatio = this.entries.size > LIMITS.entries || this.bytes > LIMITS.bytes ? 7 / 8 : 1;
    for (const [key, { expiresAt }] of this.entries) {
      const fits = this.entries.size <= LIMITS.entries * fillRatio && this.bytes <= LIMITS.bytes * fillRatio;
      if (expiresAt > now && fits) return;
      this.delete(key);
    }
  }
}

import type { CacheSettings } from "./config.ts";
import type { LookupResult } from "./result.ts";

interface CacheEntry {
  readonly result: LookupResult;
  /** On the monotonic clock. */
  readonly expiresAt: number;
  readonly size: number;
}

/** The approximate memory of an entry in addition to its bytes. */
const OVERHEAD = 150;

/** A bounded LRU cache of lookup results with expiry. */
export class ResultCache {
  hits = 0;
  misses = 0;
  private readonly settings: CacheSettings;
  /** Least recently used first. */
  private readonly entries = new Map<string, CacheEntry>();
  private bytes = 0;

  constructor(settings: CacheSettings) {
    this.settings = settings;
  }

  get size(): number {
    return this.entries.size;
  }

  /** `now` is monotonic, in milliseconds. */
  get(key: string, now: number): LookupResult | undefined {
    const entry = this.entries.get(key);
    if (!entry || entry.expiresAt <= now) {
      if (entry) this.remove(key, entry);
      this.misses++;
      return undefined;
    }
    this.hits++;
    this.entries.delete(key);
    this.entries.set(key, entry);
    return entry.result;
  }

  put(key: string, result: LookupResult, now: number): void {
    const { ttl_ms, missing_ttl_ms, max_entries, max_bytes } = this.settings;
    const ttl = result.found ? ttl_ms : (missing_ttl_ms ?? ttl_ms);
    const existing = this.entries.get(key);
    if (existing) this.remove(key, existing);
    const size = OVERHEAD + 2 * key.length + result.json.length;
    if (ttl === 0 || size > max_bytes) return;
    // Copy, so that the entry does not retain a large response.
    const copy = { found: result.found, json: Uint8Array.from(result.json) };
    this.entries.set(key, { result: copy, expiresAt: now + ttl, size });
    this.bytes += size;
    for (const [oldest, item] of this.entries) {
      if (this.entries.size <= max_entries && this.bytes <= max_bytes) break;
      this.remove(oldest, item);
    }
  }

  private remove(key: string, entry: CacheEntry): void {
    this.entries.delete(key);
    this.bytes -= entry.size;
  }
}

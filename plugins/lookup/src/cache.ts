import type { CacheSettings } from "./config.ts";
import type { LookupResult } from "./result.ts";

interface CacheEntry {
  readonly key: string;
  readonly result: LookupResult;
  /** On the monotonic clock. */
  readonly expiresAt: number;
  readonly size: number;
  /** Its neighbors in the order of use. */
  older: CacheEntry | undefined;
  newer: CacheEntry | undefined;
}

/** The approximate memory of an entry in addition to its bytes. */
const OVERHEAD = 150;

/** A bounded LRU cache of lookup results with expiry. */
export class ResultCache {
  hits = 0;
  misses = 0;
  private readonly settings: CacheSettings;
  private readonly entries = new Map<string, CacheEntry>();
  /** The ends of a linked list. Moving an entry in it is several times cheaper than inserting it into the map again. */
  private oldest: CacheEntry | undefined;
  private newest: CacheEntry | undefined;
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
      if (entry) this.remove(entry);
      this.misses++;
      return undefined;
    }
    this.hits++;
    this.unlink(entry);
    this.append(entry);
    return entry.result;
  }

  put(key: string, result: LookupResult, now: number): void {
    const { ttl_ms, missing_ttl_ms, max_entries, max_bytes } = this.settings;
    const ttl = result.found ? ttl_ms : (missing_ttl_ms ?? ttl_ms);
    const existing = this.entries.get(key);
    if (existing) this.remove(existing);
    const size = OVERHEAD + 2 * key.length + result.json.length;
    if (ttl === 0 || size > max_bytes) return;
    // Copy, so that the entry does not retain a large response.
    const copy = { found: result.found, json: Uint8Array.from(result.json) };
    const entry: CacheEntry = { key, result: copy, expiresAt: now + ttl, size, older: undefined, newer: undefined };
    this.entries.set(key, entry);
    this.append(entry);
    this.bytes += size;
    while (this.entries.size > max_entries || this.bytes > max_bytes) this.remove(this.oldest!);
  }

  private remove(entry: CacheEntry): void {
    this.entries.delete(entry.key);
    this.unlink(entry);
    this.bytes -= entry.size;
  }

  private append(entry: CacheEntry): void {
    entry.older = this.newest;
    entry.newer = undefined;
    if (this.newest) this.newest.newer = entry;
    else this.oldest = entry;
    this.newest = entry;
  }

  private unlink({ older, newer }: CacheEntry): void {
    if (older) older.newer = newer;
    else this.oldest = newer;
    if (newer) newer.older = older;
    else this.newest = older;
  }
}

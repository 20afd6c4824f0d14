import type { StateEntry, StateStore } from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { Reducer } from "./reducers/reducer.ts";

/** A cached state. */
export interface CachedState {
  /** The store key, or an empty string without a store. */
  readonly storeKey: string;
  /** Undefined for a new key. */
  state: unknown;
  /** The stored version, or null. */
  version: string | null;
  /** The table's use counter at the last access. */
  lastUse: number;
  /** The number of changes that are waiting or being written. */
  unsaved: number;
}

export function createCachedState(storeKey: string, state: unknown, version: string | null): CachedState {
  return { storeKey, state, version, lastUse: 0, unsaved: 0 };
}

/** The states that a batch reads and updates, by entry and key. */
export interface States {
  find(entry: number, key: string): CachedState | undefined;
  /** `cached` is the result of `find`. */
  set(entry: number, key: string, cached: CachedState | undefined, state: unknown): void;
}

/** Loads states from the store. Rejects with STORE_READ, or with STATE if one cannot be parsed. */
export async function loadStates(
  store: StateStore,
  entries: readonly { readonly reducer: Reducer }[],
  targets: readonly { readonly entry: number; readonly cached: CachedState }[],
): Promise<void> {
  if (targets.length === 0) return;
  let values: readonly (StateEntry | undefined)[];
  try {
    values = await store.getMany(targets.map(({ cached }) => cached.storeKey));
  } catch (cause) {
    throw errors.STORE({ action: "read from" }, { cause });
  }
  for (const [i, { entry, cached }] of targets.entries()) {
    const stored = values[i];
    if (!stored) continue;
    cached.state = entries[entry]!.reducer.load(stored.value);
    cached.version = stored.version;
  }
}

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

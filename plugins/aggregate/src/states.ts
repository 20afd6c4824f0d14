import type { Reducer } from "@mqb/reducers";
import type { StateStore, WriteResult } from "@mqb/sdk";
import { rethrowFormatError } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";
import { toStoreKey } from "./key.ts";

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

export function createCachedState(storeKey: string, state: unknown): CachedState {
  return { storeKey, state, version: null, lastUse: 0, unsaved: 0 };
}

/** The states that a batch reads and updates, by entry and key. */
export interface States {
  find(entry: number, key: string): CachedState | undefined;
  /** `cached` is the result of `find`. */
  set(entry: number, key: string, cached: CachedState | undefined, state: unknown): void;
}

/** A changed state. `entry` is -1 for the positions of a partition, whose state is their text. */
export interface Change {
  readonly entry: number;
  readonly cached: CachedState;
}

export const POSITIONS = -1;

/** The entries of an aggregate, as far as the store is concerned. */
type StoredEntries = readonly { readonly into: string; readonly reducer: Reducer }[];

/**
 * Loads the states of a batch's keys, by entry, except those that `caches` hold. It fills `positions` in the same call.
 * @throws `STORE`, or `STATE` if a state cannot be parsed.
 */
export async function loadStates(
  store: StateStore,
  prefix: string,
  entries: StoredEntries,
  keys: readonly (string | undefined)[],
  positions: readonly CachedState[],
  caches?: readonly StateCache[],
): Promise<Map<string, CachedState>[]> {
  const loaded = entries.map(() => new Map<string, CachedState>());
  for (let at = 0; at < keys.length; at++) {
    const key = keys[at];
    const e = at % entries.length;
    if (key === undefined || caches?.[e]?.find(key) || loaded[e]!.has(key)) continue;
    loaded[e]!.set(key, createCachedState(toStoreKey(prefix, entries[e]!.into, key), undefined));
  }
  // A store may read in several statements. The positions come first, so that the totals include what they cover.
  const targets: Change[] = [
    ...positions.map((cached) => ({ entry: POSITIONS, cached })),
    ...loaded.flatMap((states, entry) => Array.from(states.values(), (cached) => ({ entry, cached }))),
  ];
  if (targets.length === 0) return loaded;
  const values = await store.getMany(targets.map(({ cached }) => cached.storeKey)).catch((cause: unknown) => {
    rethrowFormatError(cause);
    throw errors.STORE({ action: "read from" }, { cause });
  });
  for (const [i, { entry, cached }] of targets.entries()) {
    const stored = values[i];
    if (!stored) continue;
    cached.state =
      entry === POSITIONS ? Buffer.from(stored.value).toString() : entries[entry]!.reducer.load(stored.value);
    cached.version = stored.version;
  }
  return loaded;
}

/** Writes each state if its stored version is unchanged, and if the store can, all of them or none. Rejects with `STORE`. */
export function saveStates(
  store: StateStore,
  entries: StoredEntries,
  changed: readonly Change[],
): Promise<readonly WriteResult[]> {
  const writes = changed.map(({ entry, cached }) => ({
    key: cached.storeKey,
    value: Buffer.from(entry === POSITIONS ? (cached.state as string) : entries[entry]!.reducer.save(cached.state)),
    expectedVersion: cached.version,
  }));
  return store.putMany(writes, { atomic: store.hasAtomicWrites === true }).catch((cause: unknown) => {
    rethrowFormatError(cause);
    throw errors.STORE({ action: "written to" }, { cause });
  });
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

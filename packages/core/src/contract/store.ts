/** A stored value. `version` is an opaque string that changes with every write of the key. */
export interface StateEntry {
  readonly key: string;
  readonly value: Uint8Array;
  readonly version: string;
  /** Unix milliseconds after which the entry counts as absent. */
  readonly expiresAt?: number;
}

/** One write of `StateStore.putMany`. */
export interface StateWrite {
  readonly key: string;
  readonly value: Uint8Array;
  /** Compare-and-set condition: the required version, or `null` if the key must not exist. Default: unconditional. */
  readonly expectedVersion?: string | null;
  /** Unix milliseconds after which the entry counts as absent. Default: it never expires. */
  readonly expiresAt?: number;
}

/** The new version, or on conflict the current entry (`undefined` if the key does not exist). */
export type WriteResult =
  | { readonly type: "written"; readonly version: string }
  | { readonly type: "conflict"; readonly current?: StateEntry };

/**
 * A key-value store for checkpoints, deduplication, aggregation and leases. Keys are strings of at most 255 characters.
 * Methods may be called concurrently and throw `connection` or `permanent` errors. In a durable store, a completed
 * write survives a crash of the process.
 */
export interface StateStore {
  /** Reads entries. Returns one result per key, by index; `undefined` if the key is absent or expired. */
  getMany(keys: readonly string[]): Promise<readonly (StateEntry | undefined)[]>;
  /**
   * Writes entries. Returns one result per write, by index; a failed `expectedVersion` is a `conflict`, not an error.
   * Writes of one call that name the same key are applied in order.
   * @param options With `atomic`, the keys are distinct, and a crash leaves all writes or none. If one condition fails, nothing
   *   is written and every result is a `conflict`. Pass it only to a store with `hasAtomicWrites`.
   */
  putMany(writes: readonly StateWrite[], options?: { readonly atomic?: boolean }): Promise<readonly WriteResult[]>;
  /** Whether `putMany` obeys `atomic`. Default: `false`. */
  readonly hasAtomicWrites?: boolean | undefined;
  /** Deletes entries, and ignores keys that do not exist. */
  deleteMany(keys: readonly string[]): Promise<void>;
  /** Releases the store's connections and files. It must be idempotent. */
  close(): Promise<void>;
}

/**
 * Describes the state that the caller keeps. A store that several routes can share derives its default table, collection or
 * key prefix from both fields. Without options, a store opens its general-purpose key space.
 */
export interface StoreOptions {
  /** The kind of state. */
  readonly purpose: "checkpoint" | "dedup" | "aggregate";
  /** The source name for `checkpoint`, otherwise the route name. May contain any character. */
  readonly namespace: string;
}

/** Returns the lowercase scheme of a store URL, or undefined for a plain path (including a Windows drive path). */
export function storeScheme(url: string): string | undefined {
  return /^([a-z][a-z0-9+.-]+):/i.exec(url)?.[1]?.toLowerCase();
}

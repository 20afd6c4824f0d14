/** A cached state. */
export interface CachedState {
  /** The store key, or an empty string without a store. */
  readonly stored: string;
  /** Undefined for a new key. */
  state: unknown;
  /** The stored version, or null. */
  version: string | null;
  /** The table's use counter at the last access. */
  used: number;
  /** The number of changes that are waiting or being written. */
  unsaved: number;
}

export function hold(stored: string, state: unknown, version: string | null): CachedState {
  return { stored, state, version, used: 0, unsaved: 0 };
}

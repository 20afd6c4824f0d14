import type { CachedState } from "./cached-state.ts";

/** The states that a batch reads and updates, by entry and key. */
export interface States {
  find(entry: number, key: string): CachedState | undefined;
  /** `held` is the result of `find`. */
  set(entry: number, key: string, held: CachedState | undefined, state: unknown): void;
}

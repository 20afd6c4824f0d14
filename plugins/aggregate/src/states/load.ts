import type { StateEntry, StateStore } from "@mqb/core/plugin";
import type { Entry } from "../aggregator.ts";
import { errors } from "../errors.ts";
import type { CachedState } from "./cached-state.ts";

/** Loads states from the store. Rejects with STORE_READ, or with STATE if one cannot be parsed. */
export async function loadStates(
  store: StateStore,
  entries: readonly Entry[],
  wanted: readonly { readonly entry: number; readonly held: CachedState }[],
): Promise<void> {
  if (wanted.length === 0) return;
  let found: readonly (StateEntry | undefined)[];
  try {
    found = await store.getMany(wanted.map(({ held }) => held.stored));
  } catch (cause) {
    throw errors.STORE_READ({}, { cause });
  }
  for (const [i, { entry, held }] of wanted.entries()) {
    const stored = found[i];
    if (!stored) continue;
    held.state = entries[entry]!.kind.load(stored.value);
    held.version = stored.version;
  }
}

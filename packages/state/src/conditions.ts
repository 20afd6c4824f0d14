import type { StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";

/** Whether the condition of a write, if it has one, holds for the current entry. */
export function isAllowed({ expectedVersion }: StateWrite, current: Pick<StateEntry, "version"> | undefined): boolean {
  return expectedVersion === undefined || expectedVersion === (current?.version ?? null);
}

export function conflictWith(current: StateEntry | undefined): WriteResult {
  return current ? { type: "conflict", current } : { type: "conflict" };
}

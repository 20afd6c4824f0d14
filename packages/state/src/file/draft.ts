import type { StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import { conflictWith, isAllowed } from "../conditions.ts";
import { type FileEntry, isLive } from "./entry.ts";

export interface DraftBase {
  /** Returns the stored entry, even if it has expired. */
  get(key: string): FileEntry | undefined;
  /** Gives a write its version. */
  createEntry(write: StateWrite, current: FileEntry | undefined): FileEntry;
}

/** Collects the updates of one commit on top of the stored entries. */
export class Draft {
  /** Undefined marks a deletion. */
  readonly updates: Map<string, FileEntry | undefined> = new Map();
  private readonly base: DraftBase;
  private readonly now: number;

  constructor(base: DraftBase, now: number) {
    this.base = base;
    this.now = now;
  }

  put(write: StateWrite): WriteResult {
    const current = this.get(write.key);
    return isAllowed(write, current) ? this.set(write, current) : conflictWith(asState(write.key, current));
  }

  /** Applies all writes or none. Their keys are distinct. */
  putAll(writes: readonly StateWrite[]): WriteResult[] {
    const entries = writes.map(({ key }) => this.get(key));
    if (writes.every((write, i) => isAllowed(write, entries[i])))
      return writes.map((write, i) => this.set(write, entries[i]));
    return writes.map(({ key }, i) => conflictWith(asState(key, entries[i])));
  }

  delete(key: string): void {
    if (this.updates.has(key) || this.base.get(key)) this.updates.set(key, undefined);
  }

  private get(key: string): FileEntry | undefined {
    const entry = this.updates.has(key) ? this.updates.get(key) : this.base.get(key);
    return entry && isLive(entry, this.now) ? entry : undefined;
  }

  private set(write: StateWrite, current: FileEntry | undefined): WriteResult {
    const entry = this.base.createEntry(write, current);
    this.updates.set(write.key, entry);
    return { type: "written", version: entry.version };
  }
}

export function asState(key: string, entry: FileEntry | undefined): StateEntry | undefined {
  if (!entry) return undefined;
  const { value, version, expiresAt } = entry;
  return expiresAt === undefined ? { key, value, version } : { key, value, version, expiresAt };
}

import type { MessageResults } from "./aggregator.ts";

/** The oldest results are dropped beyond either limit, and their messages are then counted again. */
const MAX_RESULTS = 250_000;
const MAX_LENGTH = 64 * 1024 * 1024;

/** The results of a message that was counted and may be delivered again. */
export interface Kept {
  readonly results: MessageResults;
  /** The id that the message had. */
  readonly id: string;
  /** How often the step had been opened when it received the message. */
  readonly opening: number;
  /** The names under which it is found. */
  readonly names: readonly string[];
  /** If set, a message must also have this hash of its payload. */
  readonly payload: string | undefined;
  /** Whether it is dropped when a redelivery has become unlikely. */
  readonly expires: boolean;
}

/** A bounded collection of results, by name. Several can have the same name, and are then taken oldest first. */
export class KeptResults {
  private readonly all = new Set<Kept>();
  private readonly byName = new Map<string, Set<Kept>>();
  private length = 0;

  get size(): number {
    return this.all.size;
  }

  add(kept: Kept): void {
    this.all.add(kept);
    this.length += lengthOf(kept);
    for (const name of kept.names) this.byName.set(name, (this.byName.get(name) ?? new Set<Kept>()).add(kept));
  }

  /** Returns the oldest result with this name that `accepts` accepts. */
  find(name: string, accepts: (kept: Kept) => boolean): Kept | undefined {
    return this.byName.get(name)?.values().find(accepts);
  }

  /** Returns whether it was there. */
  delete(kept: Kept): boolean {
    if (!this.all.delete(kept)) return false;
    this.length -= lengthOf(kept);
    for (const name of kept.names) {
      const named = this.byName.get(name)!;
      named.delete(kept);
      if (named.size === 0) this.byName.delete(name);
    }
    return true;
  }

  deleteExpiring(): void {
    for (const kept of this.all) if (kept.expires) this.delete(kept);
  }

  /** Drops the oldest results that exceed the limits, beginning with those that expire. Returns the number of others. */
  shrink(): number {
    const fits = (): boolean => this.all.size <= MAX_RESULTS && this.length <= MAX_LENGTH;
    let lost = 0;
    for (const expires of [true, false]) {
      for (const kept of this.all) {
        if (fits()) return lost;
        if (kept.expires !== expires) continue;
        this.delete(kept);
        if (!expires) lost++;
      }
    }
    return lost;
  }
}

function lengthOf({ results, names }: Kept): number {
  const ofNames = names.reduce((sum, name) => sum + name.length, 0);
  return results.reduce((sum, result) => sum + (result?.json.length ?? 0), ofNames);
}

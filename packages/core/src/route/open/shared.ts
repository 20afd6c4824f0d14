import { within } from "../../contract/abort.ts";
import type { Clock } from "../../util/clock.ts";
import type { Shared } from "../../contract/context.ts";

interface Entry {
  holders: number;
  readonly value: Promise<unknown>;
  /** Set while the resource is being disposed. */
  disposing?: Promise<void>;
}

/** Disposal can hang if the server is unreachable, so a new acquisition waits only this long. */
const DISPOSE_TIMEOUT_MS = 2000;

/** Reference-counted resources, disposed after the last release. */
export class SharedResources {
  private readonly entries = new Map<string, Entry>();
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  async acquire<T>(key: string, create: () => Promise<T>, dispose: (value: T) => Promise<void>): Promise<Shared<T>> {
    let entry = this.entries.get(key);
    // Wait for the previous instance: a port or a file lock cannot have two owners.
    for (; entry?.disposing; entry = this.entries.get(key)) {
      const disposed = entry.disposing.catch(() => {});
      if (!(await within(this.clock, DISPOSE_TIMEOUT_MS, disposed))) this.evict(key, entry);
    }
    const acquired: Entry = entry ?? { holders: 0, value: create() };
    this.entries.set(key, acquired);
    acquired.holders += 1;
    let value: T;
    try {
      value = (await acquired.value) as T;
    } catch (error) {
      // Do not cache failures.
      this.evict(key, acquired);
      throw error;
    }
    let released: Promise<void> | undefined;
    const release = async (): Promise<void> => {
      if (--acquired.holders > 0) return;
      try {
        await (acquired.disposing = dispose(value));
      } finally {
        this.evict(key, acquired);
      }
    };
    return { value, release: () => (released ??= release()) };
  }

  /** The keys currently in use, for leak checks. */
  keys(): string[] {
    return [...this.entries.keys()];
  }

  private evict(key: string, entry: Entry): void {
    if (this.entries.get(key) === entry) this.entries.delete(key);
  }
}

import type { Clock, Logger, StateEntry, StateStore, StateWrite, StoreDefinition, WriteResult } from "@mqb/core/plugin";
import { conflictWith, isAllowed } from "./conditions.ts";
import { stateErrors } from "./errors.ts";
import { parseStateUrl } from "./state-url.ts";

/**
 * `memory:` or `memory://name?max_keys=1000` (default: no limit). Entries survive reconnects and last as long as
 * the bridge. Handles with the same name share entries; the first one sets `max_keys`.
 */
export const memoryStore: StoreDefinition = {
  description: "Stores entries in process memory",
  durable: false,
  readOnly: true,
  commands: {
    probe: async () => [{ check: "reachable", ok: true, detail: "entries are kept in this process, until it ends" }],
  },
  open(url, { clock, log, local }) {
    const { params } = parseStateUrl(url, ["max_keys"]);
    const maxKeys = params.get("max_keys");
    if (maxKeys !== undefined && !/^[1-9][0-9]{0,14}$/.test(maxKeys)) {
      throw stateErrors.INVALID_URL({ url, reason: `max_keys is "${maxKeys}", not an integer of at least 1` });
    }
    const name = url.split("?", 1)[0];
    return local(
      `@mqb/state:memory-store:${name}`,
      () => new MemoryEntries(maxKeys === undefined ? Infinity : Number(maxKeys), clock, log),
    ).open();
  },
};

/** Evicts the least recently written entries beyond `maxKeys`. */
class MemoryEntries {
  /** In write order. */
  private readonly entries = new Map<string, StateEntry>();
  private readonly maxKeys: number;
  private readonly clock: Clock;
  private readonly log: Logger;
  private versions = 0;
  private warned = false;

  constructor(maxKeys: number, clock: Clock, log: Logger) {
    this.maxKeys = maxKeys;
    this.clock = clock;
    this.log = log;
  }

  /** Creates a handle. Closing it does not affect other handles. */
  open(): StateStore {
    let closed = false;
    const entries = (): this => {
      if (closed) throw stateErrors.CLOSED({});
      return this;
    };
    return {
      getMany: async (keys) => {
        const open = entries();
        return keys.map((key) => open.get(key));
      },
      putMany: async (writes, options) => entries().putMany(writes, options?.atomic === true),
      hasAtomicWrites: true,
      deleteMany: async (keys) => {
        const open = entries();
        for (const key of keys) open.entries.delete(key);
      },
      close: async () => {
        closed = true;
      },
    };
  }

  private putMany(writes: readonly StateWrite[], isAtomic: boolean): readonly WriteResult[] {
    if (isAtomic && !writes.every((write) => isAllowed(write, this.get(write.key))))
      return writes.map(({ key }) => conflictWith(this.get(key)));

    // Do not check an atomic write again, because an entry may have expired since.
    const results = writes.map((write) => (isAtomic ? this.set(write) : this.put(write)));
    if (this.entries.size > this.maxKeys) this.evict();
    return results;
  }

  private get(key: string): StateEntry | undefined {
    const entry = this.entries.get(key);
    if (!entry || !this.isExpired(entry)) return entry;
    this.entries.delete(key);
    return undefined;
  }

  private put(write: StateWrite): WriteResult {
    const current = this.get(write.key);
    return isAllowed(write, current) ? this.set(write) : conflictWith(current);
  }

  private set({ key, value, expiresAt }: StateWrite): WriteResult {
    const version = String(++this.versions);
    const entry = { key, value: Uint8Array.from(value), version };
    this.entries.delete(key);
    this.entries.set(key, expiresAt === undefined ? entry : { ...entry, expiresAt });
    return { type: "written", version };
  }

  private evict(): void {
    let evicted = false;
    for (const [key, entry] of this.entries) {
      this.entries.delete(key);
      evicted ||= !this.isExpired(entry);
      if (this.entries.size <= this.maxKeys) break;
    }
    if (!evicted || this.warned) return;
    this.warned = true;
    this.log.warn(
      `a memory: state store holds more than max_keys=${this.maxKeys} entries; the oldest ones are evicted`,
    );
  }

  private isExpired({ expiresAt }: StateEntry): boolean {
    return expiresAt !== undefined && expiresAt <= this.clock.now();
  }
}

import type { MessageBatch, StateStore } from "@mqb/core/plugin";
import type { Aggregator } from "../aggregator.ts";
import { errors } from "../errors.ts";
import { storedKey } from "../key.ts";
import type { Writer } from "../result.ts";
import { type CachedState, hold } from "../states/cached-state.ts";
import { loadStates } from "../states/load.ts";
import type { States } from "../states/states.ts";
import { Table } from "../states/table.ts";
import { type Deferred, deferred } from "./deferred.ts";
import type { Lease } from "./lease.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";
import { Mutex } from "./mutex.ts";

/**
 * Keeps states in memory and writes them in the background, one write at a time. If a write fails, the cached states
 * are discarded and the affected messages are not acked.
 */
export class WriteBehind implements Mode, States {
  private readonly aggregator: Aggregator;
  private readonly writer: Writer;
  private readonly store: StateStore;
  private readonly prefix: string;
  private readonly lease: Lease;
  private readonly tables: readonly Table[];
  private readonly mutex = new Mutex();
  /** States changed since the last write began, with their entry index. */
  private changed = new Map<CachedState, number>();
  /** Settled by the next write. */
  private waiting: Deferred | undefined;
  private writing: Promise<void> | undefined;
  /** Incremented when the cached states are discarded. */
  private generation = 0;
  private closed = false;

  /** Closing releases `lease` and closes the store. */
  constructor(
    aggregator: Aggregator,
    writer: Writer,
    store: StateStore,
    lease: Lease,
    prefix: string,
    maxKeys: number,
  ) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.store = store;
    this.lease = lease;
    this.prefix = prefix;
    this.tables = aggregator.entries.map(() => new Table(maxKeys));
  }

  run(batch: MessageBatch): Promise<AggregatedBatch> {
    return this.mutex.take(async () => {
      if (this.closed) throw errors.CLOSED({});
      this.lease.check();
      const keys = this.aggregator.keys(batch);
      // Start again if the cache was discarded during the load.
      for (let from = -1; from !== this.generation; ) {
        from = this.generation;
        await this.load(keys);
      }
      const aggregated = this.writer.run(this.aggregator.fold(batch, this, keys));
      // The write in progress covers only older batches.
      const stored = this.changed.size > 0 ? this.covered() : undefined;
      for (const table of this.tables) table.shrink();
      return { ...aggregated, stored };
    });
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.tables[entry]!.find(key);
  }

  set(entry: number, _key: string, held: CachedState | undefined, state: unknown): void {
    held!.state = state;
    if (this.changed.has(held!)) return;
    this.changed.set(held!, entry);
    held!.unsaved += 1;
  }

  async close(): Promise<void> {
    if (!this.closed) {
      this.closed = true;
      this.drop(errors.CLOSED({}));
    }
    await this.writing;
    await this.mutex.take(async () => {
      await this.lease.release();
      await this.store.close();
    });
  }

  private async load(keys: readonly (string | undefined)[]): Promise<void> {
    const { entries } = this.aggregator;
    const wanted = entries.map(() => new Map<string, CachedState>());
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at];
      const e = at % entries.length;
      if (key === undefined || this.tables[e]!.find(key) || wanted[e]!.has(key)) continue;
      wanted[e]!.set(key, hold(storedKey(this.prefix, entries[e]!.into, key), undefined, null));
    }
    const { generation } = this;
    const list = wanted.flatMap((some, entry) => [...some.values()].map((held) => ({ entry, held })));
    await loadStates(this.store, entries, list);
    if (generation !== this.generation) return;
    for (const [e, some] of wanted.entries()) for (const [key, held] of some) this.tables[e]!.add(key, held);
  }

  /** Resolves when all changes so far are stored. */
  private covered(): Promise<void> {
    this.waiting ??= deferred();
    const { promise } = this.waiting;
    this.writing ??= this.write().finally(() => {
      this.writing = undefined;
    });
    return promise;
  }

  private async write(): Promise<void> {
    while (this.waiting) {
      const { waiting, changed } = this;
      this.waiting = undefined;
      this.changed = new Map();
      try {
        await this.put(changed);
        waiting.resolve();
      } catch (error) {
        waiting.reject(error);
        this.drop(error);
      }
    }
  }

  private async put(changed: ReadonlyMap<CachedState, number>): Promise<void> {
    const { entries } = this.aggregator;
    const writes = Array.from(changed, ([held, entry]) => ({
      key: held.stored,
      value: Buffer.from(entries[entry]!.kind.save(held.state)),
      expectedVersion: held.version,
    }));
    this.lease.check();
    let results: Awaited<ReturnType<StateStore["putMany"]>>;
    try {
      results = await this.store.putMany(writes);
    } catch (cause) {
      throw errors.STORE_WRITE({}, { cause });
    }
    let refused = 0;
    for (const [i, held] of [...changed.keys()].entries()) {
      const result = results[i]!;
      held.unsaved -= 1;
      if (result.type === "written") held.version = result.version;
      else refused++;
    }
    if (refused > 0) throw errors.REFUSED({ keys: refused, writes: writes.length });
  }

  /** Discards the cache after a failed write, and rejects the waiting batches. */
  private drop(error: unknown): void {
    this.generation += 1;
    for (const table of this.tables) table.clear();
    this.changed = new Map();
    this.waiting?.reject(error);
    this.waiting = undefined;
  }
}

import { errors as commonErrors, type MessageBatch, Mutex, type StateStore } from "@mqb/sdk";
import type { Aggregator } from "../aggregator.ts";
import { errors } from "../errors.ts";
import type { ResultWriter } from "../result.ts";
import { type CachedState, loadStates, StateCache, type States, saveStates } from "../states.ts";
import type { WriterLease } from "./lease.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";

/**
 * Keeps states in memory and writes them in the background, one write at a time. If a write fails, the cached states
 * are discarded and the affected messages are not acked.
 *
 * Every unsaved change is either in the write in progress or in `changed`, whose batches wait for `nextWrite`. Discarding the
 * cache increments `generation`, so that a load that overlaps it starts again.
 */
export class WriteBehindMode implements Mode, States {
  private readonly aggregator: Aggregator;
  private readonly writer: ResultWriter;
  private readonly store: StateStore;
  private readonly prefix: string;
  private readonly lease: WriterLease;
  private readonly caches: readonly StateCache[];
  private readonly mutex = new Mutex();
  /** States changed since the last write began, with their entry index. */
  private changed = new Map<CachedState, number>();
  /** Settled by the next write. */
  private nextWrite: Deferred | undefined;
  private writing: Promise<void> | undefined;
  /** Incremented when the cached states are discarded. */
  private generation = 0;
  private closed = false;

  /** Closing releases `lease` and closes the store. */
  constructor(
    aggregator: Aggregator,
    writer: ResultWriter,
    store: StateStore,
    lease: WriterLease,
    prefix: string,
    maxKeys: number,
  ) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.store = store;
    this.lease = lease;
    this.prefix = prefix;
    this.caches = aggregator.entries.map(() => new StateCache(maxKeys));
  }

  run(batch: MessageBatch): Promise<AggregatedBatch> {
    return this.mutex.run(async () => {
      if (this.closed) throw commonErrors.CLOSED({ target: "aggregate", reason: "its states were not written" });
      this.lease.check();
      const keys = this.aggregator.keys(batch);
      // Start again if the cache was discarded during the load.
      for (let from = -1; from !== this.generation; ) {
        from = this.generation;
        await this.load(keys);
      }
      const aggregated = this.writer.run(this.aggregator.aggregate(batch, this, keys));
      // The write in progress covers only older batches.
      const stored = this.changed.size > 0 ? this.whenStored() : undefined;
      for (const table of this.caches) table.shrink();
      return { ...aggregated, stored };
    });
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.caches[entry]!.find(key);
  }

  set(entry: number, _key: string, cached: CachedState | undefined, state: unknown): void {
    cached!.state = state;
    if (this.changed.has(cached!)) return;
    this.changed.set(cached!, entry);
    cached!.unsaved += 1;
  }

  async close(): Promise<void> {
    if (!this.closed) {
      this.closed = true;
      this.discardCache(commonErrors.CLOSED({ target: "aggregate", reason: "its states were not written" }));
    }
    await this.writing;
    await this.mutex.run(async () => {
      await this.lease.release();
      await this.store.close();
    });
  }

  private async load(keys: readonly (string | undefined)[]): Promise<void> {
    const { generation } = this;
    const missing = await loadStates(this.store, this.prefix, this.aggregator.entries, keys, this.caches);
    if (generation !== this.generation) return;
    for (const [e, states] of missing.entries()) for (const [key, cached] of states) this.caches[e]!.add(key, cached);
  }

  /** Resolves when all changes so far are stored. */
  private whenStored(): Promise<void> {
    this.nextWrite ??= deferred();
    const { promise } = this.nextWrite;
    this.writing ??= this.write().finally(() => {
      this.writing = undefined;
    });
    return promise;
  }

  private async write(): Promise<void> {
    while (this.nextWrite) {
      const { nextWrite, changed } = this;
      this.nextWrite = undefined;
      this.changed = new Map();
      try {
        await this.put(changed);
        nextWrite.resolve();
      } catch (error) {
        nextWrite.reject(error);
        this.discardCache(error);
      }
    }
  }

  private async put(changed: ReadonlyMap<CachedState, number>): Promise<void> {
    const writes = Array.from(changed, ([cached, entry]) => ({ entry, cached }));
    this.lease.check();
    const results = await saveStates(this.store, this.aggregator.entries, writes);
    let conflicts = 0;
    for (const [i, { cached }] of writes.entries()) {
      const result = results[i]!;
      cached.unsaved -= 1;
      if (result.type === "written") cached.version = result.version;
      else conflicts++;
    }
    if (conflicts > 0) throw errors.WRITE_CONFLICT({ keys: conflicts, writes: writes.length });
  }

  /** Discards the cache after a failed write, and rejects the waiting batches. */
  private discardCache(error: unknown): void {
    this.generation += 1;
    for (const table of this.caches) table.clear();
    this.changed = new Map();
    this.nextWrite?.reject(error);
    this.nextWrite = undefined;
  }
}

/** A promise that is settled from outside. */
export interface Deferred {
  readonly promise: Promise<void>;
  resolve(): void;
  reject(error: unknown): void;
}

/** A rejection without a waiter is not reported as unhandled. */
function deferred(): Deferred {
  let resolve!: () => void;
  let reject!: (error: unknown) => void;
  const promise = new Promise<void>((onResolve, onReject) => {
    resolve = onResolve;
    reject = onReject;
  });
  promise.catch(() => {});
  return { promise, resolve, reject };
}

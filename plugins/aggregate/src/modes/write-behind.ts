import { errors as commonErrors, type MessageBatch, Mutex, type StateStore } from "@mqb/sdk";
import type { Aggregator, Repeats } from "../aggregator.ts";
import { errors } from "../errors.ts";
import type { BatchPositions, CheckedPositions } from "../positions.ts";
import type { ResultWriter } from "../result.ts";
import {
  type CachedState,
  createCachedState,
  loadStates,
  POSITIONS,
  StateCache,
  type States,
  saveStates,
} from "../states.ts";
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
  /** The positions of each partition, by store key. They are cached and written like states. */
  private readonly positions = new Map<string, CachedState>();
  private readonly mutex = new Mutex();
  /** States changed since the last write began, with their entry index. */
  private changed = new Map<CachedState, number>();
  /** Settled by the next write. */
  private nextWrite: Deferred | undefined;
  /** Settled by the write in progress. */
  private currentWrite: Deferred | undefined;
  private writing: Promise<void> | undefined;
  /** Incremented when the cached states are discarded. */
  private generation = 0;
  private closed = false;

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

  run(batch: MessageBatch, positions: BatchPositions, earlier: Repeats["earlier"]): Promise<AggregatedBatch> {
    return this.mutex.run(async () => {
      if (this.closed) throw commonErrors.CLOSED({ target: "aggregate", reason: "its states were not written" });
      this.lease.check();
      const keys = this.aggregator.keys(batch);
      let checked: CheckedPositions | undefined;
      // Start again if the cache was discarded during the load.
      for (let from = -1; from !== this.generation; ) {
        from = this.generation;
        checked = await positions.check(await this.load(keys, positions.keys));
      }
      const { covered, advance } = checked!;
      const results = this.aggregator.aggregate(batch, this, { covered, earlier }, keys);
      for (const cached of advance((index) => this.aggregator.isCounted(results, index)))
        this.markChanged(POSITIONS, cached);
      // The write in progress has only older batches, but those may be the ones that cover this one.
      const stored = this.changed.size > 0 ? this.whenStored() : covered && this.currentWrite?.promise;
      for (const table of this.caches) table.shrink();
      return { ...this.writer.run(results), results, stored };
    });
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.caches[entry]!.find(key);
  }

  set(entry: number, _key: string, cached: CachedState | undefined, state: unknown): void {
    cached!.state = state;
    this.markChanged(entry, cached!);
  }

  async close(): Promise<void> {
    if (!this.closed) {
      this.closed = true;
      this.discardCache(commonErrors.CLOSED({ target: "aggregate", reason: "its states were not written" }));
    }
    await this.mutex.run(async () => await this.writing);
  }

  /** Caches the states and positions of a batch, and returns the positions. */
  private async load(keys: readonly (string | undefined)[], positionKeys: readonly string[]): Promise<CachedState[]> {
    const { generation, positions } = this;
    const partitions = positionKeys.map((key) => positions.get(key) ?? createCachedState(key, undefined));
    const unknown = partitions.filter(({ storeKey }) => !positions.has(storeKey));
    const missing = await loadStates(this.store, this.prefix, this.aggregator.entries, keys, unknown, this.caches);
    if (generation !== this.generation) return partitions;

    for (const [e, states] of missing.entries()) for (const [key, cached] of states) this.caches[e]!.add(key, cached);
    for (const cached of unknown) positions.set(cached.storeKey, cached);
    return partitions;
  }

  private markChanged(entry: number, cached: CachedState): void {
    if (this.changed.has(cached)) return;
    this.changed.set(cached, entry);
    cached.unsaved += 1;
  }

  /** Resolves when all changes so far are stored. */
  private whenStored(): Promise<void> {
    this.nextWrite ??= deferred();
    const { promise } = this.nextWrite;
    if (!this.currentWrite) this.writing = this.write();
    return promise;
  }

  private async write(): Promise<void> {
    while (this.nextWrite) {
      const { nextWrite, changed } = this;
      this.currentWrite = nextWrite;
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
    this.currentWrite = undefined;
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
    this.positions.clear();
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

import { type MessageBatch, Mutex, type StateStore } from "@mqb/sdk";
import type { Aggregator, BatchResults, Repeats } from "../aggregator.ts";
import { errors } from "../errors.ts";
import type { BatchPositions } from "../positions.ts";
import type { ResultWriter } from "../result.ts";
import {
  type CachedState,
  type Change,
  createCachedState,
  loadStates,
  POSITIONS,
  type States,
  saveStates,
} from "../states.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";

/** Maximum attempts when other writers change the same states. */
const MAX_ATTEMPTS = 32;

/** Loads the states of each batch from the store, and writes them back before the batch is delivered. */
export class SharedMode implements Mode {
  private readonly aggregator: Aggregator;
  private readonly writer: ResultWriter;
  private readonly store: StateStore;
  private readonly prefix: string;
  private readonly mutex = new Mutex();

  constructor(aggregator: Aggregator, writer: ResultWriter, store: StateStore, prefix: string) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.store = store;
    this.prefix = prefix;
  }

  /** Batches run one at a time, because concurrent ones would conflict. */
  run(batch: MessageBatch, positions: BatchPositions, earlier: Repeats["earlier"]): Promise<AggregatedBatch> {
    return this.mutex.run(async () => {
      const { aggregator, store } = this;
      const keys = aggregator.keys(batch);
      for (let times = 1; ; times++) {
        const partitions = positions.keys.map((key) => createCachedState(key, undefined));
        const states = new BatchStates(await loadStates(store, this.prefix, aggregator.entries, keys, partitions));
        const { covered, advance } = await positions.check(partitions);
        const results = aggregator.aggregate(batch, states, { covered, earlier }, keys);

        let conflicts = 0;
        if (store.hasAtomicWrites)
          conflicts = await this.writeAll(
            states,
            advance((index) => aggregator.isCounted(results, index)),
          );
        else await this.writeEach(results, states, keys);

        if (conflicts === 0) return { ...this.writer.run(results), results };
        if (times === MAX_ATTEMPTS) throw errors.CONTENDED({ keys: conflicts, times });
      }
    });
  }

  close(): Promise<void> {
    return this.mutex.run(async () => {});
  }

  /** Writes the changed states and positions, or none of them. Returns the number that were not written. */
  private async writeAll(states: BatchStates, partitions: readonly CachedState[]): Promise<number> {
    const changed = [...partitions.map((cached) => ({ entry: POSITIONS, cached })), ...states.takeChanged()];
    if (changed.length === 0) return 0;
    const results = await saveStates(this.store, this.aggregator.entries, changed);
    return results.filter(({ type }) => type === "conflict").length;
  }

  /** For a store without atomic writes: writes what it can, and computes the states that had a conflict again. */
  private async writeEach(
    batchResults: BatchResults,
    states: BatchStates,
    keys: readonly (string | undefined)[],
  ): Promise<void> {
    const { entries } = this.aggregator;
    for (let times = 0; ; times++) {
      const changed = states.takeChanged();
      if (changed.length === 0) return;
      const results = await saveStates(this.store, entries, changed);
      const conflicts = entries.map(() => new Set<string>());
      for (const [i, { entry, key, cached }] of changed.entries()) {
        const result = results[i]!;
        if (result.type === "written") cached.version = result.version;
        else {
          const { current } = result;
          cached.version = current?.version ?? null;
          cached.state = current && entries[entry]!.reducer.load(current.value);
          conflicts[entry]!.add(key);
        }
      }
      const conflictCount = conflicts.reduce((sum, conflictKeys) => sum + conflictKeys.size, 0);
      if (conflictCount === 0) return;
      if (times + 1 >= MAX_ATTEMPTS) throw errors.CONTENDED({ keys: conflictCount, times: MAX_ATTEMPTS });
      for (const [e, conflictKeys] of conflicts.entries()) {
        if (conflictKeys.size > 0) this.aggregator.reapply(batchResults, e, conflictKeys, states, keys);
      }
    }
  }
}

interface Changed extends Change {
  readonly key: string;
}

/** The states of the keys of one batch. */
class BatchStates implements States {
  private readonly loaded: readonly Map<string, CachedState>[];
  private changed = new Map<CachedState, Changed>();

  constructor(loaded: readonly Map<string, CachedState>[]) {
    this.loaded = loaded;
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.loaded[entry]!.get(key);
  }

  set(entry: number, key: string, cached: CachedState | undefined, state: unknown): void {
    cached!.state = state;
    this.changed.set(cached!, { entry, key, cached: cached! });
  }

  /** Returns the changes since the last call. */
  takeChanged(): Changed[] {
    const changed = [...this.changed.values()];
    this.changed = new Map();
    return changed;
  }
}

import type { MessageBatch, StateStore } from "@mqb/core/plugin";
import type { Aggregator, Folded } from "../aggregator.ts";
import { errors } from "../errors.ts";
import { storedKey } from "../key.ts";
import type { Writer } from "../result.ts";
import { type CachedState, hold } from "../states/cached-state.ts";
import { loadStates } from "../states/load.ts";
import type { States } from "../states/states.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";
import { Mutex } from "./mutex.ts";

/** Maximum attempts when other writers change the same states. */
const MAX_ATTEMPTS = 32;

/** Loads the states of each batch from the store, and writes them back before the batch is delivered. */
export class Shared implements Mode {
  private readonly aggregator: Aggregator;
  private readonly writer: Writer;
  private readonly store: StateStore;
  private readonly prefix: string;
  private readonly readOnly: boolean;
  private readonly mutex = new Mutex();

  /** With `readOnly`, nothing is written and each message sees the stored state. */
  constructor(aggregator: Aggregator, writer: Writer, store: StateStore, prefix: string, readOnly: boolean) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.store = store;
    this.prefix = prefix;
    this.readOnly = readOnly;
  }

  /** Batches run one at a time, because concurrent ones would conflict. */
  run(batch: MessageBatch): Promise<AggregatedBatch> {
    return this.mutex.take(async () => {
      const { aggregator, store } = this;
      const keys = aggregator.keys(batch);
      const loaded = this.emptyStates(keys);
      await loadStates(
        store,
        aggregator.entries,
        loaded.flatMap((table, entry) => [...table.values()].map((held) => ({ entry, held }))),
      );
      const states = new BatchStates(loaded);
      const folded = aggregator.fold(batch, states, keys);
      if (!this.readOnly) await this.write(folded, states, keys);
      return this.writer.run(folded);
    });
  }

  async close(): Promise<void> {
    await this.mutex.take(() => this.store.close());
  }

  /** Creates an empty state for each key, by entry. */
  private emptyStates(keys: readonly (string | undefined)[]): Map<string, CachedState>[] {
    const { entries } = this.aggregator;
    const loaded = entries.map(() => new Map<string, CachedState>());
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at];
      if (key === undefined) continue;
      const e = at % entries.length;
      if (!loaded[e]!.has(key))
        loaded[e]!.set(key, hold(storedKey(this.prefix, entries[e]!.into, key), undefined, null));
    }
    return loaded;
  }

  private async write(folded: Folded, states: BatchStates, keys: readonly (string | undefined)[]): Promise<void> {
    const { entries } = this.aggregator;
    for (let times = 0; ; times++) {
      const changed = states.takeChanged();
      if (changed.length === 0) return;
      const writes = changed.map(({ entry, held }) => ({
        key: held.stored,
        value: Buffer.from(entries[entry]!.kind.save(held.state)),
        expectedVersion: held.version,
      }));
      let results: Awaited<ReturnType<StateStore["putMany"]>>;
      try {
        results = await this.store.putMany(writes);
      } catch (cause) {
        throw errors.STORE_WRITE({}, { cause });
      }
      const again = entries.map(() => new Set<string>());
      for (const [i, { entry, key, held }] of changed.entries()) {
        const result = results[i]!;
        if (result.type === "written") held.version = result.version;
        else {
          const { current } = result;
          held.version = current?.version ?? null;
          held.state = current && entries[entry]!.kind.load(current.value);
          again[entry]!.add(key);
        }
      }
      const refused = again.reduce((sum, some) => sum + some.size, 0);
      if (refused === 0) return;
      if (times + 1 >= MAX_ATTEMPTS) throw errors.CONTENDED({ keys: refused, times: MAX_ATTEMPTS });
      for (const [e, some] of again.entries()) {
        if (some.size > 0) this.aggregator.refold(folded, e, some, states, keys);
      }
    }
  }
}

interface Changed {
  readonly entry: number;
  readonly key: string;
  readonly held: CachedState;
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

  set(entry: number, key: string, held: CachedState | undefined, state: unknown): void {
    held!.state = state;
    this.changed.set(held!, { entry, key, held: held! });
  }

  /** Returns the changes since the last call. */
  takeChanged(): Changed[] {
    const changed = [...this.changed.values()];
    this.changed = new Map();
    return changed;
  }
}

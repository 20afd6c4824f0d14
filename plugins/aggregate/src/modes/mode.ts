import { type Logger, type MessageBatch, Mutex } from "@mqb/sdk";
import type { Aggregator, BatchResults, Repeats } from "../aggregator.ts";
import type { BatchPositions } from "../positions.ts";
import type { Result, ResultWriter } from "../result.ts";
import { type CachedState, createCachedState, type StateCache, type States } from "../states.ts";

/** An aggregated batch. */
export interface AggregatedBatch extends Result {
  readonly results: BatchResults;
  /** Settles when the batch's states are stored. Undefined if they already are. */
  readonly stored?: Promise<void> | undefined;
}

/** Where states are kept between batches, and when they are stored. */
export interface Mode {
  /** Aggregates a batch. Rejects with a retryable error if the store fails; no message may be delivered then. */
  run(batch: MessageBatch, positions: BatchPositions, earlier: Repeats["earlier"]): Promise<AggregatedBatch>;
  /** Waits for a write in progress, and leaves the store open. Idempotent. */
  close(): Promise<void>;
}

/** What `InMemoryMode` keeps through a reconnect of the route. */
export interface Memory {
  readonly caches: readonly StateCache[];
  /** By the key of their partition. */
  readonly positions: Map<string, CachedState>;
}

/** States that exist only in this process. */
export class InMemoryMode implements Mode, States {
  private readonly aggregator: Aggregator;
  private readonly writer: ResultWriter;
  private readonly caches: readonly StateCache[];
  private readonly positions: Memory["positions"];
  private readonly log: Logger;
  private readonly mutex = new Mutex();
  private warned = false;

  constructor(aggregator: Aggregator, writer: ResultWriter, { caches, positions }: Memory, log: Logger) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.caches = caches;
    this.positions = positions;
    this.log = log;
  }

  run(batch: MessageBatch, positions: BatchPositions, earlier: Repeats["earlier"]): Promise<AggregatedBatch> {
    return this.mutex.run(async () => {
      const { aggregator } = this;
      const partitions = positions.keys.map((key) => this.positions.get(key) ?? createCachedState(key, undefined));
      const { covered, advance } = await positions.check(partitions);
      const results = aggregator.aggregate(batch, this, { covered, earlier });
      for (const cached of advance((index) => aggregator.isCounted(results, index)))
        this.positions.set(cached.storeKey, cached);
      for (const table of this.caches) if (table.shrink() > 0) this.warn();
      return { ...this.writer.run(results), results };
    });
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.caches[entry]!.find(key);
  }

  set(entry: number, key: string, cached: CachedState | undefined, state: unknown): void {
    // Each entry has its own table, so a key can be new in one and known in another.
    if (cached) cached.state = state;
    else this.caches[entry]!.add(key, createCachedState("", state));
  }

  close(): Promise<void> {
    return this.mutex.run(async () => {});
  }

  private warn(): void {
    if (this.warned) return;
    this.warned = true;
    this.log.warn(
      "aggregate has more keys than max_keys: the least recently used states are evicted and restart from zero",
    );
  }
}

import type { Logger, MessageBatch } from "@mqb/sdk";
import type { Aggregator } from "../aggregator.ts";
import type { Result, ResultWriter } from "../result.ts";
import { type CachedState, createCachedState, type StateCache, type States } from "../states.ts";

/** An aggregated batch. */
export interface AggregatedBatch extends Result {
  /** Settles when the batch's states are stored. Undefined if they already are. */
  readonly stored?: Promise<void> | undefined;
}

/** Where states are kept between batches, and when they are stored. */
export interface Mode {
  /** Aggregates a batch. Rejects with a retryable error if the store fails; no message may be delivered then. */
  run(batch: MessageBatch): Promise<AggregatedBatch>;
  /** Waits for a write in progress. Idempotent. */
  close(): Promise<void>;
}

/** States that exist only in this process. */
export class InMemoryMode implements Mode, States {
  private readonly aggregator: Aggregator;
  private readonly writer: ResultWriter;
  private readonly caches: readonly StateCache[];
  private readonly log: Logger;
  private warned = false;

  /** `caches` outlive a reconnect of the route. */
  constructor(aggregator: Aggregator, writer: ResultWriter, caches: readonly StateCache[], log: Logger) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.caches = caches;
    this.log = log;
  }

  async run(batch: MessageBatch): Promise<AggregatedBatch> {
    const aggregated = this.writer.run(this.aggregator.aggregate(batch, this));
    for (const table of this.caches) if (table.shrink() > 0) this.warn();
    return aggregated;
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.caches[entry]!.find(key);
  }

  set(entry: number, key: string, cached: CachedState | undefined, state: unknown): void {
    // Each entry has its own table, so a key can be new in one and known in another.
    if (cached) cached.state = state;
    else this.caches[entry]!.add(key, createCachedState("", state));
  }

  async close(): Promise<void> {}

  private warn(): void {
    if (this.warned) return;
    this.warned = true;
    this.log.warn(
      "aggregate has more keys than max_keys: the least recently used states are evicted and restart from zero",
    );
  }
}

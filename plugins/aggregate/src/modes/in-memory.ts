import type { Logger, MessageBatch } from "@mqb/sdk";
import type { Aggregator } from "../aggregator.ts";
import type { ResultWriter } from "../result.ts";
import type { StateCache } from "../states/cache.ts";
import { type CachedState, createCachedState, type States } from "../states/cached-state.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";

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
    else this.caches[entry]!.add(key, createCachedState("", state, null));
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

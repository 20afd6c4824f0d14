import type { Logger, MessageBatch } from "@mqb/core/plugin";
import type { Aggregator } from "../aggregator.ts";
import type { Writer } from "../result.ts";
import { type CachedState, hold } from "../states/cached-state.ts";
import type { States } from "../states/states.ts";
import type { Table } from "../states/table.ts";
import type { AggregatedBatch, Mode } from "./mode.ts";

/** States that exist only in this process. */
export class InMemory implements Mode, States {
  private readonly aggregator: Aggregator;
  private readonly writer: Writer;
  private readonly tables: readonly Table[];
  private readonly log: Logger;
  private warned = false;

  /** `tables` outlive a reconnect of the route. */
  constructor(aggregator: Aggregator, writer: Writer, tables: readonly Table[], log: Logger) {
    this.aggregator = aggregator;
    this.writer = writer;
    this.tables = tables;
    this.log = log;
  }

  async run(batch: MessageBatch): Promise<AggregatedBatch> {
    const aggregated = this.writer.run(this.aggregator.fold(batch, this));
    for (const table of this.tables) if (table.shrink() > 0) this.warn();
    return aggregated;
  }

  find(entry: number, key: string): CachedState | undefined {
    return this.tables[entry]!.find(key);
  }

  set(entry: number, key: string, held: CachedState | undefined, state: unknown): void {
    // Each entry has its own table, so a key can be new in one and known in another.
    if (held) held.state = state;
    else this.tables[entry]!.add(key, hold("", state, null));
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

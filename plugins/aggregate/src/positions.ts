import { hash } from "node:crypto";
import type { MessageBatch, OpenContext, StateStore } from "@mqb/sdk";
import { type BatchCoverage, bestEffort, StepCoverage } from "@mqb/sdk/unstable";
import type { AggregateSettings } from "./config.ts";
import { positionKey } from "./key.ts";
import { type CachedState, createCachedState, loadStates, POSITIONS, saveStates } from "./states.ts";

const FINAL_STORE_TIMEOUT_MS = 1000;

/** The source positions of one batch. */
export interface BatchPositions {
  /** The store key of each of its partitions. */
  readonly keys: readonly string[];
  /** Whether the positions recognize a redelivery of the message. */
  readonly hasPosition: (index: number) => boolean;
  /** @param partitions What is stored under `keys`. Each state is a text, or undefined. */
  check(partitions: readonly CachedState[]): Promise<CheckedPositions>;
}

export interface CheckedPositions {
  /** 1 for each message that was counted before. */
  readonly covered: Uint8Array | undefined;
  /** Adds the counted messages to the partitions' states, and returns those that have changed. */
  readonly advance: (isCounted: (index: number) => boolean) => readonly CachedState[];
}

interface Location {
  readonly store: StateStore;
  readonly prefix: string;
}

const UNCHECKED: CheckedPositions = { covered: undefined, advance: () => [] };
const WITHOUT_POSITIONS: BatchPositions = { keys: [], hasPosition: () => false, check: async () => UNCHECKED };

/** Keeps the positions of the counted messages next to the totals, as one more state for each partition of the source. */
export class Positions {
  private readonly context: OpenContext;
  private readonly location: Location | undefined;
  private readonly coverage: StepCoverage | undefined;
  /** Steps that share a table must not skip each other's messages, and other totals start from nothing. */
  private readonly step: string;
  private hasSkipped = false;

  /** @param location Omitted for totals in memory. */
  constructor(settings: AggregateSettings, context: OpenContext, location?: Location) {
    const totals = [settings, ...(settings.entries ?? [])].map(({ key, into }) => [key, into]);
    this.context = context;
    this.location = location;
    this.coverage = !location || location.store.hasAtomicWrites ? StepCoverage.open(context) : undefined;
    this.step = hash("sha256", JSON.stringify([context.path, totals])).slice(0, 12);
  }

  of(batch: MessageBatch): BatchPositions {
    return this.coverage ? this.withKeys(this.coverage.of(batch)) : WITHOUT_POSITIONS;
  }

  /** Stores the final acked prefixes if it can. Without them, a later reset of the source could go unnoticed. */
  async storeSettled(): Promise<void> {
    const { coverage, location, context } = this;
    if (!coverage || !location || context.closing()?.reason === "reconnect") return;

    await bestEffort(context.clock, FINAL_STORE_TIMEOUT_MS, async () => {
      const positions = this.withKeys(coverage.atClose());
      const partitions = positions.keys.map((key) => createCachedState(key, undefined));
      await loadStates(location.store, location.prefix, [], [], partitions);
      const { advance } = await positions.check(partitions);
      const changed = advance(() => false).map((cached) => ({ entry: POSITIONS, cached }));
      if (changed.length > 0) await saveStates(location.store, [], changed);
    });
  }

  private withKeys(batch: BatchCoverage): BatchPositions {
    return {
      keys: batch.ids.map((id) => positionKey(this.location?.prefix ?? "", this.step, id)),
      hasPosition: (index) => batch.hasPosition(index),
      check: async (partitions) => {
        const checked = await batch.check(partitions.map(({ state }) => state as string | undefined));
        if (checked.covered) this.logSkip();
        return {
          covered: checked.covered,
          advance(isCounted) {
            const texts = checked.texts(isCounted);
            for (const [i, cached] of partitions.entries()) cached.state = texts[i] ?? cached.state;
            return partitions.filter((_, i) => texts[i] !== undefined);
          },
        };
      },
    };
  }

  private logSkip(): void {
    if (this.hasSkipped) return;
    this.hasSkipped = true;
    this.context.log.info("aggregate has counted some redelivered messages before, and gives them the current totals");
  }
}

import type { MessageBatch } from "@mqb/core/plugin";
import type { CoveredRanges } from "./covered-ranges.ts";
import type { PartRange } from "./part-name.ts";
import { positionOf, type SourcePosition } from "./position.ts";

/** One part to write, with batch indices in source order. */
export interface PlannedPart extends PartRange {
  readonly indices: Uint32Array;
}

export interface PartPlan {
  readonly parts: readonly PlannedPart[];
  /** Messages without a usable position. */
  readonly withoutPosition: readonly number[];
  /** Messages that repeat a position within the batch, each with the index of the first message at that position. */
  readonly repeated: readonly (readonly [index: number, first: number])[];
  /** Messages whose position is already in a part. */
  readonly covered: readonly number[];
}

/** Splits a batch into runs of consecutive source positions, skipping those already written. */
export function planParts(batch: MessageBatch, covered: CoveredRanges): PartPlan {
  const withoutPosition: number[] = [];
  const repeated: [number, number][] = [];
  const stored: number[] = [];
  const sequences = new Map<string, { readonly index: number; readonly at: SourcePosition }[]>();
  for (let index = 0; index < batch.length; index++) {
    const at = positionOf(batch.metadata(index));
    if (!at) withoutPosition.push(index);
    else if (covered.has(at)) stored.push(index);
    else {
      const key = `${at.partition}/${at.topic}`;
      const list = sequences.get(key);
      if (list) list.push({ index, at });
      else sequences.set(key, [{ index, at }]);
    }
  }
  const parts: PlannedPart[] = [];
  for (const list of sequences.values()) {
    list.sort((a, b) => (a.at.value < b.at.value ? -1 : a.at.value > b.at.value ? 1 : a.index - b.index));
    let run: typeof list = [];
    for (const item of list) {
      const last = run.at(-1);
      if (last && item.at.value === last.at.value) {
        repeated.push([item.index, last.index]);
        continue;
      }
      if (last && item.at.value !== last.at.value + 1n) {
        parts.push(partOf(run));
        run = [];
      }
      run.push(item);
    }
    parts.push(partOf(run));
  }
  return { parts, withoutPosition, repeated, covered: stored };
}

function partOf(run: readonly { readonly index: number; readonly at: SourcePosition }[]): PlannedPart {
  const { topic, partition, value } = run[0]!.at;
  return {
    topic,
    partition,
    start: value,
    end: run.at(-1)!.at.value,
    indices: Uint32Array.from(run, (item) => item.index),
  };
}

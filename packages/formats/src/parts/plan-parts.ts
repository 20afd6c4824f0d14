import type { MessageBatch } from "@mqb/core/plugin";
import { type PartRange, positionOf, type SourcePosition } from "./position.ts";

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
    list.sort((a, b) => Number(a.at.value - b.at.value) || a.index - b.index);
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

/** The source positions already written, per topic and partition. Adjacent ranges are merged. */
export class CoveredRanges {
  private readonly sequences = new Map<string, { start: bigint; end: bigint }[]>();

  add(range: PartRange): void {
    const key = keyOf(range);
    const list = this.sequences.get(key) ?? [];
    this.sequences.set(key, list);
    let { start, end } = range;
    const at = lowerBound(list, start - 1n);
    let drop = 0;
    while (at + drop < list.length && list[at + drop]!.start <= end + 1n) {
      const other = list[at + drop]!;
      if (other.start < start) start = other.start;
      if (other.end > end) end = other.end;
      drop++;
    }
    list.splice(at, drop, { start, end });
  }

  has(position: { readonly topic: string; readonly partition: number; readonly value: bigint }): boolean {
    const list = this.sequences.get(keyOf(position));
    if (!list) return false;
    const range = list[lowerBound(list, position.value)];
    return range !== undefined && range.start <= position.value;
  }
}

/** The index of the first range that ends at or after `value`. */
function lowerBound(list: readonly { end: bigint }[], value: bigint): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle]!.end < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

function keyOf(of: { readonly topic: string; readonly partition: number }): string {
  return `${of.partition}/${of.topic}`;
}

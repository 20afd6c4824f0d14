import { describeError } from "@mqb/sdk";
import { type Counter, type CounterColumn, isAmong } from "@mqb/sql/unstable";
import type { OpenDatabase } from "../verify/databases.ts";
import { nameInTarget, type TablePair } from "../verify/table-pairs.ts";
import { farthestValue } from "./counters.ts";

export interface CounterPlan {
  /** The target's counters that are behind, with the value that each must generate next. */
  readonly advances: readonly { readonly counter: Counter; readonly next: bigint }[];
  readonly problems: readonly string[];
}

export function counterName({ name, isSequence, columns }: Counter): string {
  return isSequence ? name.written : `${name.written}.${columns[0]!.column}`;
}

/** Lists the source's counters that fill a mirrored table or no table at all, and the target's counters. */
async function listBoth(source: OpenDatabase, target: OpenDatabase, pairs: readonly TablePair[]) {
  const [sourceTables, targetTables] = [pairs.map((pair) => pair.source), pairs.map((pair) => pair.target)];
  const pairOf = ({ table }: CounterColumn) => pairs.find((pair) => isAmong(table, [pair.source], source.dialect));
  const fillsSameColumn = (from: CounterColumn, to: CounterColumn): boolean => {
    const pair = from.column.toLowerCase() === to.column.toLowerCase() ? pairOf(from) : undefined;
    return pair !== undefined && isAmong(to.table, [pair.target], target.dialect);
  };
  const corresponds = (from: Counter, to: Counter): boolean =>
    (from.isSequence && to.isSequence && isAmong(to.name, [nameInTarget(from.name.written, target)], target.dialect)) ||
    from.columns.some((a) => to.columns.some((b) => a.isVerbatim === b.isVerbatim && fillsSameColumn(a, b)));

  const originals = (await source.catalog.listCounters(source.database, sourceTables)).filter(
    ({ columns }) => columns.length === 0 || columns.some(pairOf),
  );
  return { originals, counters: await target.catalog.listCounters(target.database, targetTables), corresponds };
}

/** Returns the source's counters that the target lacks. */
export async function unmatchedCounters(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<Counter[]> {
  const { originals, counters, corresponds } = await listBoth(source, target, pairs);
  return originals.filter((original) => !counters.some((counter) => corresponds(original, counter)));
}

/**
 * Decides how far to advance the target's counters: beyond the stored keys, and to the source's own counter, so that the
 * keys of deleted rows are not reused. Changes nothing.
 */
export async function planCounters(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<CounterPlan> {
  const { originals, counters, corresponds } = await listBoth(source, target, pairs);
  const targetTables = pairs.map((pair) => pair.target);

  const advances: { counter: Counter; next: bigint }[] = [];
  const problems: string[] = [];
  for (const counter of counters) {
    const matching = originals.filter((original) => corresponds(original, counter));
    if (matching.length === 0 && !counter.columns.some(({ table }) => isAmong(table, targetTables, target.dialect)))
      continue;
    const problem = await requiredNext(target, counter, matching)
      .then((next) => {
        if (next === undefined) return undefined;
        advances.push({ counter, next });
        const last = next - counter.increment;
        const isExhausted = counter.increment > 0n ? last > counter.max : last < counter.min;
        return isExhausted ? `${next} is outside its range; widen it` : counter.advanceProblem();
      })
      .catch(describeError);
    if (problem !== undefined) problems.push(`cannot advance ${counterName(counter)}: ${problem}`);
  }
  return { advances, problems };
}

/** Returns `undefined` if the counter is far enough. */
async function requiredNext(
  target: OpenDatabase,
  counter: Counter,
  originals: readonly Counter[],
): Promise<bigint | undefined> {
  const { increment } = counter;
  const current = await counter.next();
  let next = current;
  for (const original of originals) {
    const value = await original.next();
    // The stored keys do not show where a cycle stands.
    if (counter.cycles && original.cycles) return value === current ? undefined : value;
    if (original.increment * increment > 0n && (value - next) * increment > 0n) next = value;
  }
  for (const use of counter.columns.filter(({ isVerbatim }) => isVerbatim)) {
    const value = await farthestValue(target, counter, use);
    // Whole steps keep a series, such as the odd numbers.
    if (value !== undefined && (value - next) * increment >= 0n) next += ((value - next) / increment + 1n) * increment;
  }
  return next === current ? undefined : next;
}

import type { AccountingSnapshot, RouteResult } from "@mqb/sdk/unstable";

/** The counters of one or more runs. */
export type Totals = Pick<RouteResult, "accounting" | "drops">;

export function addTotals(first: Totals, second: Totals): Totals {
  const accounting = { ...first.accounting };
  for (const name of Object.keys(second.accounting) as (keyof AccountingSnapshot)[])
    accounting[name] = (accounting[name] ?? 0) + second.accounting[name]!;
  const keyOf = ({ code, saved }: Totals["drops"][number]): string => `${code} ${saved}`;
  const drops = new Map(first.drops.map((drop) => [keyOf(drop), drop]));
  for (const drop of second.drops) {
    const earlier = drops.get(keyOf(drop));
    // The sum is tolerated only if both parts are.
    const kept = earlier && !earlier.tolerated ? earlier : drop;
    drops.set(keyOf(drop), { ...kept, count: drop.count + (earlier?.count ?? 0) });
  }
  return { accounting, drops: [...drops.values()] };
}

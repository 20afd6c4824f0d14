import { expect } from "vitest";
import { simulate } from "./simulation.ts";

/** Two files run half of the 3,000 seeds each, so that they use two cores. */
export const SEEDS = 1500;
/** The share of the seeds that must reach each state. Without them, the invariants would hold trivially. */
const SHARES = {
  "stored message": 0.6,
  follower: 0.4,
  "success after a failure": 0.6,
  "exhausted letter": 0.3,
  "invalid letter": 0.15,
  "kept message": 0.04,
  "empty source while messages wait": 0.2,
  "overtaking write": 0.04,
  fault: 0.4,
  rebalance: 0.3,
  "requeued message": 0.08,
  "repeated row": 0.06,
  "repeated sequence": 0.12,
  "expired claim": 0.04,
  "completed drain": 0.15,
};

export async function sweep(firstSeed: number): Promise<void> {
  const reached: string[] = [];
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) reached.push(...(await simulate(seed)));

  const seeds = Map.groupBy(reached, (state) => state);
  for (const [state, share] of Object.entries(SHARES))
    expect.soft(seeds.get(state)?.length ?? 0, state).toBeGreaterThan(share * SEEDS);
}

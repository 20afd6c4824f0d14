import { expect, it } from "vitest";
import { simulate } from "./simulation/simulation.ts";

const SEEDS = 3000;
const GROUP = 500;
/** The share of the seeds that must reach each state. Without them, the invariants would hold trivially. */
const SHARES = {
  "late letter": 0.1,
  "invalid letter": 0.3,
  "far future letter": 0.3,
  correction: 0.15,
  "repeated row": 0.1,
  "skipped redelivery": 0.2,
  "requeued message": 0.03,
  "expired claim": 0.05,
  "stale write": 0.005,
  "completed drain": 0.15,
};

const reached: string[] = [];

// Each group has its own timeout, because all seeds together take a quarter of an hour on a busy machine.
const firstSeeds = Array.from({ length: SEEDS / GROUP }, (_, group) => 1 + group * GROUP);
it.each(firstSeeds)(
  `a simulated window ends at the true totals in ${GROUP} seeds from %i`,
  { timeout: 900_000 },
  async (first) => {
    for (let seed = first; seed < first + GROUP; seed++) reached.push(...(await simulate(seed)));
  },
);

it(`the ${SEEDS} seeds reach each state`, () => {
  const seeds = Map.groupBy(reached, (state) => state);
  for (const [state, share] of Object.entries(SHARES))
    expect.soft(seeds.get(state)?.length ?? 0, state).toBeGreaterThan(share * SEEDS);
});

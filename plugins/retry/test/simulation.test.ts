import { it } from "vitest";
import { ONLY_SEED } from "../../../scripts/testing/simulation/index.ts";
import { simulate } from "./simulation/simulation.ts";

const SEEDS = ONLY_SEED ? [ONLY_SEED] : Array.from({ length: 100 }, (_, index) => index + 1);

it.each(SEEDS)("a simulated retry loses nothing and ends each key at its newest version, seed %i", async (seed) => {
  await simulate(seed);
});

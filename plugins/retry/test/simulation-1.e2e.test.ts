import { it } from "vitest";
import { SEEDS, sweep } from "./simulation/sweep.ts";

it(`a simulated retry keeps its promises in the first ${SEEDS} seeds`, { timeout: 900_000 }, () => sweep(1));

import { it } from "vitest";
import { SEEDS, sweep } from "./simulation/sweep.ts";

it(`a simulated retry keeps its promises in the second ${SEEDS} seeds`, { timeout: 900_000 }, () => sweep(SEEDS + 1));

import { simulateSeeds } from "../simulation/simulation.ts";

simulateSeeds(1, 200);

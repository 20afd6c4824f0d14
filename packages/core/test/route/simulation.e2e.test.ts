import { simulateSeeds } from "../simulation/simulation.ts";

// The unit tier runs the first 200.
simulateSeeds(201, 3000);

import type { Scenario } from "../scenario.ts";
import { DEAD_LETTERS } from "./dead-letters.ts";
import { FILES } from "./files.ts";
import { POSITIONS } from "./positions.ts";
import { QUEUES } from "./queues.ts";
import { STEPS } from "./steps.ts";
import { TARGETS } from "./targets.ts";

export const SCENARIOS: Record<string, Scenario> = {
  ...TARGETS,
  ...POSITIONS,
  ...FILES,
  ...QUEUES,
  ...DEAD_LETTERS,
  ...STEPS,
};

import { integer, pick, type Random, randomFrom } from "@mqb/testkit";

/** All events. The applicable ones depend on the pair and the machine. */
export const EVENT_KINDS = [
  "kill",
  "terminate",
  "disconnect source",
  "disconnect sink",
  "stall source",
  "stall sink",
  "refuse source",
  "refuse sink",
  "restart server",
  "kill server",
  "clock jump",
  "state disk full",
] as const;

export type EventKind = (typeof EVENT_KINDS)[number];

export interface PlannedEvent {
  readonly kind: EventKind;
  /** Delay after rows start to flow. */
  readonly delayMs: number;
  /** Duration of a stall or outage. */
  readonly durationMs: number;
  /** A random number from 0 to 1 for other choices. */
  readonly chance: number;
}

export interface PlannedRound {
  readonly rows: number;
  readonly event: PlannedEvent;
}

/** Server restarts are slow, so they are less frequent. */
const WEIGHTS: Partial<Record<EventKind, number>> = { kill: 6, terminate: 3, "restart server": 1, "kill server": 2 };
const WEIGHT = 2;

/** Plans all rounds. The plan depends only on the arguments. */
export function plan(seed: number, rounds: number, kinds: readonly EventKind[]): readonly PlannedRound[] {
  const random = randomFrom(seed);
  const drawn = kinds.flatMap((kind) => Array.from({ length: WEIGHTS[kind] ?? WEIGHT }, () => kind));
  return Array.from({ length: rounds }, () => ({
    rows: integer(random, 500, 2500),
    event: event(random, drawn),
  }));
}

function event(random: Random, kinds: readonly EventKind[]): PlannedEvent {
  return {
    kind: pick(random, kinds),
    delayMs: integer(random, 0, 100),
    durationMs: integer(random, 50, 600),
    chance: random(),
  };
}

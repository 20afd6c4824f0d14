import { idFromText, Message } from "@mqb/sdk";
import { integer, pick, type Random } from "@mqb/testkit";
import { type Entry, type Service, START } from "../../../../scripts/testing/simulation/index.ts";

export const EVERY_MS = 10_000;
export const DAY_MS = 86_400_000;
/** Messages arrive and faults begin only before this time. */
export const ACTIVE_MS = 60_000;
/** It exceeds the 30 seconds of a claim. */
const MAX_FAULT_MS = 45_000;

export type Fault =
  | "crash"
  | "stop"
  | "slow stop"
  | "pause"
  | "rebalance"
  | "stall"
  | "hang"
  | "isolation"
  | "error"
  | "outage"
  | "partition";

/** A message. Times are relative to `START`. */
export interface Reading extends Entry {
  readonly kind: "valid" | "invalid" | "far future";
  readonly time: number;
  readonly key: string;
  /** It is random, so a lost and a repeated message do not cancel out in a sum. */
  readonly value: number;
}

export interface Scenario {
  readonly source: "log" | "counted queue" | "blind queue";
  readonly replicas: number;
  readonly partitions: number;
  readonly target: "upsert" | "append";
  readonly graceMs: number;
  /** A day or 0 is the default for the target, and any other value is configured. */
  readonly keepMs: number;
  readonly batchSize: number;
  readonly maxLatencyMs: number;
  /** How long the log takes to commit an acknowledged offset. */
  readonly commitLagMs: number;
  /** From this time on, the replicas run as repeated drains. */
  readonly drainsFrom: number;
  readonly faults: readonly Fault[];
  /** The services that have errors and outages. */
  readonly failing: readonly Service[];
  /** The probability of a fault before a step. */
  readonly faultRate: number;
  /** Its steps have more faults. */
  readonly focus: Service;
  readonly maxFaultMs: number;
  /** One replica at a time is delayed at a write, and half of the messages correct one old row. */
  readonly hasZombie: boolean;
}

/** Makes it likely that a replica writes a row after another one has taken over its claim and sent a correction. */
const ZOMBIE: Partial<Scenario> = {
  target: "upsert",
  graceMs: 2000,
  keepMs: DAY_MS,
  drainsFrom: Infinity,
  faults: ["pause", "pause", "isolation"],
  maxFaultMs: MAX_FAULT_MS,
  hasZombie: true,
};

/** Makes it likely that punctual messages wait in a queue while their rows could freeze. */
const SLOW_QUEUE: Partial<Scenario> = {
  replicas: 1,
  target: "append",
  keepMs: 0,
  maxLatencyMs: 5,
  drainsFrom: Infinity,
  faults: ["hang", "stop", "slow stop", "outage"],
  faultRate: 0.04,
  focus: "letters",
  maxFaultMs: MAX_FAULT_MS,
};

export function chooseScenario(random: Random): Scenario {
  const source = pick(random, ["log", "log", "log", "log", "counted queue", "blind queue"] as const);
  const isLog = source === "log";
  const target = pick(random, ["upsert", "upsert", "append"] as const);
  const keepMs = target === "append" ? 0 : pick(random, [DAY_MS, DAY_MS, 15_000]);
  const drainsFrom = pick(random, [Infinity, Infinity, Infinity, Infinity, integer(random, 0, ACTIVE_MS), 0]);
  // A queue's count does not show whether another replica holds an old message, so a drain or a hang would make that one late.
  const replicas = isLog ? 2 : drainsFrom < Infinity ? 1 : integer(random, 1, 2);
  const faults: Fault[] = ["stop", "error", "outage", "partition"];
  // Without positions, a crash or a lost acknowledgment counts messages again.
  if (isLog) faults.push("crash", "pause", "isolation", "rebalance", "stall");
  if (isLog || replicas === 1) faults.push("hang");

  const scenario: Scenario = {
    source,
    replicas,
    partitions: isLog ? integer(random, 2, 4) : 1,
    target,
    graceMs: pick(random, [2000, 5000, 12_000]),
    keepMs,
    batchSize: pick(random, [1, 3, 100]),
    maxLatencyMs: pick(random, [5, 50, 200]),
    commitLagMs: pick(random, [0, 1000, 5000]),
    drainsFrom,
    faults: faults.filter(() => random() < 0.6),
    failing: isLog ? ["source", "probe", "store", "target", "letters"] : ["probe", "target", "letters"],
    faultRate: pick(random, [0.005, 0.015, 0.04]),
    focus: pick(random, ["source", "store", "target", "target", "letters"] as const),
    // A write that is delayed for longer than `keep` finds no row that could repair it.
    maxFaultMs: keepMs > 0 && keepMs < DAY_MS ? 8000 : MAX_FAULT_MS,
    hasZombie: false,
  };
  if (isLog) return random() < 0.15 ? { ...scenario, ...ZOMBIE } : scenario;
  return random() < 0.5 ? { ...scenario, ...SLOW_QUEUE } : scenario;
}

/** Returns bursts of messages with idle periods between them, in order of arrival. Those before time 0 are a backlog. */
export function chooseReadings(random: Random, { partitions, graceMs, hasZombie }: Scenario): Reading[] {
  const readings: Reading[] = [];
  let arrival = pick(random, [0, 0, -40_000]);

  while (arrival < ACTIVE_MS) {
    // A sender that uploads old readings can keep a row open for longer than `grace`.
    let upload = random() < 0.2 ? { time: arrival - EVERY_MS, key: "a" } : undefined;
    if (hasZombie && random() < 0.5) upload = { time: -EVERY_MS, key: "a" };

    for (let left = integer(random, 1, 10); left > 0 && arrival < ACTIVE_MS; left--) {
      const kind = random() < 0.9 ? "valid" : pick(random, ["invalid", "far future"] as const);
      const age = pick(random, [0, 0, 0, random() * graceMs, random() * 30_000, random() * 60_000, random() * -15_000]);
      readings.push({
        id: readings.length,
        kind,
        // The first partitions get most of the messages, and the last often none.
        partition: Math.floor(random() ** 3 * (partitions - 0.8)),
        arrival,
        time: kind === "far future" ? 30 * DAY_MS : (upload?.time ?? arrival - Math.floor(age)),
        key: upload?.key ?? pick(random, ["a", "a", "b", "c"]),
        value: integer(random, 1, 1e6),
      });
      arrival += integer(random, 0, upload ? graceMs : pick(random, [0, 3000]));
    }
    arrival += pick(random, [0, 2000, 6000, 25_000]);
  }
  return readings;
}

export function messageOf({ id, kind, time, key, value }: Reading): Message {
  // An invalid message has either no row, or a row and no usable value.
  const defect = kind === "invalid" && (id % 2 ? { key: undefined } : { value: "none" });
  const payload = JSON.stringify({ id, at: START + time, key, value, ...defect });
  return new Message(payload, undefined, idFromText(String(id + 1)));
}

export function windowOf({ time }: Reading): number {
  return Math.floor(time / EVERY_MS) * EVERY_MS;
}

/** Names a row by its key and the second at which its window starts. */
export function rowName(key: string, window: number): string {
  return `${key}@${window / 1000}`;
}

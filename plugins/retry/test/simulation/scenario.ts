import { idFromText, Message } from "@mqb/sdk";
import { integer, pick, type Random } from "@mqb/testkit";
import type { Entry, Service } from "../../../../scripts/testing/simulation/index.ts";

/** The replicas have joined their group by this time. */
const FIRST_ARRIVAL_MS = 2000;
/** Messages arrive only before this time. */
export const ARRIVALS_MS = 25_000;
/** Faults begin only before this time. */
export const ACTIVE_MS = 40_000;
/** A message waits in memory for delays up to this one. */
export const MEMORY_MS = 10_000;
export const SOURCE_KEY = "source_key";

export type Fault =
  | "crash"
  | "stop"
  | "rebalance"
  | "lost rebalance"
  | "hang"
  | "error"
  | "outage"
  | "partition"
  | "isolation";
export type Stage = Extract<Service, "lookup" | "handler" | "target">;

/** A message, which is a version of its key. */
export interface Version extends Entry {
  /** `undefined` if the route sees none. */
  readonly key: string | undefined;
  /** The number of the handler's results. */
  readonly parts: number;
  /** How often it fails before it succeeds. An invalid one always fails. */
  readonly failures: number;
  readonly isInvalid: boolean;
  /** Where it fails, and which of its results fails at the target. */
  readonly stage: Stage;
  readonly failingPart: number;
}

export interface Scenario {
  readonly source: "log" | "queue";
  readonly replicas: number;
  readonly partitions: number;
  readonly commitLagMs: number;
  readonly key: "retry" | "handler" | "source" | "none";
  readonly hasLookup: boolean;
  /** A batch handler either returns an error for each message that fails, or throws one for all. */
  readonly handler: "none" | "single" | "batch" | "throwing batch";
  readonly concurrency: number;
  readonly splits: boolean;
  /**
   * - `atomic` writes a whole batch or nothing.
   * - `bulk` writes those messages of a batch that do not fail.
   * - `each` writes each message separately, and tells the route so.
   */
  readonly sink: "atomic" | "bulk" | "each";
  /** The sink declares that it replaces records by key, which requires `retry.key`. */
  readonly upserts: boolean;
  readonly delaysMs: readonly number[];
  /** `undefined` for the default, which is one more than there are delays. */
  readonly maxAttempts: number | undefined;
  readonly hasDeadLetter: boolean;
  /** The messages have few keys, and many of them fail. */
  readonly isContended: boolean;
  readonly batchSize: number;
  readonly maxLatencyMs: number;
  /** From this time on, the replicas run as repeated drains. */
  readonly drainsFrom: number;
  readonly faults: readonly Fault[];
  /** The probability of a fault before a step. */
  readonly faultRate: number;
  /** Its steps have more faults. */
  readonly focus: Service;
  readonly maxFaultMs: number;
}

const DELAYS_MS = [[11_000], [12_000], [1000, 11_000], [200, 2000, 12_000], [11_000, 14_000], [12_000, 500]];
const FAULTS: readonly Fault[] = ["crash", "stop", "hang", "error", "outage", "partition"];

/** Makes it likely that a replica still has stored messages after another one has taken over its claim. */
const ZOMBIE: Partial<Scenario> = {
  replicas: 2,
  concurrency: 1,
  drainsFrom: Infinity,
  faults: ["isolation"],
  faultRate: 0.025,
  focus: "handler",
  maxFaultMs: 40_000,
};

/** Makes it likely that a replica loses its partitions while it stores a message. */
const HANDOVER: Partial<Scenario> = {
  replicas: 2,
  drainsFrom: Infinity,
  faults: ["lost rebalance", "lost rebalance", "rebalance"],
  isContended: true,
  faultRate: 0.002,
  focus: "store",
  maxFaultMs: 3000,
};

/** Makes it likely that a message goes back to its queue while a later one of its key is finished or postponed. */
const RETURNS: Partial<Scenario> = {
  replicas: 1,
  handler: "single",
  delaysMs: [11_000],
  maxAttempts: undefined,
  isContended: true,
  batchSize: 100,
  faults: ["stop", "outage"],
  faultRate: 0.025,
  focus: "target",
  maxFaultMs: 3000,
};

export function chooseScenario(random: Random): Scenario {
  const source = pick(random, ["log", "log", "queue"] as const);
  const handler = pick(random, ["none", "none", "none", "single", "single", "batch", "throwing batch"] as const);
  const key = pick(random, ["retry", "retry", "source", handler === "none" ? "source" : "handler", "none"] as const);
  const delaysMs = pick(random, DELAYS_MS);
  const drainsFrom = pick(random, [Infinity, Infinity, Infinity, Infinity, integer(random, 0, ACTIVE_MS), 0]);
  // Without dead letters, a last delay in memory would keep a message that always fails at its source.
  const hasDeadLetter = random() < 0.7 || delaysMs.at(-1)! <= MEMORY_MS;
  // Such a drain fails at a message whose attempts end before it is stored.
  const fewestAttempts = !hasDeadLetter && drainsFrom < Infinity ? delaysMs.length + 1 : 1;
  const faults = source === "log" ? [...FAULTS, "rebalance" as const, "lost rebalance" as const] : FAULTS;
  const isCalm = random() < 0.3;

  const scenario: Scenario = {
    source,
    // Drains that join and leave a group rebalance it.
    replicas: isCalm && drainsFrom < Infinity ? 1 : pick(random, source === "log" ? [1, 2, 2] : [1, 1, 2]),
    partitions: source === "log" ? integer(random, 1, 3) : 1,
    commitLagMs: pick(random, [0, 1000, 3000]),
    key,
    hasLookup: random() < 0.25,
    handler,
    concurrency: pick(random, [1, 4]),
    splits: handler !== "none" && random() < 0.4,
    sink: pick(random, ["atomic", "bulk", "each"] as const),
    upserts: key === "retry" && random() < 0.5,
    delaysMs,
    maxAttempts: random() < 0.3 ? integer(random, fewestAttempts, delaysMs.length + 2) : undefined,
    hasDeadLetter,
    isContended: random() < 0.2,
    batchSize: pick(random, [1, 3, 100]),
    maxLatencyMs: pick(random, [2, 20, 60]),
    drainsFrom,
    faults: isCalm ? [] : [pick(random, faults), ...faults.filter(() => random() < 0.4)],
    faultRate: pick(random, [0.004, 0.01, 0.025]),
    focus: pick(random, ["source", "store", "store", "target", "target", "letters"] as const),
    // The longest exceeds the 30 seconds of a claim.
    maxFaultMs: pick(random, [3000, 12_000, 12_000, 40_000]),
  };
  if (isCalm || key === "none") return scenario;
  return { ...scenario, ...pick(random, source === "log" ? [{}, {}, {}, ZOMBIE, HANDOVER, HANDOVER] : [{}, RETURNS]) };
}

/** Returns bursts of messages with idle periods between them, in order of arrival. */
export function chooseVersions(random: Random, scenario: Scenario): Version[] {
  const { key: keySource, partitions, handler, hasLookup, splits, delaysMs } = scenario;
  const stages: Stage[] = ["target"];
  if (handler !== "none") stages.push("handler");
  if (hasLookup) stages.push("lookup");

  const versions: Version[] = [];
  const keys = scenario.isContended ? 2 : integer(random, 2, 5);
  let failing = scenario.isContended ? 8 : integer(random, 1, 5);
  for (let arrival = FIRST_ARRIVAL_MS; arrival < ARRIVALS_MS; arrival += pick(random, [500, 4000, 11_000, 12_000])) {
    for (let left = integer(random, 1, 8); left > 0; left--) {
      const keyIndex = integer(random, 0, keys - 1);
      const hasKey = keySource !== "none" && (keySource !== "source" || random() < 0.9);
      const parts = splits ? integer(random, 1, 3) : 1;
      const fails = random() < (scenario.isContended ? 0.5 : 0.3) && failing-- > 0;
      const isInvalid = fails && random() < 0.15;
      const failures = pick(random, [1, 1, delaysMs.length, delaysMs.length, delaysMs.length + 1, Infinity]);
      versions.push({
        id: versions.length,
        partition: keyIndex % partitions,
        arrival,
        key: hasKey ? "abcde"[keyIndex] : undefined,
        parts,
        failures: isInvalid ? Infinity : fails ? failures : 0,
        isInvalid,
        stage: pick(random, stages),
        failingPart: integer(random, 0, parts - 1),
      });
      arrival += pick(random, [0, 0, integer(random, 0, 100), integer(random, 0, 600)]);
    }
  }
  return versions;
}

/** The payload of a message, or with `part` of a handler's result. */
export interface Payload {
  readonly id: number;
  readonly part?: number;
}

export function messageOf({ id, key }: Version): Message {
  const metadata = new Map(key === undefined ? [] : [[SOURCE_KEY, key]]);
  return new Message(JSON.stringify({ id, key }), metadata, idFromText(String(id + 1)));
}

export function payloadOf(message: Message): Payload {
  return JSON.parse(message.text()) as Payload;
}

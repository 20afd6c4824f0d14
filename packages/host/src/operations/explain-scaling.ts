import { type RoutePlan, storeScheme } from "@mqb/core";
import { endpointsOf } from "../configuration/plan.ts";

export interface Scaling {
  readonly kind: "shared" | "standby" | "independent";
  readonly text: string;
}

/** The stores that a process on another machine cannot reach. A path without a scheme is a file. */
const LOCAL_SCHEMES = ["memory", "file", "sled", "sqlite"];

const TEXTS = {
  shared: "Active/active: processes that run this route divide the messages among them.",
  standby: "Active/standby: one process reads, and another takes over when it stops.",
  independent: "Run one process: this source does not coordinate several readers.",
};

/** Says what happens if several processes run a route, each with its own disk. */
export function explainScaling(plan: RoutePlan): Scaling {
  const { kind, text } = scalingOfReaders(plan);
  if (kind === "independent") return { kind, text };

  return { kind, text: [text, ...localStateWarnings(plan, kind)].join(" ") };
}

function scalingOfReaders({ input, schedule }: RoutePlan): Scaling {
  const { scaling = "independent", checkpointStore } = input.hints;

  if (checkpointStore != null && isLocal(checkpointStore)) {
    const remedy = "For a standby, set checkpoint_store to a shared database.";
    return runOneProcess(`the checkpoint is in ${locationOf(checkpointStore)}. ${remedy}`);
  }
  if (!schedule) return { kind: scaling, text: TEXTS[scaling] };

  if (schedule.store === undefined || isLocal(schedule.store))
    return runOneProcess("every process runs at each time. For a standby, set schedule.store to a shared database.");

  const text = "Active/standby: one process runs at each time. If it stops during the run, another repeats the run.";
  return { kind: "standby", text };
}

function runOneProcess(reason: string): Scaling {
  return { kind: "independent", text: `Run one process: ${reason}` };
}

/** Returns a warning for each step whose state the other processes cannot see. */
function localStateWarnings(plan: RoutePlan, kind: Scaling["kind"]): string[] {
  const steps = endpointsOf(plan).flatMap(({ middlewares }) => middlewares);

  return steps.flatMap(({ name, definition, config }) => {
    const state = definition.commands?.state?.(config);
    if (!state) return [];

    // With a standby, one process sees all messages. It lacks only what its predecessor has stored.
    const isAffected = state.store === undefined ? kind === "shared" : isLocal(state.store);
    if (!isAffected) return [];

    const location = locationOf(state.store ?? "memory:");
    const remedy = state.store === undefined ? "" : " Set its store to a shared database.";
    return `The step ${name} keeps its state in ${location}, so ${state.consequence}.${remedy}`;
  });
}

function isLocal(store: string): boolean {
  return LOCAL_SCHEMES.includes(storeScheme(store) ?? "file");
}

/** The path of a local store, or `memory`. */
function locationOf(store: string): string {
  const scheme = storeScheme(store);
  if (scheme === undefined) return store;

  return scheme === "memory" ? scheme : store.slice(scheme.length + 1).replace(/^\/\/|\?.*/gs, "");
}

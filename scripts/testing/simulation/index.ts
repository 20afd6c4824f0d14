// The surroundings of a real route on a virtual clock: brokers, a SQL store and replicas, with a fault between any two steps.

export { type Member, SimulatedLog } from "./log.ts";
export { SimulatedQueue } from "./queue.ts";
export { Replicas } from "./replicas.ts";
export { ONLY_SEED, runSeed } from "./seed.ts";
export type { Entry, SimulatedSource } from "./source.ts";
export { SimulatedStore } from "./store.ts";
export { type Process, type Service, START, type World } from "./world.ts";

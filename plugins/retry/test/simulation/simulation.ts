// Runs the replicas of a real route with stored waits on a fake clock, with faults between any two steps.
// To repeat one seed with its whole trace: MQB_TEST_SEED=17 pnpm vitest run plugins/retry/test/simulation.test.ts

import type { Route } from "@mqb/core";
import lookup from "@mqb/lookup";
import { codeOf, type Plugin } from "@mqb/sdk";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { fakePlugin, pick } from "@mqb/testkit";
import { vi } from "vitest";
import {
  type Process,
  Replicas,
  runSeed,
  type Service,
  SimulatedQueue,
  type World,
} from "../../../../scripts/testing/simulation/index.ts";
import retry from "../../src/index.ts";
import { Marker } from "../../src/marker.ts";
import { ExclusiveLog } from "./group.ts";
import { Invariants } from "./invariants.ts";
import {
  ACTIVE_MS,
  chooseScenario,
  chooseVersions,
  messageOf,
  type Scenario,
  SOURCE_KEY,
  type Version,
} from "./scenario.ts";
import { Stages } from "./stages.ts";
import { TABLE, Table } from "./table.ts";

/** After the last fault, this covers a reconnect, the expiry of a claim, and the delays of a key's messages. */
const RECOVERY_MS = 900_000;
/** A run with more steps is in a loop, which may take no time. */
const MAX_STEPS = 100_000;
const CHECK_MS = 2000;

/** See `runSeed`. */
export async function simulate(seed: number): Promise<ReadonlySet<string>> {
  // The marker is a real file, whose writes would end at different steps in each run.
  using _marker = vi.spyOn(Marker, "open").mockResolvedValue({ update: async () => {} } as unknown as Marker);
  return await runSeed(seed, chooseScenario, (world, scenario) => new Simulation(world, scenario).run());
}

class Simulation {
  private readonly world: World;
  private readonly scenario: Scenario;
  private readonly versions: readonly Version[];
  private readonly table: Table;
  private readonly source: ExclusiveLog | SimulatedQueue;
  private readonly invariants: Invariants;
  private readonly replicas: Replicas;
  private readonly startedAt = new Map<Process, number>();
  private steps = 0;
  /** When the last fault ends. */
  private healedAt = 0;

  constructor(world: World, scenario: Scenario) {
    this.world = world;
    this.scenario = scenario;
    this.versions = chooseVersions(world.random, scenario);
    this.table = new Table(world, (rows) => this.invariants.stored(rows));
    this.invariants = new Invariants(world, scenario, this.versions);

    const Source = scenario.source === "log" ? ExclusiveLog : SimulatedQueue;
    this.source = new Source(world, {
      ...scenario,
      messageOf: (id) => messageOf(this.versions[id]!),
      onAck: (id) => this.invariants.checkSafe(id, this.table.rows, "is acknowledged, but neither finished nor stored"),
    });
    for (const version of this.versions) world.timer(version.arrival, () => this.source.append(version));

    // The change to drains is a stop.
    if (scenario.drainsFrom > 0 && scenario.drainsFrom < Infinity)
      world.timer(scenario.drainsFrom, () => this.invariants.faulted());
    this.replicas = new Replicas(world, {
      ...scenario,
      pluginsFor: (process) => this.pluginsFor(process),
      routeFor: (process) => this.routeFor(process),
      onEnd: (process, route) => this.onEnd(process, route),
    });
    world.onStep = (process, service, isRoutine) => this.onStep(process, service, isRoutine);
  }

  async run(): Promise<void> {
    const { world, scenario, versions, table, invariants, replicas } = this;
    for (let replica = 0; replica < scenario.replicas; replica++) replicas.startLater(0);
    // Drains that join and leave a group rebalance it.
    if (scenario.drainsFrom === 0 && scenario.replicas > 1) invariants.faulted();
    this.checkLater();

    await world.advance(versions.at(-1)!.arrival + 1);
    let isOverdue = false;
    const cancel = world.timer(RECOVERY_MS, () => (isOverdue = true));
    await world.runUntil("the route has recovered", RECOVERY_MS + 1, () => isOverdue || this.isAtRest);
    cancel();

    // Each crash can store a failing message again, and each copy then has all its delays.
    const { delaysMs, maxAttempts = delaysMs.length + 1 } = scenario;
    const remainingMs = table.rows.length * maxAttempts * Math.max(...delaysMs);
    await world.runUntil("all messages are finished", remainingMs, () => this.isAtRest);
    invariants.checkEnd(table.rows);

    world.onStep = () => {};
    replicas.restarts = false;
    replicas.stopAll();
    await world.runUntil("the replicas have stopped", RECOVERY_MS, () => replicas.routes.size === 0);
  }

  /** Whether nothing is left but the rows that stay for good, and each replica's status says so. */
  private get isAtRest(): boolean {
    const { world, source, invariants, replicas } = this;
    const { rows } = this.table;
    if (world.time < this.healedAt || source.backlog().messages > 0) return false;
    if (!rows.every((row) => invariants.isKept(row, rows))) return false;

    return replicas.routes.values().every((route) => {
      const { accounting, waiting } = route.status();
      return accounting.inFlight === 0 && waiting?.messages === rows.length;
    });
  }

  private checkLater(): void {
    const { world, scenario, source, table, invariants, replicas } = this;
    world.timer(CHECK_MS, () => {
      if (!replicas.restarts) return;

      const { messages } = source.backlog();
      if (scenario.drainsFrom === Infinity) invariants.checkProgress(messages, table.rows);
      if (messages === 0 && replicas.routes.values().every((route) => route.status().accounting.inFlight === 0))
        invariants.checkNewest(table.rows);
      this.checkLater();
    });
  }

  private onStep(process: Process, service: Service, isRoutine: boolean): void {
    const { world, scenario } = this;
    if (++this.steps > MAX_STEPS) {
      world.check(false, "the replicas are in a loop");
      process.isDead = true;
    }

    if (
      scenario.faults.length > 0 &&
      world.time < ACTIVE_MS &&
      world.random() < this.faultRate(process, service, isRoutine)
    )
      this.inject(process, service);
  }

  private faultRate(process: Process, service: Service, isRoutine: boolean): number {
    const { world, scenario, invariants } = this;
    // The moment in which a failed message is stored is too short for a random fault to hit it.
    const isStoring =
      service === "store" && world.time <= (invariants.failedAt.get(process) ?? -Infinity) + 3 * scenario.maxLatencyMs;
    if (isStoring && scenario.focus === "store") return 0.15;
    return scenario.faultRate * (isRoutine ? 0.03 : service === scenario.focus ? 5 : 1);
  }

  private inject(process: Process, service: Service): void {
    const { world, scenario, source, replicas } = this;
    const fault = pick(world.random, scenario.faults);
    if (fault === "isolation" && (world.time < this.healedAt || !this.table.rows.some(({ owner }) => owner))) return;

    const ms = Math.round(scenario.maxFaultMs * (fault === "isolation" ? 1 : pick(world.random, [0.02, 0.2, 1])));
    const other = pick(world.random, [service, pick(world.random, ["store", "target"] as const)]);
    process.log(`before a step of the ${service}: ${fault} (${other}, ${ms} ms)`);
    this.invariants.faulted();
    world.reached.add("fault");

    // The store ends a transaction that hangs for longer.
    if (fault === "hang") process.hangMs = Math.min(ms, 3000);
    else if (fault === "error") process.outages.set(service, world.time + scenario.maxLatencyMs + 1);
    else if (fault === "partition") process.outages.set(other, world.time + ms);
    else if (fault === "outage") world.outages.set(other, world.time + ms);
    else if (fault === "isolation") this.isolate(process, service, ms);
    else if (fault === "stop") void replicas.routes.get(process)?.stop();
    else if (fault === "crash") replicas.crash(process);
    else if (fault === "rebalance") source.rebalance();
    else if (source instanceof ExclusiveLog) {
      // The step is still on its way while the next owner begins.
      process.hangMs = pick(world.random, [0, 1000, 3000]);
      source.expel(process);
    }
    if (fault === "crash" && source instanceof ExclusiveLog) source.evictLater(process);
    if (["partition", "outage", "isolation"].includes(fault)) this.healedAt = Math.max(this.healedAt, world.time + ms);
  }

  /**
   * Cuts a process off for longer than its claims last, during a slow lookup or call. A write is never that slow, because only the
   * target could keep one that is already on its way from overwriting a newer version.
   */
  private isolate(process: Process, service: Service, ms: number): void {
    for (const name of ["store", "target"] as const) process.outages.set(name, this.world.time + ms);
    if (service === "handler" || service === "lookup") process.hangMs = ms;
  }

  private onEnd(process: Process, route: Route): number {
    const { world, invariants } = this;
    const { accounting, state } = route.status();
    const { received, ...others } = accounting;
    const counts = Object.values(others);
    const isBalanced = counts.every((count) => count >= 0) && counts.reduce((sum, count) => sum + count) === received;
    world.check(isBalanced, `the accounting of ${process.name} is ${JSON.stringify(accounting)}`);

    if (invariants.isCalm && this.replicas.restarts) {
      // Only a drain ends by itself, and it fails only if its last messages are all dead letters.
      void route.done.then(({ error }) =>
        world.check(!error || codeOf(error) === "MQB_CORE_TARGET_BROKEN", "a drain has failed without a fault"),
      );
      world.check(accounting.nacked === 0, `${process.name} has returned messages without a fault`);
      const due = this.table.rows.find(({ isHead, dueAt }) => isHead && dueAt <= this.startedAt.get(process)!);
      world.check(!due, `a drain has left #${due?.id}, which was due`);
    }
    return state === "completed" ? 15_000 : pick(world.random, [500, 8000]);
  }

  private routeFor(process: Process): Record<string, unknown> {
    const { key, handler, hasLookup, hasDeadLetter, delaysMs, maxAttempts, batchSize, concurrency } = this.scenario;
    this.startedAt.set(process, this.world.time);

    return {
      input: { source: {}, middlewares: hasLookup ? [{ lookup: { from: { directory: {} }, into: "found" } }] : [] },
      output: { target: {} },
      retry: {
        after: delaysMs.map((ms) => `${ms}ms`),
        store: `sqlite:simulated.db?table=${TABLE}`,
        key: key === "retry" ? "key" : null,
      },
      batch_size: batchSize,
      concurrency,
      ...(handler !== "none" && {
        handler: { run: this.stagesFor(process).handler(), key: key === "handler" ? "key" : undefined },
      }),
      ...(maxAttempts && { max_attempts: maxAttempts }),
      ...(hasDeadLetter ? { dead_letter: { letters: {} } } : { on_error: "drop" }),
    };
  }

  private pluginsFor(process: Process): Plugin[] {
    const { scenario, source, table } = this;
    const stages = this.stagesFor(process);
    const upserts = { idempotent: { key: ["payload:key"], values: ["payload"] } } as const;

    const fakes = fakePlugin(
      {
        source: {
          consumer: (_, context) => source.open(process, context),
          input: {
            replies: false,
            ...source.capabilities,
            ...(scenario.key === "source" && { orderKeys: [SOURCE_KEY] }),
          },
        },
        directory: { publisher: stages.lookup(), output: { readOnly: true }, hints: { batchedReplies: true } },
        target: { publisher: (_, context) => stages.target(context), output: scenario.upserts ? upserts : {} },
        letters: { publisher: stages.letters() },
      },
      { stores: sqlite.stores!, services: { "sql:sqlite": table.store.driverFor(process) } },
    );
    return [retry, standard, lookup, fakes];
  }

  private stagesFor(process: Process): Stages {
    return new Stages(process, this.world, this.scenario, this.versions, this.invariants);
  }
}

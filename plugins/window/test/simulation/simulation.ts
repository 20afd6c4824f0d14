// Runs two replicas of a real route with a window on a fake clock, with faults between any two steps.
// To repeat one seed with its whole trace: MQB_TEST_SEED=17 pnpm vitest run plugins/window/test/simulation.test.ts

import type { Route } from "@mqb/core";
import {
  ACCEPTED,
  defineEndpoint,
  definePlugin,
  failed,
  type Message,
  MqbError,
  type Plugin,
  type Publisher,
} from "@mqb/sdk";
import sqlite from "@mqb/sqlite";
import { ANY_CONFIG, fakePlugin, pick } from "@mqb/testkit";
import {
  type Process,
  Replicas,
  runSeed,
  type Service,
  SimulatedLog,
  SimulatedQueue,
  type SimulatedSource,
  type World,
} from "../../../../scripts/testing/simulation/index.ts";
import window from "../../src/index.ts";
import { Invariants } from "./invariants.ts";
import { ACTIVE_MS, chooseReadings, chooseScenario, DAY_MS, EVERY_MS, messageOf, type Scenario } from "./scenario.ts";
import { TABLE, Table } from "./table.ts";

/** The group evicts a member that does not respond. */
const SESSION_TIMEOUT_MS = 6000;
/** After the last fault, this covers a reconnect, the expiry of a claim, and the windows of a sender whose clock is ahead. */
const RECOVERY_MS = 150_000;

/** See `runSeed`. */
export function simulate(seed: number): Promise<ReadonlySet<string>> {
  return runSeed(seed, chooseScenario, (world, scenario) => new Simulation(world, scenario).run());
}

class Simulation {
  private readonly world: World;
  private readonly scenario: Scenario;
  private readonly table: Table;
  private readonly source: SimulatedSource;
  private readonly invariants: Invariants;
  private readonly replicas: Replicas;
  /** When the last fault ends. */
  private healedAt = 0;

  constructor(world: World, scenario: Scenario) {
    this.world = world;
    this.scenario = scenario;
    this.table = new Table(world);
    this.replicas = new Replicas(world, {
      ...scenario,
      pluginsFor: (process) => [window, ...this.pluginsFor(process)],
      routeFor: () => this.routeConfig(),
      onEnd: (_, route) => this.onEnd(route),
    });

    const readings = chooseReadings(world.random, scenario);
    const Source = scenario.source === "log" ? SimulatedLog : SimulatedQueue;
    this.source = new Source(world, { ...scenario, messageOf: (id) => messageOf(readings[id]!) });
    this.invariants = new Invariants(world, scenario, readings);
    for (const reading of readings) world.timer(reading.arrival, () => this.source.append(reading));
    world.onStep = (process, service, isRoutine) => {
      // The moment after a stale write is too short for a random fault to hit it.
      const isAfterStaleWrite = service === "target" && this.invariants.hasWrittenStale(process);
      if (isAfterStaleWrite && world.random() < 0.2) this.crash(process);
      else if (world.random() < this.faultRate(service, isRoutine)) this.inject(process, service);
    };
  }

  async run(): Promise<void> {
    const { world, scenario, table, source, invariants, replicas } = this;
    for (let replica = 0; replica < scenario.replicas; replica++) replicas.startLater(2000);

    await world.advance(ACTIVE_MS);
    await world.advance(Math.max(0, this.healedAt - world.time) + SESSION_TIMEOUT_MS);
    await world.runUntil("all rows are sent", RECOVERY_MS, () => source.backlog().messages + table.unsentRows === 0);
    invariants.checkLateLetters();
    invariants.checkTotals(false);

    replicas.restarts = false;
    replicas.stopAll();
    await world.runUntil("the replicas have stopped", RECOVERY_MS, () => replicas.routes.size === 0);
    await world.advance(scenario.keepMs + RECOVERY_MS);

    replicas.start();
    await world.runUntil("the table is empty", RECOVERY_MS, () => table.rows === 0);
    invariants.checkTotals(true);
    replicas.stopAll();
    await world.runUntil("the replica has stopped", RECOVERY_MS, () => replicas.routes.size === 0);
  }

  private faultRate(service: Service, isRoutine: boolean): number {
    const { world, scenario } = this;
    if (world.time >= ACTIVE_MS) return 0;
    if (scenario.hasZombie) return service === "target" && world.time >= this.healedAt ? 0.3 : 0;
    return scenario.faultRate * (isRoutine ? 0.02 : service === scenario.focus ? 6 : 1);
  }

  private inject(process: Process, service: Service): void {
    const { world, scenario, source } = this;
    const fault = pick(world.random, scenario.faults);
    const ms = Math.round(scenario.maxFaultMs * pick(world.random, [0.02, 0.2, 0.8, 1]));
    const other = pick(world.random, [service, pick(world.random, scenario.failing)]);
    const cut = (outages: Process["outages"], name: Service, forMs: number): void => {
      if (scenario.failing.includes(name)) outages.set(name, world.time + forMs);
    };
    process.log(`before a step of the ${service}: ${fault} (${other}, ${ms} ms)`);
    this.healedAt = Math.max(this.healedAt, world.time + ms);

    if (fault === "error") cut(process.outages, service, scenario.maxLatencyMs + 1);
    else if (fault === "partition") cut(process.outages, other, ms);
    else if (fault === "outage") cut(world.outages, other, ms);
    else if (fault === "hang") process.hangMs = scenario.failing.includes(service) ? ms : 0;
    else if (fault === "stop") void this.replicas.routes.get(process)?.stop();
    else if (fault === "slow stop") this.stopSlowly(process);
    else if (fault === "rebalance") source.rebalance();
    else if (fault === "stall") source.stall(ms);
    else if (fault === "isolation") {
      // It cannot renew its claims during a slow step, and may fail to tell the store afterward.
      process.hangMs = ms;
      cut(process.outages, "store", ms + pick(world.random, [0, 2000]));
    } else if (fault === "crash") this.crash(process);
    else if (fault === "pause") {
      process.pausedUntil = world.time + ms;
      this.evictLater(process);
      process.timer(ms, () => source.rebalance());
    }
  }

  /** The step takes nearly as long as a stopping route waits for it. */
  private stopSlowly(process: Process): void {
    const route = this.replicas.routes.get(process);
    if (route?.status().state === "running") process.hangMs = 1500;
    void route?.stop();
  }

  private crash(process: Process): void {
    this.replicas.crash(process);
    this.evictLater(process);
  }

  private evictLater(process: Process): void {
    this.world.timer(SESSION_TIMEOUT_MS, () => process.isRunning || this.source.rebalance());
  }

  private routeConfig(): Record<string, unknown> {
    const { scenario } = this;
    const settings = {
      every: `${EVERY_MS}ms`,
      time: "at",
      key: "key",
      fields: { n: "count", total: "sum(value)" },
      store: `sqlite:simulated.db?table=${TABLE}`,
      grace: `${scenario.graceMs}ms`,
      keep: scenario.keepMs % DAY_MS === 0 ? null : `${scenario.keepMs}ms`,
    };
    return {
      input: { source: {}, middlewares: [{ window: settings }] },
      output: { target: {} },
      dead_letter: { letters: {} },
      batch_size: scenario.batchSize,
    };
  }

  private onEnd(route: Route): number {
    const { accounting, state } = route.status();
    if (accounting.deduplicated > 0) this.world.reached.add("skipped redelivery");
    return state === "completed" ? 30_000 : pick(this.world.random, [1000, 20_000]);
  }

  private pluginsFor(process: Process): Plugin[] {
    const { scenario, source, invariants } = this;
    const measure = async () => {
      await process.step("probe", true);
      const backlog = source.backlog(process);
      await process.step("probe", true);
      return backlog;
    };
    const sourceEndpoint = defineEndpoint({
      description: "A simulated broker",
      schema: ANY_CONFIG,
      input: {
        capabilities: () => ({ redelivery: "durable", orderedCommit: false, bounded: true, ...source.capabilities }),
        open: (_, context) => source.open(process, context),
      },
      openBacklog: () => (scenario.source === "blind queue" ? undefined : { measure, close: async () => {} }),
    });

    const target = this.publisher(process, "target", (row) => invariants.written(process, row.text()));
    const letters = this.publisher(process, "letters", (letter) =>
      invariants.deadLettered(process, letter.text(), letter.metadata.get("mqb.dlq.code")),
    );
    const upserts = { idempotent: { key: ["payload:window_start", "payload:key"], values: ["payload"] } } as const;
    const fakes = fakePlugin(
      {
        target: { publisher: target, output: scenario.target === "upsert" ? upserts : {} },
        letters: { publisher: letters },
      },
      { stores: sqlite.stores!, services: { "sql:sqlite": this.table.store.driverFor(process) } },
    );
    return [
      fakes,
      definePlugin({ name: "source", apiVersion: fakes.apiVersion, endpoints: { source: sourceEndpoint } }),
    ];
  }

  /** An outage either ends the connection, or is an overload, which the route waits out with its rows claimed. */
  private publisher(process: Process, service: Service, write: (message: Message) => void): Publisher {
    const { random } = this.world;
    const isOverload = service === "target" && random() < 0.5;
    return {
      async send(batch, signal) {
        let written = 0;
        try {
          for (const message of batch) {
            signal.throwIfAborted();
            await process.step(service, false, signal);
            write(message);
            // If this fails, the route cannot know that the message was written.
            await process.step(service, false, signal);
            written += 1;
          }
          return undefined;
        } catch (error) {
          if (!isOverload || signal.aborted) throw error;
          const overloaded = failed(new MqbError("MQB_TEST", "retryable", "HTTP 503", { outage: "overloaded" }));
          return Array.from(batch, (_, index) => (index < written ? ACCEPTED : overloaded));
        }
      },
      close: async () => {},
    };
  }
}

import { createBridge, createRegistry, type Route } from "@mqb/core";
import { describeError, type Plugin, silentLogger } from "@mqb/sdk";
import { integer } from "@mqb/testkit";
import { Process, type World } from "./world.ts";

export interface ReplicaSettings {
  readonly maxLatencyMs: number;
  /** From this time on, the replicas run as repeated drains. */
  readonly drainsFrom: number;
  pluginsFor(process: Process): Plugin[];
  routeFor(process: Process): Record<string, unknown>;
  /** Called when a process has ended or crashed. Returns the longest time until the next one starts. */
  onEnd(process: Process, route: Route): number;
}

/** Runs one route in several processes, and replaces each that ends. */
export class Replicas {
  readonly routes = new Map<Process, Route>();
  restarts = true;
  private readonly world: World;
  private readonly settings: ReplicaSettings;
  private starts = 0;

  constructor(world: World, settings: ReplicaSettings) {
    this.world = world;
    this.settings = settings;
    const { drainsFrom } = settings;
    if (drainsFrom > 0 && drainsFrom < Infinity) world.timer(drainsFrom, () => this.stopAll());
  }

  startLater(maxMs: number): void {
    this.world.timer(integer(this.world.random, 0, maxMs), () => this.restarts && this.start());
  }

  start(): void {
    const { world, settings } = this;
    const process = new Process(`p${++this.starts}`, world, settings.maxLatencyMs);
    const isDrain = world.time >= settings.drainsFrom;
    const log = { ...silentLogger, warn: (text: string) => process.log(`warns: ${text}`) };
    const bridge = createBridge({ registry: createRegistry(settings.pluginsFor(process)), clock: process, log });
    const route = bridge.route<unknown>("simulated", { ...settings.routeFor(process), exit_on_empty: isDrain });

    process.log(isDrain ? "starts a drain" : "starts");
    this.routes.set(process, route);
    let hasStarted = false;
    route.start().then(
      () => (hasStarted = true),
      () => {},
    );
    void route.done.then(({ outcome, error }) => {
      process.log(`has ${outcome}${error ? `: ${describeError(error)}` : ""}`);
      world.check(outcome !== "failed" || isDrain || !hasStarted, "a running route has failed");
      if (outcome === "completed") world.reached.add("completed drain");
      this.end(process);
    });
  }

  crash(process: Process): void {
    process.log("crashes");
    this.end(process);
  }

  stopAll(): void {
    for (const [process, route] of this.routes) process.timer(0, () => void route.stop());
  }

  private end(process: Process): void {
    const route = this.routes.get(process);
    if (!route) return;
    process.isDead = true;
    for (const disconnect of process.onExit) disconnect();
    this.routes.delete(process);
    this.startLater(this.settings.onEnd(process, route));
  }
}

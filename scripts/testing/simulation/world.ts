import { type Clock, MqbError, sleep } from "@mqb/sdk";
import type { Random } from "@mqb/testkit";

export const START = Date.UTC(2026, 0, 1);

export type Service = "source" | "probe" | "store" | "lookup" | "handler" | "target" | "letters";

/** The time, the outages and the record of one run. Unlike `FakeClock`, it takes only two turns of the event loop per timer. */
export class World {
  /** Milliseconds since `START`. */
  time = 0;
  readonly random: Random;
  readonly trace: string[] = [];
  /** The states that the run has reached. */
  readonly reached = new Set<string>();
  violation: string | undefined;
  /** When each service is available again, for all processes. */
  readonly outages = new Map<Service, number>();
  /** Called before each step of a process. It may inject a fault. */
  onStep: (process: Process, service: Service, isRoutine: boolean) => void = () => {};
  /** The next one is last. */
  private readonly timers: { readonly at: number; run: (() => void) | undefined }[] = [];

  constructor(random: Random) {
    this.random = random;
  }

  timer(ms: number, run: () => void): () => void {
    const timer = { at: this.time + Math.max(0, Math.ceil(ms)), run: run as (() => void) | undefined };
    this.timers.splice(this.timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
    return () => void (timer.run = undefined);
  }

  /** Runs timers until `isDone` holds. @throws The first violation, or an error after `limitMs`. */
  async runUntil(goal: string, limitMs: number, isDone: () => boolean): Promise<void> {
    const cancel = this.timer(limitMs, () => this.check(false, `timed out until ${goal}`));
    for (;;) {
      // The route defers some work with setImmediate.
      await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
      if (this.violation) throw new Error(this.violation);
      if (isDone()) return cancel();

      while (!this.timers.at(-1)!.run) this.timers.pop();
      const { at, run } = this.timers.pop()!;
      this.time = at;
      run!();
    }
  }

  async advance(ms: number): Promise<void> {
    let isOver = false;
    this.timer(ms, () => (isOver = true));
    await this.runUntil("the time has passed", ms + 1, () => isOver);
  }

  log(text: string): void {
    if (!this.violation) this.trace.push(`${(this.time / 1000).toFixed(3)} ${text}`);
  }

  /** Records a violation without throwing, because a route would treat the error as an outage. */
  check(holds: boolean, violation: string): void {
    if (!holds) this.violation ??= violation;
  }
}

/** One life of a replica, and its clock. Its timers wait during a pause, and never fire after a crash. */
export class Process implements Clock {
  readonly name: string;
  isDead = false;
  pausedUntil = 0;
  /** The delay of the step that is beginning. */
  hangMs = 0;
  /** What the services do when they notice its end. */
  readonly onExit: (() => void)[] = [];
  /** When each service is reachable again, for this process alone. */
  readonly outages = new Map<Service, number>();
  private readonly world: World;
  private readonly maxLatencyMs: number;

  constructor(name: string, world: World, maxLatencyMs: number) {
    this.name = name;
    this.world = world;
    this.maxLatencyMs = maxLatencyMs;
  }

  get isRunning(): boolean {
    return !this.isDead && this.world.time >= this.pausedUntil;
  }

  // Core copies a clock with the spread syntax, so these are own properties.
  readonly now = (): number => START + this.world.time;
  readonly monotonic = (): number => this.world.time;
  readonly timer = (ms: number, run: () => void): (() => void) => {
    const fire = (): void => {
      if (this.isRunning) run();
      else if (!this.isDead) cancel = this.world.timer(this.pausedUntil - this.world.time, fire);
    };
    let cancel = this.world.timer(ms, fire);
    return () => cancel();
  };

  /**
   * Precedes each effect outside the process. It may take time, and never resolves after a crash.
   * @param isRoutine It belongs to a poll, where a fault seldom matters.
   * @throws A `connection` error during an outage.
   */
  async step(service: Service, isRoutine = false, signal?: AbortSignal): Promise<void> {
    const { world } = this;
    if (this.isRunning) world.onStep(this, service, isRoutine);

    const { hangMs } = this;
    this.hangMs = 0;
    if (hangMs > 0 && !(await sleep(this, hangMs, signal))) signal?.throwIfAborted();

    const isSlow = world.random() < (isRoutine ? 0.02 : 0.3);
    if (isSlow || !this.isRunning) await sleep(this, world.random() * this.maxLatencyMs);

    if (world.time < Math.max(world.outages.get(service) ?? 0, this.outages.get(service) ?? 0))
      throw new MqbError("MQB_TEST", "connection", `no connection to the ${service}`);
  }

  log(text: string): void {
    this.world.log(`${this.name} ${text}`);
  }
}
